using System.Management.Automation;
using System.Management.Automation.Runspaces;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.ShellCompletion;

namespace PeerPigeon.Cli.Tests.ShellCompletion;

/// <summary>
/// Runs the script in the PowerShell engine from NuGet. Path completion is not tested, because its module is not available as a package.
/// </summary>
public sealed class PowerShellTests(PowerShellTests.Engine engine) : IClassFixture<PowerShellTests.Engine>
{
    [Theory]
    [InlineData("pigeon jo", "join")]
    [InlineData("pigeon dht ", "put get delete --help")]
    [InlineData("pigeon dht put ", "--readers --file --text --node --room --json --help")]
    [InlineData("pigeon dht put get", "")]
    [InlineData("pigeon dm ", "abcdef01")]
    [InlineData("pigeon dm ab", "abcdef01")]
    [InlineData("pigeon dm x", "")]
    [InlineData("pigeon dm abcd ", "--node --room --json --help")]
    [InlineData("pigeon dm --node http://127.0.0.1:8080 ", "abcdef01")]
    [InlineData("pigeon sim me", "mesh members merge")]
    [InlineData("pigeon sim mesh me", "")]
    [InlineData("pigeon join --link ", "webrtc direct")]
    [InlineData("pigeon join --link w", "webrtc")]
    [InlineData("pigeon join --link=w", "--link=webrtc")]
    [InlineData("pigeon join ws://h --no-", "--no-fallback")]
    [InlineData("pigeon join --network ", "")]
    public void PowerShell_offers_the_valid_completions(string typed, string offered)
    {
        using var shell = PowerShell.Create(engine.Runspace);

        CommandCompletion completion = CommandCompletion.CompleteInput(typed, typed.Length, [], shell);

        Assert.Equal(offered, string.Join(' ', completion.CompletionMatches.Select(match => match.CompletionText)));
    }

    [Fact]
    public void PowerShell_completions_have_descriptions()
    {
        using var shell = PowerShell.Create(engine.Runspace);

        CommandCompletion completion = CommandCompletion.CompleteInput("pigeon dht g", "pigeon dht g".Length, [], shell);

        Assert.StartsWith("Read the value", Assert.Single(completion.CompletionMatches).ToolTip, StringComparison.Ordinal);
    }

    /// <summary>One engine with the script loaded, shared by all cases because starting it takes longer than they do.</summary>
    public sealed class Engine : IDisposable
    {
        public Engine()
        {
            Runspace.Open();
            using var shell = PowerShell.Create(Runspace);
            string script = PowerShellScript.Of(CompletionModel.Of(PigeonProgram.Create(new()
            {
                In = Stream.Null, Out = TextWriter.Null, Error = TextWriter.Null
            })));
            shell.AddScript("""function pigeon { '{"event":"peer-listed","peerId":"abcdef01"}' }""").AddStatement().AddScript(script).Invoke();

            Assert.Empty(shell.Streams.Error);
        }

        internal Runspace Runspace { get; } = RunspaceFactory.CreateRunspace(InitialSessionState.CreateDefault2());

        public void Dispose() => Runspace.Dispose();
    }
}
