namespace PeerPigeon.Actors.Messaging;

/// <summary>The permission to run one handler under the limit of the host, from its request to its release.</summary>
/// <param name="pattern">The pattern of the handler; null for durable messages.</param>
internal sealed class Turn(HandlerTurns host, MeshTurns mesh, string? pattern)
{
    private readonly TaskCompletionSource _granted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public MeshTurns Mesh => mesh;

    public string? Pattern => pattern;

    public bool IsGranted => _granted.Task.IsCompleted;

    public HandlerTurns.Loans? BorrowedFrom { get; private set; }

    /// <summary>Calls back once it is granted, on the caller's scheduler, but never inside this call or under the host's lock.</summary>
    public async Task WhenGrantedAsync(Action then)
    {
        await _granted.Task.ConfigureAwait(ConfigureAwaitOptions.ForceYielding | ConfigureAwaitOptions.ContinueOnCapturedContext);
        then();
    }

    public void OnGranted(HandlerTurns.Loans? loans)
    {
        BorrowedFrom = loans;
        _granted.SetResult();
    }

    /// <inheritdoc cref="HandlerTurns.Lend" />
    public IDisposable? Lend(string topic) => host.Lend(this, topic);

    /// <inheritdoc cref="HandlerTurns.Release" />
    public void Release() => host.Release(this);
}
