using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Bench.WebRtc;

/// <summary>The remote side in a second <c>pigeon</c> process. It exits when its standard input closes, so it never outlives this one.</summary>
internal sealed class RemoteProcess : RemoteSide
{
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(2);

    private readonly ChildProcess _process;

    public RemoteProcess()
    {
        _process = new(OwnProgram.With("bench", RemoteAgentVerb.Name), OnLine);
        _ = _process.Exited.ContinueWith(_ => Fail("the second benchmark process exited"), TaskScheduler.Default);
    }

    public override TimeSpan? Cpu => _process.Cpu;

    public override ValueTask DisposeAsync() => _process.CloseAsync(ExitTimeout);

    protected override void Write(string line) => _process.WriteLine(line);
}
