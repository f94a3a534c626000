using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Whether this peer is a member of its managed network, and if not, why. Any thread may read it.</summary>
internal sealed class OwnAdmission(ManagedNetwork network)
{
    private volatile Invitation? _invitation;
    private volatile string? _refusal;
    private volatile bool _isAccepted;

    /// <summary>The invitation that this peer is redeeming.</summary>
    public Invitation? Invitation { get => _invitation; set => _invitation = value; }

    /// <summary>Completes when the first attempt to be admitted has ended or takes long. A service's first calls wait for it.</summary>
    public TaskCompletionSource FirstAttempt { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether a call should wait for <see cref="FirstAttempt"/>.</summary>
    public bool IsPending => !FirstAttempt.Task.IsCompleted && State == MeshRoster.Admission.Waiting;

    /// <summary>Whether it opens no links yet, because no member would accept them.</summary>
    public bool IsWaiting => _invitation is not null && !_isAccepted && !network.Roster.IsMember(network.Self);

    public MeshRoster.Admission State =>
        network.OwnRemoval is not null || network.Roster.RemovalOf(network.Self) is not null ? MeshRoster.Admission.Removed
        : network.Roster.IsMember(network.Self) ? MeshRoster.Admission.Member
        : _refusal is not null ? MeshRoster.Admission.Refused
        : MeshRoster.Admission.Waiting;

    /// <summary>Null for a member.</summary>
    public Diagnosis? Reason => State switch
    {
        MeshRoster.Admission.Member => null,
        MeshRoster.Admission.Removed => new(
            $"this peer has been removed from '{network.Profile.Network}'",
            "to join again, it needs a new invitation and a new state directory. Its documents and unsent messages can still be read here"),
        MeshRoster.Admission.Refused => new(_refusal!, "ask an admin for a new invitation"),
        _ when IsWaiting => new(
            $"waiting for admin {_invitation?.Issuer.ToShortString()}, which issued the invitation, to accept it", "it has to be running"),
        _ when network.Roster.Revision > 0 && _invitation is null =>
            new($"the roster of '{network.Profile.Network}' does not list this peer", "if that lasts, ask an admin for a new invitation"),
        _ => new($"waiting for a member of '{network.Profile.Network}' to send the roster"),
    };

    /// <summary>The error of a call that needs membership; null for a member.</summary>
    public MeshException? Error => State switch
    {
        MeshRoster.Admission.Member => null,
        MeshRoster.Admission.Waiting => new(MeshErrors.NotConnected, Reason?.ToString() ?? "try again"),
        _ => new(MeshErrors.Forbidden, Reason?.ToString() ?? "try again"),
    };

    /// <summary>Waits until the state no longer meets a condition. Returns false if the shutdown came first.</summary>
    public async Task<bool> WaitWhileAsync(Func<MeshRoster.Admission, bool> condition, CancellationToken shutdown, CancellationToken cancel)
    {
        TaskCompletionSource<bool> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration cancelled = cancel.Register(() => done.TrySetCanceled(cancel));
        await using CancellationTokenRegistration ended = shutdown.Register(() => done.TrySetResult(false));
        Action review = () => _ = !condition(State) && done.TrySetResult(true);
        network.Watch(review);
        try
        {
            review();
            return await done.Task;
        }
        finally
        {
            network.Unwatch(review);
        }
    }

    public void OnAccepted() => Set(() => _isAccepted = true);

    public void OnRefused(string reason) => Set(() => _refusal = reason);

    /// <summary>Forgets the invitation, because the roster has the admission.</summary>
    public void OnRedeemed()
    {
        _invitation = null;
        try
        {
            network.Hubs.SaveProfile();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            // The next start finds the admission, and tries again.
        }
    }

    private void Set(Action change)
    {
        change();
        network.Notify();
    }
}
