using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Join;

/// <summary>The hidden files that hold what has arrived so far: <c>.KEY.NAME.part</c>.</summary>
/// <remarks>The key stands for sender, name and size, so the same file finds its part again, also after a restart.</remarks>
/// <param name="directory">Where they are.</param>
/// <param name="time">Tells their age.</param>
internal sealed partial class PartialFiles(string directory, TimeProvider time)
{
    /// <summary>How long a part waits for the rest.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    /// <summary>The part that another attempt to send this file may continue.</summary>
    public string PathOf(PeerId sender, string name, long size) =>
        PathOf(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{sender.ToString().ToLowerInvariant()} {size} {name}")), 0, 16), name);

    /// <summary>A part that nothing continues.</summary>
    public string NewPath(string name) => PathOf($"{Guid.NewGuid():n}", name);

    /// <summary>Removes the parts that have outlived <see cref="Lifetime"/>.</summary>
    /// <returns>All that there were: the file's name, the bytes, and whether it was removed.</returns>
    public List<(string Name, long Bytes, bool IsRemoved)> Sweep()
    {
        List<(string, long, bool)> found = [];
        foreach (FileInfo part in new DirectoryInfo(directory).EnumerateFiles(".*.part"))
        {
            if (Pattern().Match(part.Name) is not { Success: true } match)
                continue;
            long bytes = part.Length;
            bool isOld = time.GetUtcNow().UtcDateTime - part.LastWriteTimeUtc > Lifetime;
            found.Add((match.Groups["name"].Value, bytes, isOld && TryDelete(part.FullName)));
        }

        return found;
    }

    public static bool TryDelete(string path)
    {
        try
        {
            File.Delete(path);
            return true;
        }
        catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"^\.[0-9a-f]{32}\.(?<name>.+)\.part$", RegexOptions.NonBacktracking)]
    private static partial Regex Pattern();

    private string PathOf(string key, string name) => Path.Combine(directory, $".{key}.{name}.part");
}
