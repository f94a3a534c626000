using System.Runtime.CompilerServices;
using System.Threading.Channels;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Mesh;

/// <summary>Buffers messages for one reader of <see cref="IPeerPigeonMesh.ReadMessagesAsync"/>.</summary>
/// <param name="capacity">The number of buffered messages above which their links get backpressure.</param>
internal sealed class MessageFeed(int capacity)
{
    private readonly Channel<(MeshMessage Message, FrameClaim? Claim)> _messages =
        Channel.CreateUnbounded<(MeshMessage, FrameClaim?)>(new UnboundedChannelOptions { SingleReader = true });
    private int _waiting;

    /// <summary>Queues a message. Above the capacity, its frame is released only when the message is read.</summary>
    public void Add(MeshMessage message, FrameClaim claim)
    {
        bool hasRoom = Interlocked.Increment(ref _waiting) <= capacity;
        if (!_messages.Writer.TryWrite((message, hasRoom ? null : claim)) || hasRoom)
            claim.Release();
    }

    /// <summary>Completes the feed; queued messages can still be read.</summary>
    public void Complete() => _messages.Writer.TryComplete();

    /// <summary>The messages in order, until the feed is complete.</summary>
    public async IAsyncEnumerable<MeshMessage> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        try
        {
            // ReadAllAsync would continue on the thread pool, outside virtual time.
            while (await _messages.Reader.WaitToReadAsync(cancellationToken))
            {
                while (_messages.Reader.TryRead(out (MeshMessage Message, FrameClaim? Claim) next))
                {
                    Interlocked.Decrement(ref _waiting);
                    next.Claim?.Release();
                    yield return next.Message;
                }
            }
        }
        finally
        {
            Complete();
            while (_messages.Reader.TryRead(out (MeshMessage Message, FrameClaim? Claim) unread))
                unread.Claim?.Release();
        }
    }
}

/// <summary>A reference count on an inbound frame. The frame is returned to its link when all consumers have released it.</summary>
internal sealed class FrameClaim(InboundFrame frame, int claims)
{
    private int _claims = claims;

    /// <summary>Releases one reference.</summary>
    public void Release()
    {
        if (Interlocked.Decrement(ref _claims) == 0)
            frame.Release();
    }
}
