using System.Globalization;

namespace PeerPigeon.Transport;

/// <summary>How many files and sockets this process may have open (<c>ulimit -n</c>).</summary>
internal static class OpenFileLimit
{
    private const string Limits = "/proc/self/limits";
    private const string Line = "Max open files";

    /// <summary>The limit; null on systems other than Linux. It is read once, because a process at the limit cannot open the file.</summary>
    public static int? OfProcess { get; } = Read();

    private static int? Read()
    {
        try
        {
            string? line = File.Exists(Limits)
                ? File.ReadLines(Limits).FirstOrDefault(line => line.StartsWith(Line, StringComparison.Ordinal))
                : null;
            string? soft = line?[Line.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).FirstOrDefault();
            return int.TryParse(soft, NumberStyles.None, CultureInfo.InvariantCulture, out int limit) ? limit : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
