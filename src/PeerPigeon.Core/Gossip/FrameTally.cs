using PeerPigeon.Protocol;

namespace PeerPigeon.Core;

/// <summary>A counter for each frame id, bounded by two generations.</summary>
/// <param name="capacity">Ids per generation.</param>
internal sealed class FrameTally(int capacity)
{
    private readonly TwoGenerationDictionary<FrameId, int> _counts = new(capacity);

    /// <summary>Increments the counter of the id and returns its new value.</summary>
    public int Add(FrameId id)
    {
        if (!_counts.TryPromote(id, out int count))
            _counts.MakeRoomFor(id);
        return _counts.Young[id] = count + 1;
    }
}
