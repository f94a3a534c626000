namespace PeerPigeon.Transport;

/// <summary>
/// Counters of this process's direct links. Thread-safe. All values are cumulative, except the gauges of open links and half-open connections.
/// </summary>
internal sealed class DirectLinkCounters : LinkCounters
{
    private static readonly int Reasons = Enum.GetValues<DirectRefusal>().Length;

    private readonly long[] _refused = new long[Reasons];
    private long _failed;
    private long _callsMade;
    private long _callsForbidden;

    /// <summary>Attempts that failed, for whatever reason.</summary>
    public long AttemptsFailed => Interlocked.Read(ref _failed);

    /// <summary>Connection attempts to URLs that remote peers offered.</summary>
    public long CallsMade => Interlocked.Read(ref _callsMade);

    /// <summary>Offered URLs that <see cref="DirectLinkOptions.MayCall"/> rejected.</summary>
    public long CallsForbidden => Interlocked.Read(ref _callsForbidden);

    /// <summary>Current number of inbound connections that have not sent a hello yet.</summary>
    public int HalfOpen => SlotsInUse;

    /// <summary>Handshakes refused for a reason, on either side.</summary>
    public long Refused(DirectRefusal reason) => Interlocked.Read(ref _refused[(int)reason]);

    internal void Refuse(DirectRefusal reason) => Interlocked.Increment(ref _refused[(int)reason]);

    internal void Failed() => Interlocked.Increment(ref _failed);

    internal void OnDialed() => Interlocked.Increment(ref _callsMade);

    internal void OnDialForbidden() => Interlocked.Increment(ref _callsForbidden);
}
