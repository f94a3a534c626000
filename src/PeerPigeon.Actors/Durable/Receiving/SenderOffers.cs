using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Remembers which messages each sender has offered since it last appeared, which proves that it still has them.</summary>
/// <remarks>The highest number of each stream is enough, because a sender that was restored from a backup lacks only the end of a stream.</remarks>
internal sealed class SenderOffers
{
    private const int MaxSenders = 4096, MaxStreams = 1024;

    private readonly TwoGenerationDictionary<PeerIdentity, Dictionary<ulong, long>> _highest = new(MaxSenders);

    public void Add(ItemKey key)
    {
        if (!_highest.TryPromote(key.From, out Dictionary<ulong, long>? streams) || streams.Count > MaxStreams)
        {
            streams = [];
            _highest.Set(key.From, streams);
        }

        Dot origin = key.Id.Origin;
        streams[origin.Replica] = Math.Max(streams.GetValueOrDefault(origin.Replica), origin.Number);
    }

    /// <summary>Whether the sender has offered this message, or a later one of the same stream.</summary>
    public bool Covers(ItemKey key)
    {
        Dot origin = key.Id.Origin;
        return _highest.TryGetValue(key.From, out Dictionary<ulong, long>? streams) && streams.GetValueOrDefault(origin.Replica) >= origin.Number;
    }

    public void Forget(PeerId sender) => _highest.Remove(sender, out _);
}
