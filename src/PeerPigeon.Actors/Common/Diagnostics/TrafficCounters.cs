namespace PeerPigeon.Actors.Common;

/// <summary>The purposes of <see cref="MeshTraffic"/>.</summary>
internal enum TrafficPurpose
{
    Own,
    Forwarding,
    Upkeep,
}

/// <summary>Counts the bytes of a mesh by purpose. Written by its actors, read from any thread.</summary>
internal sealed class TrafficCounters
{
    private readonly long[] _sent = new long[Enum.GetValues<TrafficPurpose>().Length];
    private readonly long[] _received = new long[Enum.GetValues<TrafficPurpose>().Length];

    public MeshTraffic Totals => new(this[TrafficPurpose.Own], this[TrafficPurpose.Forwarding], this[TrafficPurpose.Upkeep]);

    public TrafficBytes this[TrafficPurpose purpose] => new(Volatile.Read(ref _sent[(int)purpose]), Volatile.Read(ref _received[(int)purpose]));

    public void CountSent(TrafficPurpose purpose, int bytes) => Interlocked.Add(ref _sent[(int)purpose], bytes);

    public void CountReceived(TrafficPurpose purpose, int bytes) => Interlocked.Add(ref _received[(int)purpose], bytes);
}
