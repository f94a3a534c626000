using System.Diagnostics;
using System.Text.RegularExpressions;

namespace PeerPigeon.Docs.Tests;

/// <summary>Runs the code blocks of one section of the operations page, one at a time and in this process.</summary>
/// <remarks>
/// Each command must print what the comments below it show, where an ellipsis matches any part of a line. It must also succeed, unless a comment
/// shows its error. A command that only reads is repeated until then, as an operator would do. Any other runs once.
/// </remarks>
internal sealed class Runbook(string heading, RunbookFleet fleet)
{
    private const string Comment = "# ";

    private readonly Queue<DocBlock> _blocks = new(DocPage.Blocks("docs/operate/runbooks.md", heading));

    /// <summary>Runs the next block at a machine.</summary>
    public async Task NextAsync(string machine = "office")
    {
        string[] lines = [.. _blocks.Dequeue().Lines.Select(line => fleet.Placeholders.Aggregate(
            line.Trim(), (text, placeholder) => text.Replace(placeholder.Key, placeholder.Value, StringComparison.Ordinal)))];
        Assert.DoesNotContain(lines, line => line.Contains(".example", StringComparison.Ordinal));
        foreach ((int index, string command) in lines.Index().Where(line => !IsComment(line.Item)))
            await CheckAsync(machine, command, [.. lines.Skip(index + 1).TakeWhile(IsComment).Select(line => line[Comment.Length..])]);

        static bool IsComment(string line) => line.StartsWith(Comment, StringComparison.Ordinal);
    }

    /// <summary>Runs the next block, and checks that the section has no further one.</summary>
    public async Task FinishAsync(string machine = "office")
    {
        await NextAsync(machine);
        Assert.Empty(_blocks);
    }

    private static bool Shows(string output, string text) =>
        Regex.IsMatch(output, string.Join(".*", text.Split(" … ").Select(Regex.Escape)), RegexOptions.None, TestTimeouts.Event);

    private async Task CheckAsync(string machine, string command, string[] expected)
    {
        string[] words = command.Split(' ');
        bool onlyReads = words is [_, "doctor" or "members" or "ping" or "status", ..] or [_, "queue", "list" or "--member-role", ..];
        int expectedCode = expected.Any(text => text.StartsWith($"pigeon {words[1]}:", StringComparison.Ordinal)) ? 1 : 0;
        string[] arguments = [.. words.Select((word, index) => IsPath(index) ? fleet.PathOf(word) : word)];
        var waited = Stopwatch.StartNew();
        while (true)
        {
            (int code, string output) = await RunAsync(machine, arguments);
            if (code == expectedCode && expected.All(text => Shows(output, text)))
                return;
            Assert.True(
                onlyReads && waited.Elapsed < RunbookFleet.HangGuard,
                $"'{command}' should print '{string.Join("', '", expected)}', but ended with {code} and printed:\n{output}");
            await Task.Delay(TimeSpan.FromMilliseconds(250));
        }

        // All tests share one working directory, so paths are made absolute.
        bool IsPath(int index) =>
            words[..index] is ["cp", ..] or [_, "backup" or "restore"] or [.., ">" or "--recovery-key"] or [_, not "queue", .., "--state"]
                or [_, "store", "export" or "import"] or [.., "--hub-token-file"];
    }

    private async Task<(int Code, string Output)> RunAsync(string machine, string[] words)
    {
        if (words is ["cp", string source, string target])
        {
            File.Copy(source, target, overwrite: true);
            return (0, "");
        }

        Assert.Equal("pigeon", words[0]);
        (int code, string output, string error) = await fleet.RunAsync(machine, [.. words.Skip(1).TakeWhile(word => word != ">")]);
        if (words is [.., ">", string file])
            await File.WriteAllTextAsync(file, output);
        return (code, $"{output}\n{error}");
    }
}
