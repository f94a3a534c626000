using System.Text;

namespace PeerPigeon.Docs.Tests;

/// <summary>Builds a Markdown page, and compares it with the committed file.</summary>
internal sealed class GeneratedPage
{
    private const string Rewrite = "PIGEON_WRITE_DOCS";
    private readonly StringBuilder _text = new();

    public GeneratedPage(string title, string source) =>
        _text.Append($"# {title}\n\n<!-- Generated from {source}. Edit the source, then run ReferenceTests with {Rewrite}=1. -->\n");

    /// <summary>Escapes, outside code spans, the characters that Markdown would read as HTML or emphasis.</summary>
    public static string Escape(string? text) => string.Join('`', (text ?? "").Split('`').Select((part, index) =>
        index % 2 == 1 ? part : part.Replace("<", "&lt;", StringComparison.Ordinal).Replace("*", @"\*", StringComparison.Ordinal)));

    public static string CodeList(IEnumerable<string> names) => string.Join(", ", names.Select(name => $"`{name}`"));

    /// <summary>Adds a heading, a paragraph or another block.</summary>
    public void Add(string markdown) => _text.Append($"\n{markdown.ReplaceLineEndings("\n").Trim()}\n");

    /// <summary>Adds a table, unless it has no rows.</summary>
    public void AddTable(string[] header, IEnumerable<string[]> rows)
    {
        string[] lines = [.. rows.Select(Row)];
        if (lines.Length > 0)
            Add($"{Row(header)}\n|{string.Concat(header.Select(_ => "---|"))}\n{string.Join('\n', lines)}");
    }

    public void AssertCurrent(string name) => AssertCurrent(name, _text.ToString());

    public static void AssertCurrent(string name, string text)
    {
        string path = Repository.PathOf(name);
        if (Environment.GetEnvironmentVariable(Rewrite) == "1")
            File.WriteAllText(path, text);

        Assert.True(File.ReadAllText(path).ReplaceLineEndings("\n") == text, $"{name} is stale; run this test with {Rewrite}=1 and commit the file");
    }

    private static string Row(string[] cells) =>
        $"| {string.Join(" | ", cells.Select(cell => cell.ReplaceLineEndings(" ").Replace("|", @"\|", StringComparison.Ordinal)))} |";
}
