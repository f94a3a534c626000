using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Actors;

/// <summary>
/// Cancels pending calls during shutdown. Once the host begins to stop, calls get a short grace period; those that wait for a peer are cancelled
/// immediately if no link is open. When the mesh has stopped, all calls are cancelled.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The timer ends with the mesh, or by itself a moment later.")]
internal sealed class MeshEnding
{
    private static readonly TimeSpan LastWord = TimeSpan.FromSeconds(1);

    private readonly CancellationTokenSource _company = new();
    private readonly CancellationTokenSource _answers = new();
    private readonly CancellationTokenSource _end = new();
    private ITimer? _patience;

    /// <summary>Whether the host has begun to stop.</summary>
    public bool HasBegun => Volatile.Read(ref _patience) is not null;

    /// <summary>Cancelled when the grace period for replies has passed.</summary>
    public CancellationToken Answers => _answers.Token;

    /// <summary>Cancelled when the mesh has ended.</summary>
    public CancellationToken Ended => _end.Token;

    /// <summary>Starts the grace period, because the host is stopping.</summary>
    /// <param name="isAlone">Whether no link is open, so no message could be sent.</param>
    public void Begin(bool isAlone)
    {
        Volatile.Write(
            ref _patience,
            TimeProvider.System.CreateTimer(static ending => ((MeshEnding)ending!).EndWaits(), this, LastWord, Timeout.InfiniteTimeSpan));
        if (isAlone)
            _company.Cancel();
    }

    /// <summary>The mesh has ended.</summary>
    public void End()
    {
        EndWaits();
        _end.Cancel();
        Volatile.Read(ref _patience)?.Dispose();
    }

    /// <summary>Creates the cancellation scope of a call, which combines the caller's token with shutdown.</summary>
    /// <param name="forCompany">Whether the call may have to wait for a peer to connect.</param>
    /// <param name="cancellationToken">The caller's token.</param>
    public Wait Limit(bool forCompany, CancellationToken cancellationToken)
    {
        if (HasBegun)
            return new(new CancellationTokenSource(LastWord, TimeProvider.System), Ended, cancellationToken);
        CancellationToken ours = forCompany ? _company.Token : _answers.Token;
        return cancellationToken.CanBeCanceled ? new(timer: null, ours, cancellationToken) : new(ours);
    }

    private void EndWaits()
    {
        _company.Cancel();
        _answers.Cancel();
    }

    /// <summary>The cancellation scope of one call. Dispose it when the call completes.</summary>
    internal readonly struct Wait : IDisposable
    {
        private readonly CancellationTokenSource? _timer;
        private readonly CancellationTokenSource? _either;

        public Wait(CancellationToken token) => Token = token;

        public Wait(CancellationTokenSource? timer, CancellationToken ours, CancellationToken callers)
        {
            _timer = timer;
            _either = CancellationTokenSource.CreateLinkedTokenSource(callers, ours, timer?.Token ?? CancellationToken.None);
            Token = _either.Token;
        }

        public CancellationToken Token { get; }

        public void Dispose()
        {
            _either?.Dispose();
            _timer?.Dispose();
        }
    }
}
