using System.Text.RegularExpressions;

namespace PeerPigeon.Docs.Tests;

/// <summary>Compares the output that a page shows with what a command has printed.</summary>
internal static class ShownOutput
{
    /// <summary>Whether the shown lines were printed in their order, possibly among others. An ellipsis stands for any text.</summary>
    public static bool Matches(IEnumerable<string> shown, IEnumerable<string> printed)
    {
        Queue<string> missing = new(shown.Select(line => line.Trim()).Where(line => line is not ("" or "…")).Select(PatternOf));
        foreach (string line in printed)
        {
            if (missing.TryPeek(out string? pattern) && Regex.IsMatch(line.Trim(), pattern, RegexOptions.None, TestTimeouts.Event))
                missing.Dequeue();
        }

        return missing.Count == 0;
    }

    private static string PatternOf(string line) => $"^{string.Join(".*", line.Split('…', StringSplitOptions.TrimEntries).Select(Regex.Escape))}$";
}
