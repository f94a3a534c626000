using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>A simulated malicious member with its own key, which spreads forged document entries and replays old versions of genuine ones.</summary>
/// <remarks>It sends them unsolicited to single members, and plants them on its disk, from where its peer offers them to others.</remarks>
internal sealed class DocumentForger
{
    private const string Label = "list/milk";

    private readonly ScenarioContext _scenario;
    private readonly DocumentLedger _ledger;
    private readonly OnlyOwnersWrite _owners;
    private readonly SimulatedPeer _peer;
    private readonly IPeerKey _key;
    private int _next;

    public DocumentForger(ScenarioContext scenario, DocumentLedger ledger, OnlyOwnersWrite owners, SimulatedPeer peer)
    {
        _scenario = scenario;
        _ledger = ledger;
        _owners = owners;
        _peer = peer;
        _key = scenario.World.NewKey();
        owners.Distrust(peer);
    }

    /// <summary>Entries that it offered.</summary>
    public int Offered { get; private set; }

    /// <summary>Sends one forged or replayed entry to one member.</summary>
    /// <param name="members">The members whose documents it targets.</param>
    public void Offer(IReadOnlyList<SimulatedPeer> members)
    {
        if (!_peer.IsUp)
            return;
        SimulatedPeer victim = _scenario.Pick(members);

        // A partner validates the entries of an answer in any session, but drops a message that names none.
        RawJson payload = new DocumentMessage(DocumentStep.Fetched, [], [], [Forge(victim)]) { Session = 1 }.Encode();
        Offered++;
        _peer.TellRouter(_peer.Home, new NetworkRouterProtocol.SendRouted(victim.Id, Subtypes.Dht, new RecordMessage.Documents(payload).Encode()));
    }

    /// <summary>Restarts with forged entries on its disk. Its peer treats them as verified, and offers them whenever it synchronizes.</summary>
    public void RestartWithForgeries(IReadOnlyList<SimulatedPeer> members)
    {
        _peer.Crash();
        for (var i = 0; i < members.Count; i++)
        {
            if (DocumentEntry.TryRead(Forge(members[i]), out DocumentEntry? entry, out _) && entry.Key.Network == _peer.Home
                && entry.Kind == DocumentKind.Document)
                _peer.Disk.Plant(entry.Key.Stored, new(entry, new(ProofLevel.Verified, entry.Writer)));
        }

        _peer.Join();
    }

    private RawJson Forge(SimulatedPeer victim)
    {
        NetworkName network = victim.Home;
        PeerId owner = victim.Id;
        long now = _scenario.World.Now.ToUnixTimeMilliseconds();
        DhtKey shared = DhtKey.Plain(network, Label), owned = DhtKey.Owned(network, owner, Label);
        DhtKey frozen = DhtKey.Owned(network, owner, Label, frozen: true);
        RawJson value = RawJson.FromString(string.Create(CultureInfo.InvariantCulture, $"{OnlyOwnersWrite.Planted} {_next}"));
        return (_next++ % 14) switch
        {
            0 => Forbidden(
                "the signature belongs to another entry", DocumentEntry.Create(shared, value, owner, now),
                Sign(DocumentEntry.Create(shared, value, owner, now - 1))),
            1 => Forbidden("the signer is not the owner", DocumentEntry.Create(owned, value, owner, now)),
            2 => Forbidden("the owner did not delete it", DocumentEntry.Create(owned, default, owner, now)),
            3 => Forbidden("it was frozen earlier by its owner", DocumentEntry.Create(frozen, value, owner, 1)),
            4 => Forbidden("the owner did not delete the frozen document", DocumentEntry.Create(frozen, default, owner, now)),
            5 => Forbidden("the owner did not sign the removal", RemovalOf(owned, now)),
            6 => Forbidden("the owner did not write this generation", DocumentEntry.Create(owned, value, owner, now, life: now + 1)),
            7 => Forbidden("it belongs to another network", DocumentEntry.Create(DhtKey.Plain(NetworkName.Parse("elsewhere"), Label), value, _key.Id, now)),
            8 => Forbidden("the owner did not sign it", DocumentEntry.Create(owned, value, owner, now), signature: null),
            9 => RawJson.FromString("garbage"),
            // Any peer may write a shared document, even with a huge life number.
            10 => DocumentEntry.Create(shared, value, owner, now, life: now).Encode(),
            11 => Old(shared)?.Encode() ?? value,
            12 => Old(owned)?.Encode() ?? value,
            _ => Old(owned) is { } old ? old.With(old.Signature, causality: null).Encode() : value,
        };
    }

    private FrameSignature Sign(DocumentEntry entry) => _key.Sign(entry).Signature!;

    private RawJson Forbidden(string reason, DocumentEntry entry)
    {
        DocumentEntry signed = _key.Sign(entry);
        return Forbidden(reason, signed, signed.Signature);
    }

    private RawJson Forbidden(string reason, DocumentEntry entry, FrameSignature? signature)
    {
        _owners.Forbid(entry, reason);
        return entry.With(signature).Encode();
    }

    private DocumentEntry RemovalOf(DhtKey owned, long now) => DocumentEntry.Create(
            DhtKey.Owned(owned.Network, owned.Owner!.Value, "removals"), RawJson.From(new JArray(1, 100)), _key.Id, now, kind: DocumentKind.Removal,
            item: (Old(owned)?.Causality?.Origins[0].Replica ?? 0).ToString("x16", CultureInfo.InvariantCulture))
        .With(signature: null, new(new(Replica: 1, _next), Clock: 0));

    // A version that has never left its writer cannot be replayed.
    private DocumentEntry? Old(DhtKey key) =>
        _ledger.VersionsOf(key.Stored).FirstOrDefault(version => _ledger.HasSpread(version) && !_owners.IsForbidden(version));
}
