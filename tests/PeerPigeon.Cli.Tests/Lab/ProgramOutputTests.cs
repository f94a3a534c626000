using PeerPigeon.Lab.Programs;
using PeerPigeon.Lab.Report;

namespace PeerPigeon.Cli.Tests.Lab;

public sealed class ProgramOutputTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-output-").FullName;

    private string Log => Path.Combine(_directory, "shop.log");

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Control_characters_are_escaped_and_invitations_are_removed()
    {
        string fault = await ExplainAsync("one\r\n\u001b[2J\tKEY=pigeon-invitation-1.a-B_9 end");

        Assert.Equal("failed; its output:\none\n\\u001b[2J KEY=[invitation] end", fault);
        Assert.Equal("one\n\\u001b[2J KEY=[invitation] end\n", await File.ReadAllTextAsync(Log));
    }

    [Fact]
    public async Task Failure_and_log_keep_the_end_of_a_flood()
    {
        string fault = await ExplainAsync(string.Concat(Enumerable.Repeat($"{new string('x', 4100)}\n", 4500)) + "last");

        Assert.StartsWith("failed; its last 30 of 4501 lines:\n", fault, StringComparison.Ordinal);
        Assert.EndsWith("x…\nlast", fault, StringComparison.Ordinal);
        Assert.InRange(fault.Length, 0, ProgramOutput.KeptLines * ProgramOutput.KeptLineLength);
        Assert.Equal("last", File.ReadLines(Log).Last());
        Assert.Equal(2, Directory.GetFiles(_directory).Count(file => new FileInfo(file).Length < RotatingLog.MaxBytes + 4100));
    }

    private async Task<string> ExplainAsync(string text)
    {
        using ProgramOutput output = new(new(Log, static _ => { }));
        await output.ReadAsync(new StringReader(text), CancellationToken.None);
        return output.Explain("failed");
    }
}
