namespace PeerPigeon.Benchmarks;

/// <summary>One section of the benchmarks page.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="Title">Its heading. Other pages link to it.</param>
/// <param name="Method">What is measured and how, in Markdown.</param>
/// <param name="RunAsync">Runs the measurements and adds their tables.</param>
internal sealed record Section(string Name, string Title, string Method, Func<SectionRun, Task> RunAsync)
{
    /// <summary>The names of the rows that <c>--rows</c> can select.</summary>
    public IReadOnlyList<string> Rows { get; init; } = [];
}
