using System.Collections.Immutable;

namespace PeerPigeon.Tests;

/// <summary>A fenced code block of a Markdown page: its info string and its lines.</summary>
internal sealed record DocBlock(string Info, int Line, ImmutableArray<string> Lines)
{
    /// <summary>Commands that a test runs: <c>sh run</c>.</summary>
    public bool Runs => Info == "sh run";

    /// <summary>Lines that the commands must print: <c>text output</c>.</summary>
    public bool IsOutput => Info == "text output";

    /// <summary>The path of a file that the commands need, as in <c>csharp Shop/Program.cs</c>; otherwise null.</summary>
    public string? FileName => Info.Split(' ') is [_, string name] && Path.HasExtension(name) ? name : null;
}

/// <summary>Reads the code blocks, prose and headings of a Markdown page.</summary>
internal static class DocPage
{
    public static IEnumerable<DocBlock> Blocks(string name)
    {
        string? info = null;
        List<string> lines = [];
        int start = 0;
        foreach ((int at, string line) in Repository.LinesOf(name).Index())
        {
            if (!IsFence(line))
            {
                lines.Add(line);
            }
            else if (info is null)
            {
                (info, start) = (line.TrimStart()[3..].Trim(), at + 1);
                lines.Clear();
            }
            else
            {
                yield return new(info, start, [.. lines]);
                info = null;
            }
        }
    }

    /// <summary>The code blocks between a second-level heading and the next.</summary>
    public static IEnumerable<DocBlock> Blocks(string name, string heading)
    {
        string[] lines = Repository.LinesOf(name);
        return Blocks(name)
            .Where(block => lines.Take(block.Line).LastOrDefault(line => line.StartsWith("## ", StringComparison.Ordinal)) == $"## {heading}");
    }

    /// <summary>The only code block of a page that contains a text.</summary>
    public static DocBlock Block(string name, string text) =>
        Blocks(name).Single(block => block.Lines.Any(line => line.Contains(text, StringComparison.Ordinal)));

    /// <summary>The commands of a block, without their comments; a backslash at the end joins two lines.</summary>
    public static IEnumerable<string> Commands(DocBlock block)
    {
        string before = "";
        foreach (string line in block.Lines)
        {
            int comment = line.StartsWith('#') ? 0 : line.IndexOf("  #", StringComparison.Ordinal);
            string command = before + (comment < 0 ? line : line[..comment]).Trim();
            before = command.EndsWith('\\') ? command[..^1] : "";
            if (before.Length == 0 && command.Length > 0)
                yield return command;
        }
    }

    /// <summary>The lines outside code blocks.</summary>
    public static IEnumerable<string> Prose(string name)
    {
        bool isCode = false;
        foreach (string line in Repository.LinesOf(name))
        {
            if (IsFence(line))
                isCode = !isCode;
            else if (!isCode)
                yield return line;
        }
    }

    /// <summary>The anchors of all headings. As on GitHub, a repeated heading gets a number.</summary>
    public static HashSet<string> Anchors(string name) => [.. Prose(name)
        .Where(line => line.StartsWith('#'))
        .GroupBy(line => AnchorOf(line.TrimStart('#').Trim()))
        .SelectMany(same => same.Select((_, index) => index == 0 ? same.Key : $"{same.Key}-{index}"))];

    public static string AnchorOf(string heading) =>
        string.Concat(heading.ToLowerInvariant().Replace(' ', '-').Where(letter => char.IsLetterOrDigit(letter) || letter is '-' or '_'));

    private static bool IsFence(string line) => line.TrimStart().StartsWith("```", StringComparison.Ordinal);
}
