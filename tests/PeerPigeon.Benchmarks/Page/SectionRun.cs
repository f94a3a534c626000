namespace PeerPigeon.Benchmarks;

/// <summary>The options and results of one run of a <see cref="Section"/>.</summary>
/// <param name="Options">The options, with only the rows of this section.</param>
/// <param name="Stop">Cancelled when the section exceeds its time limit.</param>
internal sealed record SectionRun(RunOptions Options, CancellationToken Stop)
{
    public bool Quick => Options.Quick;

    public string? Npm => Options.Npm;

    public int Rounds => Options.Rounds;

    public List<ResultTable> Tables { get; } = [];

    /// <summary>Paragraphs below the tables, such as the versions of other products.</summary>
    public List<string> Notes { get; } = [];

    public bool Includes(string row) => Options.Rows.Count == 0 || Options.Rows.Contains(row);

    /// <inheritdoc cref="ResultTable" path="/param" />
    public ResultTable AddTable(string heading, params (string Column, string Baseline)[] ratios)
    {
        Tables.Add(new(heading, ratios));
        return Tables[^1];
    }
}
