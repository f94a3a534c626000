using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>
/// Applies backpressure to publishers: it counts, for each topic, the bytes that no session has started to send. Below the window a call returns
/// without waiting for an actor, so consecutive messages share a packet.
/// </summary>
internal sealed class PublishWindow(Func<MemoryBudget> budget)
{
    private const long TopicBytes = 256 * 1024;

    private const int MinSweepCount = 64;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Share> _shares = new(StringComparer.Ordinal);
    private int _sweepCount = MinSweepCount;
    private long _total;

    /// <param name="hasRoom">Whether the publisher may continue without waiting for this message.</param>
    /// <returns>The share to which the message's cost must be released.</returns>
    /// <exception cref="MeshException">Too many calls have not been awaited.</exception>
    public Share Reserve(TopicPayload payload, out bool hasRoom)
    {
        long maxBytes = budget().BufferBytes;
        lock (_gate)
        {
            long total = Volatile.Read(ref _total);
            if (total >= maxBytes)
                throw new MeshException(MeshErrors.Busy, $"{total} bytes wait to be published, and the limit is {maxBytes}; await earlier calls");
            Share share = ShareOf(payload.Topic);
            share.Add(payload.Cost);
            hasRoom = share.Bytes <= TopicBytes && total + payload.Cost <= maxBytes / 4;
            return share;
        }
    }

    private Share ShareOf(string topic)
    {
        if (_shares.TryGetValue(topic, out Share? share))
            return share;
        if (_shares.Count >= _sweepCount)
            RemoveEmptyShares();
        return _shares[topic] = new(this);
    }

    private void RemoveEmptyShares()
    {
        foreach ((string topic, Share share) in _shares)
        {
            if (share.Bytes == 0)
                _shares.Remove(topic);
        }

        _sweepCount = (2 * _shares.Count) + MinSweepCount;
        _shares.TrimExcess(_sweepCount);
    }

    /// <summary>The bytes of one topic. Its messages refer to it, so that the actor releases them without the publishers' lock.</summary>
    public sealed class Share(PublishWindow window)
    {
        private long _bytes;

        public long Bytes => Volatile.Read(ref _bytes);

        public void Add(int bytes)
        {
            Interlocked.Add(ref _bytes, bytes);
            Interlocked.Add(ref window._total, bytes);
        }

        public void Release(int bytes) => Add(-bytes);
    }
}
