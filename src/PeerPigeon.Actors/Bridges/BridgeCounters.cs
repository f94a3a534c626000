using PeerPigeon.Core;

namespace PeerPigeon.Actors;

/// <summary>The counters of one bridge. Written by its actor, read from any thread.</summary>
internal sealed class BridgeCounters
{
    private readonly long[] _verdicts = new long[Enum.GetValues<BridgeVerdict>().Length];
    private long _failed;

    /// <summary>The number of messages with this verdict. <see cref="BridgeVerdict.Relay"/> counts those that were passed to a link.</summary>
    public long Of(BridgeVerdict verdict) => Interlocked.Read(ref _verdicts[(int)verdict]);

    /// <summary>Messages that no link of the destination network accepted.</summary>
    public long Failed => Interlocked.Read(ref _failed);

    internal void Count(BridgeVerdict verdict)
    {
        Interlocked.Increment(ref _verdicts[(int)verdict]);
    }

    internal void CountFailed()
    {
        Interlocked.Increment(ref _failed);
    }
}
