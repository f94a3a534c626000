using PeerPigeon.Actors.Internal.Base.Settings;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Messaging;

/// <summary>
/// Applies backpressure to publishers: it counts, for each topic, the bytes that no session has started to send. Below the window a call returns
/// without waiting for an actor, so consecutive messages share a packet.
/// </summary>
internal sealed class PublishWindow(Func<MemoryBudget> budget)
{
    private const long TopicBytes = 256 * 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, long> _bytes = new(StringComparer.Ordinal);
    private long _total;

    private long MaxBytes => budget().BufferBytes;

    /// <returns>Whether the publisher may continue without waiting for this message.</returns>
    /// <exception cref="MeshException">Too many calls have not been awaited.</exception>
    public bool Reserve(TopicPayload payload)
    {
        lock (_gate)
        {
            if (_total >= MaxBytes)
                throw new MeshException(MeshErrors.Busy, $"{_total} bytes wait to be published, and the limit is {MaxBytes}; await earlier calls");
            _total += payload.Cost;
            return (_bytes[payload.Topic] = _bytes.GetValueOrDefault(payload.Topic) + payload.Cost) <= TopicBytes && _total <= MaxBytes / 4;
        }
    }

    public void Release(TopicPayload payload)
    {
        lock (_gate)
        {
            _total -= payload.Cost;
            if ((_bytes[payload.Topic] -= payload.Cost) == 0)
                _bytes.Remove(payload.Topic);
        }
    }
}
