using System.Text;
using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>Processes of different hub versions can exchange messages.</summary>
public sealed class SerializerTests : IDisposable
{
    private static readonly PeerId A = PeerId.Parse(new string('a', 40)), B = PeerId.Parse("B" + new string('b', 39));
    private static readonly NetworkName Gaming = NetworkName.Parse("gaming"), Work = NetworkName.Parse("wörk");
    private static readonly ReadOnlyMemory<byte> Frame = "{}"u8.ToArray();

    private static readonly Announcement Announced = new(
        Gaming, Work, Unlisted: true, IsHub: false, IsNative: true, WantsCounts: true, new AnnounceData(A).ToJson());

    // Each message type and its wire bytes. Never change an entry: a later version appends fields.
    private static readonly (object Message, string Manifest, string Bytes)[] Known =
    [
        (new NetworkMessages.ToNetwork(Gaming, new NetworkMessages.RemovePresence(A)), "network", "0667616d696e6706756e736561742861616161616161616161616161616161616161616161616161616161616161616161616161616161"),
        (new NetworkMessages.Signal(A, B, Frame), "signal", "6161616161616161616161616161616161616161616161616161616161616161616161616161616142626262626262626262626262626262626262626262626262626262626262626262626262626262027b7d"),
        (new NetworkMessages.Deliver(A, Frame), "deliver", "61616161616161616161616161616161616161616161616161616161616161616161616161616161027b7d"),
        (new NetworkMessages.Relay(A, B, Frame, Number: 7), "relay", "6161616161616161616161616161616161616161616161616161616161616161616161616161616142626262626262626262626262626262626262626262626262626262626262626262626262626262027b7d07"),
        (new NetworkMessages.Confirm(A, B, Number: 7), "confirm", "616161616161616161616161616161616161616161616161616161616161616161616161616161614262626262626262626262626262626262626262626262626262626262626262626262626262626207"),
        (new NetworkMessages.Reached(A, B, Number: 7), "reached", "616161616161616161616161616161616161616161616161616161616161616161616161616161614262626262626262626262626262626262626262626262626262626262626262626262626262626207"),
        (new NetworkMessages.Undeliverable(A, B, Frame), "astray", "6161616161616161616161616161616161616161616161616161616161616161616161616161616142626262626262626262626262626262626262626262626262626262626262626262626262626262027b7d"),
        (new NetworkMessages.Moved(A), "moved", "61616161616161616161616161616161616161616161616161616161616161616161616161616161"),
        (new NetworkMessages.Acknowledged(Work), "begun", "0577c3b6726b"),
        (new NetworkMessages.Join(A, Announced, IsRejoin: true), "join", "61616161616161616161616161616161616161616161616161616161616161616161616161616161480667616d696e67010577c3b6726b01000101357b22706565724964223a2261616161616161616161616161616161616161616161616161616161616161616161616161616161227d01"),
        (new NetworkMessages.Join(A, Announced with { Home = null }, IsRejoin: false), "join", "61616161616161616161616161616161616161616161616161616161616161616161616161616161490667616d696e67000667616d696e6701000101357b22706565724964223a2261616161616161616161616161616161616161616161616161616161616161616161616161616161227d00"),
        (new NetworkMessages.Leave(A, Frame), "leave", "6161616161616161616161616161616161616161616161616161616161616161616161616161616101027b7d"),
        (new NetworkMessages.Leave(A, Goodbye: null), "leave", "6161616161616161616161616161616161616161616161616161616161616161616161616161616100"),
        (new NetworkMessages.AddPresence(A, Gaming, Work, WantsCounts: true, IsRejoin: false), "seat", "616161616161616161616161616161616161616161616161616161616161616161616161616161610667616d696e670577c3b6726b0100"),
        (new NetworkMessages.RemovePresence(A), "unseat", "61616161616161616161616161616161616161616161616161616161616161616161616161616161"),
        (new NetworkMessages.Roster([A]), "roster", "0161616161616161616161616161616161616161616161616161616161616161616161616161616161"),
        (new IdMessages.Claim(A, 300, IsSettled: true, SentAt: 1_797_000_000_000, IsRepeated: false), "claim", "61616161616161616161616161616161616161616161616161616161616161616161616161616161ac020180e4afaca63400"),
        (new IdMessages.Release(A), "release", "61616161616161616161616161616161616161616161616161616161616161616161616161616161"),
        (new IdMessages.Granted(A, 1), "granted", "6161616161616161616161616161616161616161616161616161616161616161616161616161616101"),
        (new IdMessages.Repeat(A, 1, SentAt: 2), "repeat", "616161616161616161616161616161616161616161616161616161616161616161616161616161610102"),
        (new IdMessages.Lost(A), "lost", "61616161616161616161616161616161616161616161616161616161616161616161616161616161"),
        (new IdMessages.Contend(A, 1, IsAsked: true), "contend", "616161616161616161616161616161616161616161616161616161616161616161616161616161610101"),
        (new IdMessages.Unknown(A, 1), "unknown", "6161616161616161616161616161616161616161616161616161616161616161616161616161616101"),
        (new IdMessages.Yielded(A, 1), "yielded", "6161616161616161616161616161616161616161616161616161616161616161616161616161616101"),
        (new IdMessages.Challenge(A, 1, "nonce"), "challenge", "6161616161616161616161616161616161616161616161616161616161616161616161616161616101056e6f6e6365"),
        (new IdMessages.Refused(A, 1), "refused", "6161616161616161616161616161616161616161616161616161616161616161616161616161616101"),
        (new IdMessages.Proved(A, 1), "proved", "6161616161616161616161616161616161616161616161616161616161616161616161616161616101"),
        (new IdMessages.Withdrawn(A, 1), "withdrawn", "6161616161616161616161616161616161616161616161616161616161616161616161616161616101"),
        (new HubSyncMessages.Unlisted(Gaming), "unlisted", "0667616d696e67"),
        (new HubSyncMessages.Banned(new("192.0.2.7", null, DateTimeOffset.UnixEpoch)), "banned", "093139322e302e322e370000"),
        (new HubSyncMessages.Unbanned(Address: null, A), "pardoned", "000161616161616161616161616161616161616161616161616161616161616161616161616161616161"),
        (HubSyncMessages.GetNetworks.Instance, "get-networks", ""),
        (new HubSyncMessages.Networks([new(Gaming, 1, 2, 3)], [Work]), "networks", "010667616d696e67010203010577c3b6726b"),
        (HubSyncMessages.GetAll.Instance, "get-all", ""),
        (new ProcessStatus(IsInHub: true, "a", Members: 3), "presence", "01016103"),
        (new RelayMessages.Bound(new(Gaming, new(1, 2))), "relay-bound", "0667616d696e670102"),
        (new RelayMessages.Found(new(Gaming, new(ulong.MaxValue, 3))), "relay-found", "0667616d696e67ffffffffffffffffff0103"),
        (new RelayMessages.Data(Gaming, Frame, Position: 7), "relay-data", "0667616d696e67027b7d07"),
        (new RelayMessages.Ack(7), "relay-ack", "07"),
    ];

    private readonly ActorSystem _system = ActorSystem.Create("serializer");

    private HubClusterSerializer Serializer => new((ExtendedActorSystem)_system);

    public void Dispose() => _system.Dispose();

    [Fact]
    public void Every_message_type_is_registered_in_the_serializer() => Assert.Equal(
        typeof(HubClusterSerializer).Assembly.GetTypes().Concat(typeof(IClusterMessage).Assembly.GetTypes())
            .Where(type => type.IsClass && type.IsAssignableTo(typeof(IClusterMessage))).Select(type => type.FullName).Order(StringComparer.Ordinal),
        Known.Select(known => known.Message.GetType().FullName).Distinct().Order(StringComparer.Ordinal));

    [Fact]
    public void Messages_keep_their_wire_format() => Assert.All(Known, known =>
    {
        Assert.Equal(known.Manifest, Serializer.Manifest(known.Message));
        Assert.Equal(known.Bytes, Convert.ToHexStringLower(Serializer.ToBinary(known.Message)));
    });

    [Fact]
    public void Messages_round_trip_even_with_fields_of_a_later_version() => Assert.All(Known, known =>
    {
        byte[] later = [.. Convert.FromHexString(known.Bytes), 0, 2, 3];      // 0: an optional last field has its default
        object read = Serializer.FromBinary(later, known.Manifest);
        Assert.IsType(known.Message.GetType(), read);
        Assert.Equal(known.Bytes, Convert.ToHexStringLower(Serializer.ToBinary(read)));
    });

    [Fact]
    public void Node_type_and_coarse_counts_reach_the_other_process()
    {
        NetworkMessages.Join join = new(A, Announced with { Role = MemberRole.Leaf }, IsRejoin: false);
        NetworkMessages.AddPresence presence = new(A, Gaming, Work, WantsCounts: true, IsRejoin: false) { TakesCoarseCounts = true };

        Assert.Equal(MemberRole.Leaf, ((NetworkMessages.Join)Serializer.FromBinary(Serializer.ToBinary(join), "join")).Announcement.Role);
        Assert.Equal(presence, Serializer.FromBinary(Serializer.ToBinary(presence), "seat"));
    }

    [Fact]
    public void Truncated_or_unknown_message_is_refused_with_an_explanation()
    {
        Assert.Contains("are left", Refuse([1, 2], "moved").Message, StringComparison.Ordinal);
        Assert.Contains("'later'", Refuse([], "later").Message, StringComparison.Ordinal);
        Assert.Contains("hexadecimal", Refuse(Encoding.ASCII.GetBytes(new string('x', 40)), "moved").Message, StringComparison.Ordinal);
    }

    private System.Runtime.Serialization.SerializationException Refuse(byte[] bytes, string manifest) =>
        Assert.Throws<System.Runtime.Serialization.SerializationException>(() => Serializer.FromBinary(bytes, manifest));
}
