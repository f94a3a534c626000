namespace PeerPigeon.Benchmarks;

/// <summary>The command line's options for the sections of the page.</summary>
/// <param name="Quick">Whether rounds are short, and have no warm-up.</param>
/// <param name="Npm">The directory in which npm packages are installed, if any.</param>
/// <param name="Rounds">The number of measured rounds.</param>
/// <param name="Rows">The selected rows. A section that has none of them runs whole.</param>
internal sealed record RunOptions(bool Quick, string? Npm, int Rounds, IReadOnlyList<string> Rows)
{
    public const int DefaultRounds = 3;
}
