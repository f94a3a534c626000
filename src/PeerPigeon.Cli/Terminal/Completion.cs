namespace PeerPigeon.Cli.Terminal;

/// <summary>The tab completion candidates for the word before the cursor.</summary>
/// <param name="Start">Where that word begins.</param>
/// <param name="Candidates">Whole words, sorted.</param>
internal sealed record Completion(int Start, IReadOnlyList<string> Candidates)
{
    /// <summary>The maximum number of candidates shown. Further ones are only counted.</summary>
    public const int MaxShown = 30;

    public static Completion None { get; } = new(0, []);

    /// <summary>The longest common prefix of the candidates.</summary>
    public string Shared()
    {
        if (Candidates.Count == 0)
            return "";
        int length = Candidates[0].Length;
        foreach (string candidate in Candidates)
            length = Math.Min(length, candidate.AsSpan().CommonPrefixLength(Candidates[0]));

        return Candidates[0][..length];
    }

    /// <summary>The candidates as one line.</summary>
    public string Shown() =>
        string.Join("  ", Candidates.Take(MaxShown)) + (Candidates.Count > MaxShown ? $"  and {Candidates.Count - MaxShown} more" : "");
}
