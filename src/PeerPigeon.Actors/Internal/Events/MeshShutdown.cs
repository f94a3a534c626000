using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Actors;

/// <summary>
/// Cancels pending calls during shutdown. Once the host begins to stop, calls get a short grace period; those that wait for a peer are cancelled
/// immediately if no link is open. When the mesh has stopped, all calls are cancelled.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The timer ends with the mesh, or by itself a moment later.")]
internal sealed class MeshShutdown
{
    private static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _peerWaits = new();
    private readonly CancellationTokenSource _replyWaits = new();
    private readonly CancellationTokenSource _end = new();
    private ITimer? _graceTimer;

    /// <summary>Whether the host has begun to stop.</summary>
    public bool HasBegun => Volatile.Read(ref _graceTimer) is not null;

    /// <summary>Cancelled when the grace period for replies has passed.</summary>
    public CancellationToken Answers => _replyWaits.Token;

    /// <summary>Cancelled when the mesh has ended.</summary>
    public CancellationToken Ended => _end.Token;

    /// <summary>Starts the grace period, because the host is stopping.</summary>
    /// <param name="isAlone">Whether no link is open, so no message could be sent.</param>
    public void Begin(bool isAlone)
    {
        Volatile.Write(
            ref _graceTimer,
            TimeProvider.System.CreateTimer(static ending => ((MeshShutdown)ending!).EndWaits(), this, GracePeriod, Timeout.InfiniteTimeSpan));
        if (isAlone)
            _peerWaits.Cancel();
    }

    /// <summary>The mesh has ended.</summary>
    public void End()
    {
        EndWaits();
        _end.Cancel();
        Volatile.Read(ref _graceTimer)?.Dispose();
    }

    /// <summary>Creates the cancellation scope of a call, which combines the caller's token with shutdown.</summary>
    /// <param name="waitsForPeer">Whether the call may have to wait for a peer to connect.</param>
    /// <param name="cancellationToken">The caller's token.</param>
    public CallScope CreateScope(bool waitsForPeer, CancellationToken cancellationToken)
    {
        if (HasBegun)
            return new(new CancellationTokenSource(GracePeriod, TimeProvider.System), Ended, cancellationToken);
        CancellationToken shutdown = waitsForPeer ? _peerWaits.Token : _replyWaits.Token;
        return cancellationToken.CanBeCanceled ? new(timer: null, shutdown, cancellationToken) : new(shutdown);
    }

    private void EndWaits()
    {
        _peerWaits.Cancel();
        _replyWaits.Cancel();
    }

    /// <summary>The cancellation scope of one call. Dispose it when the call completes.</summary>
    internal readonly struct CallScope : IDisposable
    {
        private readonly CancellationTokenSource? _timer;
        private readonly CancellationTokenSource? _linked;

        public CallScope(CancellationToken token) => Token = token;

        public CallScope(CancellationTokenSource? timer, CancellationToken shutdown, CancellationToken callerToken)
        {
            _timer = timer;
            _linked = CancellationTokenSource.CreateLinkedTokenSource(callerToken, shutdown, timer?.Token ?? CancellationToken.None);
            Token = _linked.Token;
        }

        public CancellationToken Token { get; }

        public void Dispose()
        {
            _linked?.Dispose();
            _timer?.Dispose();
        }
    }
}
