namespace PeerPigeon.Benchmarks;

/// <summary>Collects one value per cell and round, and formats medians, ranges and ratios as Markdown. It is not thread-safe.</summary>
/// <param name="heading">The heading of the first column.</param>
/// <param name="ratios">The pairs of columns that are divided, round by round.</param>
internal sealed class ResultTable(string heading, (string Column, string Baseline)[] ratios)
{
    private const string Empty = "–";

    private readonly List<(string Row, string Column, object Value)> _entries = [];

    public void Add(string row, string column, double value) => _entries.Add((row, column, value));

    /// <summary>Adds an outcome that is not a number. The cell shows how often each outcome occurred.</summary>
    public void Add(string row, string column, string outcome) => _entries.Add((row, column, outcome));

    /// <summary>The median of a cell, or null if it was not measured.</summary>
    public double? Median(string row, string column) => SpreadOf(row, column)?.Median;

    public string ToMarkdown()
    {
        string[] columns = [.. _entries.Select(entry => entry.Column).Distinct(StringComparer.Ordinal)];
        string[] titles = [.. columns, .. ratios.Select(ratio => $"{ratio.Column} ÷ {ratio.Baseline}")];
        List<string[]> lines = [[heading, .. titles], ["---", .. titles.Select(_ => "---:")]];
        foreach (string row in _entries.Select(entry => entry.Row).Distinct(StringComparer.Ordinal))
            lines.Add([row, .. columns.Select(column => Cell(row, column)), .. ratios.Select(ratio => Ratio(row, ratio.Column, ratio.Baseline))]);
        return string.Join('\n', lines.Select(cells => $"| {string.Join(" | ", cells)} |"));
    }

    private string Cell(string row, string column) => Values<string>(row, column) is [_, ..] outcomes
        ? string.Join(", ", outcomes.CountBy(text => text, StringComparer.Ordinal).Select(one => $"{one.Key} ({one.Value} of {outcomes.Length})"))
        : Values<double>(row, column) is [var only] ? Spread.Format(only)
        : SpreadOf(row, column)?.ToString() ?? Empty;

    // The machine's speed drifts, so each value is divided by that of the same round.
    private string Ratio(string row, string column, string baseline)
    {
        double[] quotients = [.. Values<double>(row, column).Zip(Values<double>(row, baseline), (value, divisor) => value / divisor)];
        return quotients.Length == 0 ? Empty : Spread.Format(Spread.Of(quotients).Median);
    }

    private Spread? SpreadOf(string row, string column) => Values<double>(row, column) is [_, ..] values ? Spread.Of(values) : null;

    private T[] Values<T>(string row, string column) =>
        [.. _entries.Where(entry => entry.Row == row && entry.Column == column).Select(entry => entry.Value).OfType<T>()];
}
