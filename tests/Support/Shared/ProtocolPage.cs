namespace PeerPigeon.Tests;

/// <summary>The examples of docs/internals/protocol.md: each fenced block of JSON, with the heading above it.</summary>
internal static class ProtocolPage
{
    private const string Name = "docs/internals/protocol.md";
    private const string Fence = "```";

    /// <summary>The whole page.</summary>
    public static IReadOnlyList<string> Lines { get; } = File.ReadAllLines(Find());

    /// <summary>All examples, in page order.</summary>
    public static IReadOnlyList<(string Heading, string Json)> Examples { get; } = [.. Read()];

    /// <summary>The example under this heading.</summary>
    public static string Under(string heading) => Examples.Single(example => example.Heading == heading).Json;

    /// <summary>The location of the example, for failure messages.</summary>
    public static string PlaceOf(string heading) => $"{Name}, \"{heading}\"";

    private static IEnumerable<(string Heading, string Json)> Read()
    {
        string heading = "";
        List<string>? block = null;
        foreach (string line in Lines)
        {
            if (block is not null && line == Fence)
            {
                yield return (heading, string.Join('\n', block));
                block = null;
            }
            else if (block is not null)
                block.Add(line);
            else if (line == $"{Fence}json")
                block = [];
            else if (line.StartsWith('#'))
                heading = line.Trim('#', ' ').Replace("`", "", StringComparison.Ordinal);
        }
    }

    private static string Find()
    {
        DirectoryInfo? at = new(AppContext.BaseDirectory);
        while (at is not null && !File.Exists(Path.Combine(at.FullName, Name)))
            at = at.Parent;
        return at is null
            ? throw new InvalidOperationException($"no {Name} above {AppContext.BaseDirectory}; run the tests inside the repository")
            : Path.Combine(at.FullName, Name);
    }
}
