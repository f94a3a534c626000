using System.Collections.Immutable;
using System.Runtime.Serialization;
using Akka.Actor;
using Akka.Serialization;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Serializes the messages between the processes of a clustered hub. The manifest names the message type. Fields are only appended and manifests are
/// never reused, so that different versions interoperate during a rolling upgrade.
/// </summary>
/// <param name="system">The actor system that makes the serializer.</param>
internal sealed class HubClusterSerializer(ExtendedActorSystem system) : SerializerWithStringManifest(system)
{
    // The sending process has already validated this JSON against its own limits.
    private static readonly ProtocolLimits Checked = ProtocolLimits.Default with
    {
        MaxDepth = ProtocolLimits.DeepestNesting, MaxMessageBytes = int.MaxValue,
    };

    /// <inheritdoc />
    public override int Identifier => 7_301;

    /// <inheritdoc />
    public override string Manifest(object o) => o switch
    {
        NetworkMessages.ToNetwork => "network",
        NetworkMessages.Signal => "signal",
        NetworkMessages.Deliver => "deliver",
        NetworkMessages.Relay => "relay",
        NetworkMessages.Confirm => "confirm",
        NetworkMessages.Reached => "reached",
        NetworkMessages.Undeliverable => "astray",
        NetworkMessages.Moved => "moved",
        NetworkMessages.Acknowledged => "begun",
        NetworkMessages.Join => "join",
        NetworkMessages.Leave => "leave",
        NetworkMessages.AddPresence => "seat",
        NetworkMessages.RemovePresence => "unseat",
        NetworkMessages.Roster => "roster",
        IdMessages.Claim => "claim",
        IdMessages.Release => "release",
        IdMessages.Granted => "granted",
        IdMessages.Repeat => "repeat",
        IdMessages.Lost => "lost",
        IdMessages.Contend => "contend",
        IdMessages.Unknown => "unknown",
        IdMessages.Yielded => "yielded",
        IdMessages.Challenge => "challenge",
        IdMessages.Refused => "refused",
        IdMessages.Proved => "proved",
        IdMessages.Withdrawn => "withdrawn",
        HubSyncMessages.Unlisted => "unlisted",
        HubSyncMessages.Banned => "banned",
        HubSyncMessages.Unbanned => "pardoned",
        HubSyncMessages.GetNetworks => "get-networks",
        HubSyncMessages.Networks => "networks",
        HubSyncMessages.GetAll => "get-all",
        ProcessStatus => "presence",
        RelayMessages.Bound => "relay-bound",
        RelayMessages.Found => "relay-found",
        RelayMessages.Data => "relay-data",
        RelayMessages.Ack => "relay-ack",
        _ => throw new ArgumentException($"{o.GetType()} is not a message of a hub's cluster", nameof(o)),
    };

    /// <inheritdoc />
    public override byte[] ToBinary(object obj)
    {
        using WireWriter wire = new();
        Write(wire, obj);
        return wire.ToArray();
    }

    /// <inheritdoc />
    public override object FromBinary(byte[] bytes, string manifest)
    {
        WireReader wire = new(bytes);
        return manifest switch
        {
            "network" => new NetworkMessages.ToNetwork(wire.ReadNetwork(), ReadNested(ref wire)),
            "signal" => new NetworkMessages.Signal(wire.ReadPeer(), wire.ReadPeer(), wire.ReadBytes()),
            "deliver" => new NetworkMessages.Deliver(wire.ReadPeer(), wire.ReadBytes()),
            "relay" => new NetworkMessages.Relay(wire.ReadPeer(), wire.ReadPeer(), wire.ReadBytes(), wire.ReadNumber()),
            "confirm" => new NetworkMessages.Confirm(wire.ReadPeer(), wire.ReadPeer(), wire.ReadNumber()),
            "reached" => new NetworkMessages.Reached(wire.ReadPeer(), wire.ReadPeer(), wire.ReadNumber()),
            "astray" => new NetworkMessages.Undeliverable(wire.ReadPeer(), wire.ReadPeer(), wire.ReadBytes()),
            "moved" => new NetworkMessages.Moved(wire.ReadPeer()),
            "begun" => new NetworkMessages.Acknowledged(wire.ReadNetwork()),
            "join" => new NetworkMessages.Join(wire.ReadPeer(), ReadAnnouncement(ref wire), wire.ReadFlag()),
            "leave" => new NetworkMessages.Leave(wire.ReadPeer(), wire.ReadFlag() ? wire.ReadBytes() : (ReadOnlyMemory<byte>?)null),
            "seat" => new NetworkMessages.AddPresence(wire.ReadPeer(), wire.ReadNetwork(), wire.ReadNetwork(), wire.ReadFlag(), wire.ReadFlag())
            {
                TakesCoarseCounts = wire.HasMore && wire.ReadFlag(),
            },
            "unseat" => new NetworkMessages.RemovePresence(wire.ReadPeer()),
            "roster" => new NetworkMessages.Roster(ReadAll(ref wire, static (ref WireReader wire) => wire.ReadPeer())),
            "claim" => new IdMessages.Claim(wire.ReadPeer(), wire.ReadNumber(), wire.ReadFlag(), wire.ReadNumber(), wire.ReadFlag()),
            "release" => new IdMessages.Release(wire.ReadPeer()),
            "granted" => new IdMessages.Granted(wire.ReadPeer(), wire.ReadNumber()),
            "repeat" => new IdMessages.Repeat(wire.ReadPeer(), wire.ReadNumber(), wire.ReadNumber()),
            "lost" => new IdMessages.Lost(wire.ReadPeer()),
            "contend" => new IdMessages.Contend(wire.ReadPeer(), wire.ReadNumber(), wire.ReadFlag()),
            "unknown" => new IdMessages.Unknown(wire.ReadPeer(), wire.ReadNumber()),
            "yielded" => new IdMessages.Yielded(wire.ReadPeer(), wire.ReadNumber()),
            "challenge" => new IdMessages.Challenge(wire.ReadPeer(), wire.ReadNumber(), wire.ReadText()),
            "refused" => new IdMessages.Refused(wire.ReadPeer(), wire.ReadNumber()),
            "proved" => new IdMessages.Proved(wire.ReadPeer(), wire.ReadNumber()),
            "withdrawn" => new IdMessages.Withdrawn(wire.ReadPeer(), wire.ReadNumber()),
            "unlisted" => new HubSyncMessages.Unlisted(wire.ReadNetwork()),
            "banned" => new HubSyncMessages.Banned(
                new(ReadAddress(ref wire), ReadPeerOrNull(ref wire), DateTimeOffset.FromUnixTimeMilliseconds(wire.ReadNumber()))),
            "pardoned" => new HubSyncMessages.Unbanned(ReadAddress(ref wire), ReadPeerOrNull(ref wire)),
            "get-networks" => HubSyncMessages.GetNetworks.Instance,
            "networks" => new HubSyncMessages.Networks(ReadAll(ref wire, ReadListing), ReadAll(ref wire, static (ref WireReader wire) => wire.ReadNetwork())),
            "get-all" => HubSyncMessages.GetAll.Instance,
            "presence" => new ProcessStatus(wire.ReadFlag(), wire.ReadText(), (int)wire.ReadNumber()),
            "relay-bound" => new RelayMessages.Bound(ReadRelayEnd(ref wire)),
            "relay-found" => new RelayMessages.Found(ReadRelayEnd(ref wire)),
            "relay-data" => new RelayMessages.Data(wire.ReadNetwork(), wire.ReadBytes(), wire.ReadNumber()),
            "relay-ack" => new RelayMessages.Ack(wire.ReadNumber()),
            _ => throw new SerializationException($"'{manifest}' is not a message of a hub's cluster that this version knows"),
        };
    }

    private void Write(WireWriter wire, object message)
    {
        _ = message switch
        {
            NetworkMessages.ToNetwork m => wire.Add(m.Network).Add(Manifest(m.Message)).Add(ToBinary(m.Message)),
            NetworkMessages.Signal m => wire.Add(m.From).Add(m.Target).Add(m.Frame),
            NetworkMessages.Deliver m => wire.Add(m.Peer).Add(m.Frame),
            NetworkMessages.Relay m => wire.Add(m.From).Add(m.Target).Add(m.Frame).Add(m.Number),
            NetworkMessages.Confirm m => wire.Add(m.From).Add(m.Target).Add(m.Number),
            NetworkMessages.Reached m => wire.Add(m.From).Add(m.Target).Add(m.Number),
            NetworkMessages.Undeliverable m => wire.Add(m.From).Add(m.Target).Add(m.Frame),
            NetworkMessages.Moved m => wire.Add(m.Peer),
            NetworkMessages.Acknowledged m => wire.Add(m.Network),
            NetworkMessages.Join m => Add(wire.Add(m.Peer), m.Announcement).Add(m.IsRejoin),
            NetworkMessages.Leave m => m.Goodbye is { } goodbye ? wire.Add(m.Peer).Add(true).Add(goodbye) : wire.Add(m.Peer).Add(false),
            NetworkMessages.AddPresence m => Add(wire, m),
            NetworkMessages.RemovePresence m => wire.Add(m.Peer),
            NetworkMessages.Roster m => AddAll(wire, m.Peers, static (wire, peer) => wire.Add(peer)),
            IdMessages.Claim m => wire.Add(m.Peer).Add(m.Number).Add(m.IsSettled).Add(m.SentAt).Add(m.IsRepeated),
            IdMessages.Release m => wire.Add(m.Peer),
            IdMessages.Granted m => wire.Add(m.Peer).Add(m.Number),
            IdMessages.Repeat m => wire.Add(m.Peer).Add(m.Number).Add(m.SentAt),
            IdMessages.Lost m => wire.Add(m.Peer),
            IdMessages.Contend m => wire.Add(m.Peer).Add(m.Number).Add(m.IsAsked),
            IdMessages.Unknown m => wire.Add(m.Peer).Add(m.Number),
            IdMessages.Yielded m => wire.Add(m.Peer).Add(m.Number),
            IdMessages.Challenge m => wire.Add(m.Peer).Add(m.Number).Add(m.Nonce),
            IdMessages.Refused m => wire.Add(m.Peer).Add(m.Number),
            IdMessages.Proved m => wire.Add(m.Peer).Add(m.Number),
            IdMessages.Withdrawn m => wire.Add(m.Peer).Add(m.Number),
            HubSyncMessages.Unlisted m => wire.Add(m.Network),
            HubSyncMessages.Banned m => Add(Add(wire, m.Ban.Address), m.Ban.PeerId).Add(m.Ban.Until.ToUnixTimeMilliseconds()),
            HubSyncMessages.Unbanned m => Add(Add(wire, m.Address), m.Peer),
            HubSyncMessages.Networks m => AddAll(
                AddAll(wire, m.Listed, static (wire, network) => wire.Add(network.Name).Add(network.Peers).Add(network.Active).Add(network.Fallback)),
                m.Unlisted,
                static (wire, name) => wire.Add(name)),
            HubSyncMessages.GetNetworks or HubSyncMessages.GetAll => wire,
            ProcessStatus m => wire.Add(m.IsInHub).Add(m.First).Add(m.Members),
            RelayMessages.Bound m => Add(wire, m.End),
            RelayMessages.Found m => Add(wire, m.End),
            RelayMessages.Data m => wire.Add(m.Network).Add(m.Frame).Add(m.Position),
            RelayMessages.Ack m => wire.Add(m.Position),
            _ => throw new ArgumentException($"{message.GetType()} is not a message of a hub's cluster", nameof(message)),
        };
    }

    private IClusterMessage ReadNested(ref WireReader wire)
    {
        string manifest = wire.ReadText();
        return (IClusterMessage)FromBinary(wire.ReadBytes().ToArray(), manifest);
    }

    private static WireWriter Add(WireWriter wire, NetworkMessages.AddPresence presence)
    {
        wire.Add(presence.Peer).Add(presence.Active).Add(presence.Home).Add(presence.WantsCounts).Add(presence.IsRejoin);
        return presence.TakesCoarseCounts ? wire.Add(true) : wire;
    }

    // Length-prefixed, so that fields can be appended although other data follows.
    private static WireWriter Add(WireWriter wire, Announcement announcement)
    {
        using WireWriter part = new();
        part.Add(announcement.Network).Add(announcement.Home is not null).Add(announcement.Home ?? announcement.Network)
            .Add(announcement.Unlisted).Add(announcement.IsHub).Add(announcement.IsNative).Add(announcement.WantsCounts)
            .Add(announcement.Public.Utf8);
        if (announcement.Role != MemberRole.Member)
            part.Add((long)announcement.Role);
        return wire.Add(part.ToArray());
    }

    private static Announcement ReadAnnouncement(ref WireReader outer)
    {
        WireReader wire = new(outer.ReadBytes().Span);
        NetworkName network = wire.ReadNetwork();
        bool hasHome = wire.ReadFlag();
        NetworkName home = wire.ReadNetwork();
        return new(network, hasHome ? home : null, wire.ReadFlag(), wire.ReadFlag(), wire.ReadFlag(), wire.ReadFlag(), ReadJson(ref wire))
        {
            Role = wire.HasMore ? (MemberRole)wire.ReadNumber() : MemberRole.Member,
        };
    }

    private delegate T Read<T>(ref WireReader wire);

    private static WireWriter Add(WireWriter wire, string? address) => wire.Add(address ?? "");

    private static string? ReadAddress(ref WireReader wire) => wire.ReadText() is { Length: > 0 } address ? address : null;

    private static WireWriter Add(WireWriter wire, PeerId? peer) => peer is { } id ? wire.Add(true).Add(id) : wire.Add(false);

    private static PeerId? ReadPeerOrNull(ref WireReader wire) => wire.ReadFlag() ? wire.ReadPeer() : null;

    private static WireWriter Add(WireWriter wire, RelayEnd end) => wire.Add(end.Network).Add((long)(ulong)(end.Key >> 64)).Add((long)(ulong)end.Key);

    private static RelayEnd ReadRelayEnd(ref WireReader wire) => new(wire.ReadNetwork(), new((ulong)wire.ReadNumber(), (ulong)wire.ReadNumber()));

    private static NetworkListing ReadListing(ref WireReader wire) =>
        new(wire.ReadNetwork(), (int)wire.ReadNumber(), (int)wire.ReadNumber(), (int)wire.ReadNumber());

    private static WireWriter AddAll<T>(WireWriter wire, ImmutableArray<T> all, Action<WireWriter, T> add)
    {
        wire.Add(all.Length);
        foreach (T one in all)
            add(wire, one);
        return wire;
    }

    private static ImmutableArray<T> ReadAll<T>(ref WireReader wire, Read<T> read)
    {
        ImmutableArray<T>.Builder all = ImmutableArray.CreateBuilder<T>();
        for (long left = wire.ReadNumber(); left > 0; left--)
            all.Add(read(ref wire));
        return all.DrainToImmutable();
    }

    private static RawJson ReadJson(ref WireReader wire) => RawJson.TryParse(wire.ReadBytes(), Checked, out RawJson json, out Rejection rejection)
        ? json
        : throw new SerializationException($"a peer's announce data is invalid: {rejection}");
}
