using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Actors.Members;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Files;

/// <summary>Opens and sends the application's outgoing streams.</summary>
/// <param name="calls">Sends the commands that open a stream.</param>
/// <param name="view">Signals the shutdown of the mesh.</param>
internal sealed class StreamCalls(MeshCalls calls, MeshView view)
{
    public async Task<SentStream> SendAsync(
        PeerId to, Stream content, StreamOptions options, IProgress<StreamProgress>? progress, CancellationToken cancellationToken)
    {
        await calls.WhenStarted().WaitAsync(cancellationToken);
        try
        {
            StreamContext context = await view.Streams.WaitAsync(view.Ending.Ended);
            var source = new StreamSource(content, options, context);
            // Such a call cannot complete without the reader, so it waits for the reader to report how much it already has.
            bool isRestartable = content.CanSeek && (options.Confirm || options.TotalSize > LinkControl.Transfer.WindowBytes);
            var transfer = new LinkControl.TransferOpen(context.NewId(), options.FileName, options.MimeType, options.TotalSize)
            {
                IsRestartable = isRestartable, HasChecksum = options.Confirm,
            };
            RemotePeerProtocol.OpenStream open = Describe(options) with { Transfer = transfer };

            // Content of unknown size may never end, so it does not wait for others of its kind.
            using FileSlots.Slot slot = context.Slots.Enter(to, mayWait: options.TotalSize is not null);
            MeshProtocol.SendStream command = new(to, open);
            if (!slot.IsGranted)
            {
                command = command with { Network = CallNetworks.NetworkOf(command, view.Status) };
                using MeshShutdown.CallScope wait = view.Ending.CreateScope(limits: null, cancellationToken);
                await slot.WaitAsync(wait.Token);
            }

            RemotePeerProtocol.StreamTaken link = await OpenAsync(command, cancellationToken);
            var sent = new SentBytes(progress);
            if (link.Status is null)
            {
                using MeshShutdown.CallScope wait = view.Ending.CreateScope(sent.Limits, cancellationToken);
                return await new LegacyStreamSender(context, to, link, options, sent).RunAsync(source, wait.Token);
            }

            SuccessorWatch? watch = SuccessorWatch.Of(to, view.Overlay.MembersOf(link.Network));
            var sender = new TransferSender(
                context, to, transfer, source, sent, () => watch?.IsReplacedIn(view.Overlay.MembersOf(link.Network)) == true,
                (network, again, stop) => OpenAsync(
                    new MeshProtocol.SendStream(to, open with { Transfer = again, IsResumed = true }) { Network = network }, stop));
            sender.Flushed += slot.Dispose;
            _ = RunAsync(sender, link, sent.Limits, cancellationToken);
            return await sender.Result;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested && view.Ending.HasBegun)
        {
            throw MeshShutdown.HasEnded();
        }
    }

    // The transfer can outlast its call.
    private async Task RunAsync(TransferSender sender, RemotePeerProtocol.StreamTaken link, CallLimits limits, CancellationToken cancellationToken)
    {
        using MeshShutdown.CallScope ending = view.Ending.CreateScope(limits, CancellationToken.None);
        await sender.RunAsync(link, ending.Token, cancellationToken);
    }

    private async Task<RemotePeerProtocol.StreamTaken> OpenAsync(MeshProtocol.SendStream command, CancellationToken stop)
    {
        stop.ThrowIfCancellationRequested();
        command = command with { Stream = command.Stream with { Cancellation = stop } };
        Task<RemotePeerProtocol.StreamTaken> opening = calls.AskAsync<RemotePeerProtocol.StreamTaken>(command, CancellationToken.None);
        try
        {
            return await opening.WaitAsync(stop);
        }
        catch (OperationCanceledException)
        {
            // The stream may still open, and its reader would then wait forever.
            _ = LegacyStreamSender.AbandonAsync(opening);
            throw;
        }
    }

    private static RemotePeerProtocol.OpenStream Describe(StreamOptions options) => new((id, now) => new(
        id, options.FileName is null ? "binary" : "file", now)
    {
        FileName = options.FileName,
        MimeType = options.MimeType,
        TotalSize = options.TotalSize,
        ChunkSize = Math.Clamp(options.ChunkSize, StreamFrame.MinChunkBytes, StreamFrame.MaxChunkBytes),
    });

    /// <summary>Passes progress on to the caller, and lets a stopping host see that the stream is still moving.</summary>
    private sealed class SentBytes(IProgress<StreamProgress>? caller) : IProgress<StreamProgress>
    {
        private long _reports;

        public CallLimits Limits => CallLimits.OfStream(() => Interlocked.Read(ref _reports));

        public void Report(StreamProgress value)
        {
            Interlocked.Increment(ref _reports);
            caller?.Report(value);
        }
    }
}
