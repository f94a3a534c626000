using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Networks;

/// <summary>The signaling rules of a managed network: which peers get a handshake, and how the others are refused.</summary>
internal sealed class RosterSignals(MeshContext mesh, ManagedNetwork managed, NetworkName network)
{
    /// <summary>The refusal that a peer gets which the roster does not list.</summary>
    public const string NotAdmitted = "the network is managed, and this peer is not in its roster";

    private const string Waiting = "it is waiting for its admission";

    private readonly TwoGenerationDictionary<PeerIdentity, bool> _warned = new(1024);
    private readonly TwoGenerationDictionary<PeerIdentity, StatementId> _recoveries = new(64);
    private NetworkCipher? _adopted;

    /// <summary>Whether to offer a link to a peer that was introduced. A legacy hub reports no capabilities.</summary>
    public bool MayLink(PeerId peer, IReadOnlyCollection<string> capabilities) =>
        managed.Roster.RemovalOf(peer) is null && (capabilities.Count == 0 || capabilities.Contains(Capabilities.Roster));

    public void OnDiscovered(PeerId peer)
    {
        if (managed.Admission.Invitation is not null || managed.Roster.IsAdmin(managed.Self))
            mesh.Roster?.Tell(new RosterProtocol.Discovered(peer));
    }

    /// <returns>False if the data is not about the roster.</returns>
    public bool TryReceive(PeerId from, RawJson data, bool throughMesh)
    {
        if (!RosterMessage.IsOne(data))
            return false;
        RosterMessage? message = RosterMessage.Read(data);
        if (message is null)
            mesh.Counters.Drop(DropReason.MalformedSignal);
        else if (message is not RosterMessage.Summary summary)
            mesh.Roster?.Tell(new RosterProtocol.Signal(from.ToLowerCase(), message, throughMesh));
        else if (managed.FindNewRecovery(summary) is { } recovery)
            _recoveries.Set(from, recovery);
        return true;
    }

    /// <summary>The answers that refuse an offer; none if it may be accepted.</summary>
    public RawJson[] Refuse(PeerId from, RawJson offer)
    {
        if (managed.Roster.RemovalOf(from) is not { } removal)
            return managed.Admission.IsWaiting ? [new LinkRefusal(Waiting, []).ToAnswer(offer)] : [];
        if (_recoveries.TryGetValue(from, out StatementId recovery) && !managed.Has(recovery))
            return [];
        WarnOnce(from, "it has been removed");
        return [RevocationProof.Of(removal).ToMessage().ToJson(), new LinkRefusal(LinkReasons.Removed, []).ToAnswer(offer)];
    }

    /// <summary>The encrypted refusal of an offer from a peer that still uses the key file of the adopted network; null for any other data.</summary>
    public RawJson? RefuseUnmanaged(PeerId from, RawJson encrypted)
    {
        if (managed.AdoptedKeys is not [_, ..] keys)
            return null;

        // The oldest key is the one that such peers are most likely to have.
        _adopted ??= new(NetworkKey.Of(managed.Profile.Meeting, keys.Reverse()), network, mesh.Ports.NewRandom(), TimeProvider.System);
        if (!_adopted.TryOpen(encrypted, SealedSignals.AssociatedData(SignalKind.Offer, from, mesh.Self), out RawJson offer))
            return null;
        WarnOnce(from, "it uses the former key file, and cannot enforce the roster; give it an invitation");
        return _adopted.Seal(new LinkRefusal(NotAdmitted, []).ToAnswer(offer), SealedSignals.AssociatedData(SignalKind.Answer, mesh.Self, from));
    }

    private void WarnOnce(PeerId peer, string reason)
    {
        if (_warned.TryGetValue(peer, out _))
        {
            mesh.Counters.Drop(DropReason.Forbidden);
            return;
        }

        _warned.Set(peer, true);
        managed.Access.Denied($"peer {peer} was refused a link: {reason}");
    }
}
