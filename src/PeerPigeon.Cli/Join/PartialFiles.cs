using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Join;

/// <summary>Manages the hidden <c>.KEY.NAME.part</c> files that hold incomplete transfers.</summary>
/// <remarks>The key is a hash of sender, name and size, so a resent file resumes its partial file, even after a restart.</remarks>
/// <param name="time">The clock that determines their age.</param>
internal sealed partial class PartialFiles(string directory, TimeProvider time)
{
    /// <summary>How long a partial file is kept.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    /// <summary>The path of the resumable partial file for this transfer.</summary>
    public string PathOf(PeerId sender, string name, long size) =>
        PathOf(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{sender.ToString().ToLowerInvariant()} {size} {name}")), 0, 16), name);

    /// <summary>A unique path for a partial file that cannot be resumed.</summary>
    public string NewPath(string name) => PathOf($"{Guid.NewGuid():n}", name);

    /// <summary>Removes the parts that have outlived <see cref="Lifetime"/>.</summary>
    /// <returns>Every partial file found: its name, its size, and whether it was removed.</returns>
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

    /// <summary>The size of a partial file; 0 if it does not exist or cannot be examined.</summary>
    public static long LengthOf(string path) => new FileInfo(path) is { Exists: true } part ? part.Length : 0;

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
