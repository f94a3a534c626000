using System.Security.Cryptography;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Managed;

/// <summary>A member's side of a redemption: decides on the invitations that it has issued, and passes other requests to their issuers.</summary>
/// <param name="administration">Signs admissions.</param>
/// <param name="isCurrent">Whether the roster is unlikely to be an old backup's.</param>
internal sealed class InvitationAnswers(
    ManagedNetwork network, RosterAdministration administration, Action<RosterProtocol.Signal> send, Func<bool> isCurrent,
    IActorClock clock)
{
    private readonly int _loaded = network.Roster.Revision;
    private readonly RateLimit _forwarded = new(perSecond: 10, burst: 100);
    private readonly TwoGenerationDictionary<PeerIdentity, PeerId> _issuers = new(256);

    public void OnRequest(RosterProtocol.Signal signal, RosterMessage.Redeem request)
    {
        if (network.Read(journal => journal.Graph.Find(request.Invitation)) is not { Statement.Kind: StatementKind.Invite, Author: { } issuer } invite
            || network.Signatures.IdOf(request.Key) is not { } newcomer)
            return;
        if (network.HasUsed(newcomer, request.Invitation) && network.Roster.IsMember(newcomer))
        {
            send(signal with { Message = new RosterMessage.Verdict(newcomer, RedemptionOutcome.Accepted) });
        }
        else if (issuer == network.Self)
        {
            if (IsGenuine(request, newcomer) && Decide(invite, newcomer, request.Key) is { } outcome)
                send(signal with { Message = Sign(new RosterMessage.Verdict(newcomer, outcome), request.Invitation) });
        }
        else if (!signal.ThroughMesh && FindRevocation(issuer) is { } revocation && _forwarded.TryTake(clock.Now))
        {
            send(signal with { Message = RevocationProof.Of(revocation).ToMessage() });
        }
        else if (!signal.ThroughMesh && network.Roster.IsMember(issuer) && _forwarded.TryTake(clock.Now))
        {
            _issuers.Set(newcomer, issuer);
            send(new RosterProtocol.Signal(issuer, request, ThroughMesh: true));
        }
    }

    /// <summary>Passes an issuer's answer to the newcomer whose request this peer has forwarded.</summary>
    public void OnVerdict(RosterProtocol.Signal signal, RosterMessage.Verdict verdict)
    {
        if (signal.ThroughMesh && _issuers.TryGetValue(verdict.Newcomer, out PeerId issuer) && issuer.SameBytes(signal.Peer))
            send(new RosterProtocol.Signal(verdict.Newcomer, verdict, ThroughMesh: false));
    }

    private StatementNode? FindRevocation(PeerId issuer) => network.Roster.IsAdmin(issuer) ? null : network.Roster.RemovalOf(issuer)
        ?? network.Read(journal => journal.Graph.RoleChangesOf(issuer)
            .LastOrDefault(node => node.Statement.IsRevocation && network.Roster.IsValid(node)));

    private bool IsGenuine(RosterMessage.Redeem request, PeerId newcomer) =>
        CryptographicOperations.FixedTimeEquals(
            request.Proof.Span, Invitation.Prove(administration.SecretOf(request.Invitation), network.Profile.Root, newcomer))
        && network.Signatures.IsSignedBy(
            newcomer, request.Key, RosterMessage.Redeem.SignedBytes(network.Profile.Root, request.Proof.Span), request.Signature.Span);

    /// <returns>Null if the newcomer has to ask again.</returns>
    private RedemptionOutcome? Decide(StatementNode invite, PeerId newcomer, string publicKey)
    {
        Roster roster = network.Roster;
        RosterStatement invitation = invite.Statement;
        RedemptionOutcome outcome = roster.IsMember(newcomer) || roster.RemovalOf(newcomer) is not null ? RedemptionOutcome.IdTaken
            : !roster.UsersOf(invitation.Id).IsEmpty ? RedemptionOutcome.Used
            : roster.IsWithdrawn(invitation.Id) ? RedemptionOutcome.Withdrawn
            : !roster.IsAdmin(network.Self) || network.Admission.Error is not null || !roster.IsValid(invite) ? RedemptionOutcome.IssuerNotAdmin
            : clock.UnixTime > invitation.Expires ? RedemptionOutcome.Expired
            : roster.Named(invitation.Name).Any() ? RedemptionOutcome.NameTaken
            : RedemptionOutcome.Accepted;
        if (outcome != RedemptionOutcome.Accepted)
            return outcome;

        // An invitation from before this run may have been used since the backup that this run was restored from.
        bool makesAdmin = invitation.Roles.Contains(RosterNames.Admin) && roster.Members.Count > 1;
        if ((invite.Index < _loaded && !(makesAdmin ? network.HasCompared : isCurrent())) || roster.Revision >= StatementGraph.MaxStatements)
            return null;
        administration.Admit(newcomer, publicKey, invitation.Name, invitation.Roles, invitation.Id);
        return outcome;
    }

    private RosterMessage.Verdict Sign(RosterMessage.Verdict verdict, StatementId invitation) => verdict with
    {
        IssuerKey = network.Key.PublicKey, Signature = network.Key.Sign(verdict.SignedBytes(network.Profile.Root, invitation)),
    };
}
