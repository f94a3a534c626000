using System.Runtime.InteropServices;

namespace PeerPigeon.Simulation;

/// <summary>Measures how many copies of each broadcast in the ledger are sent on links, and the hop count of each delivery.</summary>
internal sealed class GossipMeter(MessageLedger ledger) : WorldObserver
{
    private readonly Dictionary<int, int> _copies = [];
    private readonly Dictionary<int, List<int>> _hops = [];

    public override void LinkSent(in ObservedFrame observed)
    {
        if (!observed.IsBinary && Wire.IsGossip(observed.Payload.Span) && ledger.TryFind(observed.Payload.Span, out TrackedBroadcast broadcast))
            CollectionsMarshal.GetValueRefOrAddDefault(_copies, broadcast.Number, out _)++;
    }

    public override void Delivered(Participant peer, string text, int hops)
    {
        if (!ledger.TryFind(text, out TrackedBroadcast broadcast))
            return;
        if (!_hops.TryGetValue(broadcast.Number, out List<int>? all))
            _hops.Add(broadcast.Number, all = []);
        all.Add(hops);
    }

    /// <summary>Copies put on links.</summary>
    public int Copies(TrackedBroadcast broadcast) => _copies.GetValueOrDefault(broadcast.Number);

    /// <summary>The hop count of each delivery, as reported to applications: 0 for a copy that came directly from the origin.</summary>
    public IReadOnlyList<int> Hops(TrackedBroadcast broadcast) => _hops.GetValueOrDefault(broadcast.Number, []);
}
