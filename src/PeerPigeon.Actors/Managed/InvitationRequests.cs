using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Managed;

/// <summary>The newcomer's side of a redemption: asks the issuer until the roster has this peer's admission, or the issuer refuses.</summary>
/// <remarks>
/// It also asks the peers that it is introduced to. They pass the request on, because the issuer may be at another hub or in no LAN.
/// </remarks>
internal sealed class InvitationRequests(
    ManagedNetwork network, Action<RosterProtocol.Signal> send, IActorClock clock, ILoggingAdapter log)
{
    private const int MaxHelpers = 3;
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(1), MaxPause = TimeSpan.FromMinutes(5);

    // This peer's clock may be wrong, so it gives an issuer that is there the time to decide.
    private static readonly TimeSpan ExpiryGrace = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan IssuerGrace = TimeSpan.FromSeconds(5);

    private readonly Queue<PeerId> _helpers = [];
    private readonly RateLimit _prompt = new(perSecond: 0.2, burst: 16);
    private RosterMessage.Redeem? _request;
    private MonotonicTime _startedAt = MonotonicTime.Start, _issuerSeenAt = MonotonicTime.Start;
    private bool _hasLogged;

    private Invitation? Invitation => network.Admission.Invitation;

    private TimeSpan Waited => clock.Now - _startedAt;

    public void Start()
    {
        OnChanged();
        if (Invitation is not { } invitation)
            return;
        byte[] proof = Invitation.Prove(invitation.Secret.Span, network.Profile.Root, network.Self);
        byte[] signature = network.Key.Sign(RosterMessage.Redeem.SignedBytes(network.Profile.Root, proof));
        _request = new(invitation.Statement, network.Key.PublicKey, proof, signature);
        _startedAt = clock.Now;
        _issuerSeenAt = _startedAt;
        clock.Once(this, MinPause, Repeat);
    }

    public void OnChanged()
    {
        if (Invitation is { } invitation && network.HasUsed(network.Self, invitation.Statement))
            End();
    }

    public void OnDiscovered(PeerId peer)
    {
        if (_request is null || Invitation is not { } invitation)
            return;
        if (peer != invitation.Issuer && !_helpers.Contains(peer))
            _helpers.Enqueue(peer);
        if (_helpers.Count > MaxHelpers)
            _helpers.Dequeue();
        if (!_prompt.TryTake(clock.Now))
            return;
        send(new RosterProtocol.Signal(peer, _request, ThroughMesh: false));

        // An issuer that has just started may answer only after it has compared its roster.
        if (peer != invitation.Issuer)
            return;
        _issuerSeenAt = clock.Now;
        clock.Once(this, MinPause, Repeat);
    }

    public void OnVerdict(RosterMessage.Verdict verdict)
    {
        if (_request is null || Invitation is not { } invitation)
            return;
        if (verdict.Outcome == RedemptionOutcome.Accepted)
        {
            if (network.Admission.IsWaiting)
                network.Admission.OnAccepted();
        }
        else if (network.Signatures.IsSignedBy(
            invitation.Issuer, verdict.IssuerKey, verdict.SignedBytes(network.Profile.Root, invitation.Statement), verdict.Signature.Span))
        {
            Fail(verdict.Outcome switch
            {
                RedemptionOutcome.Used => "the invitation has already been used by another peer",
                RedemptionOutcome.Expired => "the invitation has expired",
                RedemptionOutcome.Withdrawn => "the invitation has been withdrawn, or replaced by a later one",
                RedemptionOutcome.NameTaken => $"another member is now named '{invitation.Profile.Name}'",
                RedemptionOutcome.IdTaken => "this state directory belongs to a present or removed member, so the invitation needs a new one",
                _ => "the issuer of the invitation is no longer an admin",
            });
        }
    }

    /// <summary>A member has shown that the issuer is no admin. A former admin could forge that, so the issuer gets the time to answer.</summary>
    public void OnRevoked(RosterMessage.Removed message)
    {
        if (_request is null || Invitation is not { } invitation || !network.Admission.IsWaiting)
            return;
        if (clock.IsRunning(nameof(OnRevoked)))
            return;
        if (RevocationProof.Read(message) is not { } proof || proof.Revocation.Subject != invitation.Issuer)
            return;
        if (!network.Read(journal => proof.IsSigned(network.Signatures, journal.Graph)))
            return;

        string fate = proof.Revocation.Kind == StatementKind.Remove ? "has been removed from the network" : "is no longer an admin";
        clock.Once(nameof(OnRevoked), IssuerGrace, () =>
        {
            if (_request is not null && network.Admission.IsWaiting)
                Fail($"the issuer of the invitation {fate}");
        });
    }

    private void Repeat()
    {
        if (_request is null || Invitation is not { } invitation)
            return;
        if (network.Admission.IsWaiting && Waited >= ExpiryGrace && clock.UnixTime > invitation.Expires)
        {
            Fail("the invitation has expired by this machine's clock, and its issuer does not answer");
            return;
        }

        if (network.Admission.IsWaiting && !_hasLogged && Waited > MinPause)
        {
            _hasLogged = true;
            MeshLog.NotAdmitted.To(log, network.Admission.Reason?.ToString());
        }

        foreach (PeerId peer in _helpers.Prepend(invitation.Issuer))
            send(new RosterProtocol.Signal(peer, _request, ThroughMesh: false));
        clock.Once(this, TimeSpan.FromTicks(Math.Clamp((clock.Now - _issuerSeenAt).Ticks / 8, MinPause.Ticks, MaxPause.Ticks)), Repeat);
    }

    // A member was given a further invitation, for example by a deployment, and keeps its membership unchanged.
    private void Fail(string reason)
    {
        if (network.Roster.IsMember(network.Self))
            End();
        else
            network.Admission.OnRefused(reason);
        _request = null;
    }

    private void End()
    {
        _request = null;
        clock.Cancel(this);
        network.Admission.OnRedeemed();
    }
}
