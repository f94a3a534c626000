namespace PeerPigeon.Transport;

/// <summary>The network's record of both ends of an in-memory link. Used only on the network's scheduler.</summary>
internal sealed class MemoryConnection(MemoryLink one, MemoryTransport ownerOfOne, MemoryLink other, MemoryTransport ownerOfOther)
{
    private bool _isSevered;
    private int _severances;

    public MemoryLink One => one;

    public MemoryLink Other => other;

    /// <summary>Place in the network's list.</summary>
    public int Index { get; set; }

    public void AddEndsOf(MemoryTransport owner, List<MemoryLink> ends)
    {
        if (ownerOfOne == owner)
            ends.Add(one);
        if (ownerOfOther == owner)
            ends.Add(other);
    }

    /// <summary>Re-evaluates the partitions. One that outlasts the detection time aborts both ends.</summary>
    public void Recheck(InMemoryNetwork network)
    {
        bool severed = network.Blocks(one.Local, one.Remote) || network.Blocks(one.Remote, one.Local);
        if (severed == _isSevered)
            return;
        _isSevered = severed;
        if (!severed)
            return;
        int severance = ++_severances;
        network.MemoryScheduler.After(network.Options.DetectionTime, () =>
        {
            if (!_isSevered || severance != _severances)
                return;
            Interlocked.Increment(ref network.Counters.Severed);
            one.Abort($"nothing heard from {one.Remote} for {network.Options.DetectionTime.TotalSeconds} s");
            other.Abort($"nothing heard from {other.Remote} for {network.Options.DetectionTime.TotalSeconds} s");
        });
    }
}
