using Akka.Actor;
using PeerPigeon.Actors.Files;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.RemotePeerProtocol;

namespace PeerPigeon.Actors.Legacy;

/// <summary>Sends a stream in the PeerPigeon 1.1.3 format to a neighbour that does not support transfers, with a few chunks in flight.</summary>
internal sealed class LegacyStreamSender(
    StreamContext context, PeerId to, StreamTaken taken, StreamOptions options, IProgress<StreamProgress>? progress)
{
    public const string Cancelled = "cancelled by the sender";

    private const int MaxChunksInFlight = 8;

    // Such a receiver never confirms, but it refuses immediately. Wait for that, because a refusal after the end would go unnoticed.
    private static readonly TimeSpan RefusalTime = TimeSpan.FromSeconds(1);

    private readonly Queue<(Task<object> Answer, int Bytes)> _inFlight = [];
    private long _sent;

    /// <exception cref="MeshException"><see cref="MeshErrors.StreamAborted"/>: the receiver aborted it, or the link ended.</exception>
    public async Task<SentStream> RunAsync(StreamSource source, CancellationToken cancellationToken)
    {
        var isDone = false;
        try
        {
            MonotonicTime start = context.Now;
            long index = 0;
            while (true)
            {
                ReadOnlyMemory<byte> chunk = await source.ReadAsync(source.ChunkBytes, cancellationToken);
                if (chunk.IsEmpty)
                    break;
                if (_inFlight.Count >= MaxChunksInFlight)
                    await AwaitOldestChunkAsync();
                var command = new SendChunk(taken.StreamId, index++, chunk);
                _inFlight.Enqueue((taken.Peer.Ask<object>(command, Timeout.InfiniteTimeSpan, cancellationToken), chunk.Length));
                if (chunk.Length < source.ChunkBytes)
                    break;
            }

            while (_inFlight.Count > 0)
                await AwaitOldestChunkAsync();
            source.ThrowIfTruncated(_sent);
            if (options.Confirm)
                await context.DelayAsync(start + RefusalTime - context.Now, cancellationToken);
            await ExpectAsync(taken.Peer.Ask<object>(new EndStream(taken.StreamId, index), Timeout.InfiniteTimeSpan, cancellationToken));
            isDone = true;
            return new(taken.StreamId, _sent);
        }
        finally
        {
            if (!isDone)
                taken.Peer.Tell(
                    new AbortStream(taken.StreamId, cancellationToken.IsCancellationRequested ? Cancelled : "an error occurred at the sender"),
                    ActorRefs.NoSender);
        }
    }

    /// <summary>Aborts a stream as soon as it opens, because its sender stopped waiting for it.</summary>
    public static async Task AbandonAsync(Task<StreamTaken> opening)
    {
        try
        {
            StreamTaken taken = await opening;
            taken.Peer.Tell(new AbortStream(taken.StreamId, Cancelled), ActorRefs.NoSender);
        }
        catch (MeshException)
        {
            // The stream never opened.
        }
    }

    private async Task AwaitOldestChunkAsync()
    {
        (Task<object> answer, int bytes) = _inFlight.Dequeue();
        await ExpectAsync(answer);
        _sent += bytes;
        progress?.Report(new StreamProgress(_sent, options.TotalSize));
    }

    // Every chunk is answered, even if the link or its actor has ended; the reason is available by then.
    private async Task ExpectAsync(Task<object> answer)
    {
        if (await answer is ChunkTaken)
            return;
        string reason = await taken.Broken;
        throw new MeshException(
            MeshErrors.StreamAborted,
            $"stream {taken.StreamId} to {to} ended after its link accepted {_sent} bytes: {reason}; data in transit is lost, send it again");
    }
}
