using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Runs the application's handler for each stream that a member opens to one service, outside the actors.</summary>
internal sealed class ServiceListener(MessagingView view, string service, Func<ServiceStream, MeshMember, CancellationToken, Task> handler)
    : Endpoint(ServiceNames.TopicOf(ServiceNames.Check(service)), new ReceiveOptions { AcceptDurable = false }), IAsyncDisposable
{
    // A stream has no deadline, and may be idle or busy for ever, so a stop cannot simply wait for its handler.
    private static readonly TimeSpan DrainIdleTime = TimeSpan.FromSeconds(5), MaxDrainTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan DrainInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _gate = new();
    private readonly List<Tunnel> _running = [];
    private bool _isWithdrawn;

    public string Service => service;

    public override bool SharesWork => true;

    /// <summary>Whether the handler calls <see cref="Tunnel.Accept"/>, once it knows that it can serve the stream.</summary>
    public bool AcceptsInHandler { get; init; }

    /// <summary>Whether a stop leaves the streams to their owner, such as a web server that finishes its requests later.</summary>
    public bool IsDrainedByOwner { get; set; }

    /// <summary>Starts the handler, which never runs on the calling thread.</summary>
    public bool TryAccept(Tunnel tunnel)
    {
        lock (_gate)
        {
            if (_isWithdrawn)
                return false;
            _running.Add(tunnel);
        }

        tunnel.BeginHandler();
        if (!AcceptsInHandler)
            tunnel.Accept();
        _ = Task.Factory.StartNew(() => RunAsync(tunnel), CancellationToken.None, TaskCreationOptions.DenyChildAttach, TaskScheduler.Current);
        return true;
    }

    /// <summary>Called when the host stops. Waits, for a limited time, for the handlers whose streams are in use.</summary>
    public override async Task DrainAsync()
    {
        if (IsDrainedByOwner || view.Endpoints.Context is not { } context)
            return;
        for (MonotonicTime deadline = context.Now + MaxDrainTime; context.Now < deadline && WasActiveSince(context.Now - DrainIdleTime);)
            await context.DelayAsync(DrainInterval, CancellationToken.None);
    }

    /// <summary>Accepts no further streams, but keeps the open ones.</summary>
    public void Withdraw()
    {
        lock (_gate)
            _isWithdrawn = true;
        view.Endpoints.Remove(this);
    }

    public ValueTask DisposeAsync()
    {
        Withdraw();
        lock (_gate)
            _running.ForEach(tunnel => tunnel.Abort(new MeshException(MeshErrors.StreamAborted, "the service has stopped"), sendsQueued: true));
        return default;
    }

    public override Task<SessionMessage.Reply> DeliverAsync(Delivery delivery, CancellationToken cancel) =>
        Task.FromResult(new SessionMessage.Reply(0, ReplyStatus.NoHandler));

    public override void RefuseWaiting()
    {
        // A stream never waits for its handler.
    }

    // After a clean close, the handler still has the rest to read.
    private static async Task CancelWhenBrokenAsync(Tunnel tunnel, CancellationTokenSource cancellation)
    {
        await tunnel.Ended;
        if (tunnel.Error is not null)
            cancellation.Cancel();
    }

    private bool WasActiveSince(MonotonicTime time)
    {
        lock (_gate)
            return _running.Exists(tunnel => tunnel.ActiveAt > time);
    }

    private async Task RunAsync(Tunnel tunnel)
    {
        using CancellationTokenSource cancellation = new();
        Task watching = CancelWhenBrokenAsync(tunnel, cancellation);
        try
        {
            ServiceStream stream = new(tunnel, view.Overlay);
            await handler(stream, stream.Member, cancellation.Token);
        }
        catch (Exception error)
        {
            bool isConsequence = tunnel.Ended.IsCompleted && error is (IOException or OperationCanceledException);
            if (!isConsequence)
            {
                string member = MemberLabel.Of(tunnel.Peer, tunnel.PeerName);
                tunnel.Abort(view.Errors.OnThrown(error, view.Endpoints.Context!, service, member), sendsQueued: true);
            }
        }

        tunnel.EndHandler();
        lock (_gate)
            _running.Remove(tunnel);
        await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }
}
