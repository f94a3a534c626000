using System.Collections.Immutable;
using System.Net;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.Lan.LanWorld;

namespace PeerPigeon.Actors.Tests.Lan;

/// <summary>Which queries and responses a peer with two interfaces omits (RFC 6762 §7).</summary>
public sealed class LanSuppressionTests : ILanEndpoint
{
    private static readonly LanInterface Cable = Interface("cable", "10.0.0.1"), Wifi = Interface("wifi", "10.1.0.1");
    private static readonly IPEndPoint Neighbour = IPEndPoint.Parse("10.0.0.2:5353");

    private readonly ManualClock _clock = new();
    private readonly LanService _foreign = Service("other", seed: 1);
    private readonly List<(LanInterface Interface, LanDatagram? Datagram)> _sent = [];
    private readonly LanDiscovery _discovery;

    // The next queries are due in 33 s.
    public LanSuppressionTests()
    {
        _discovery = new(this, () => Service("chain", seed: 2), _clock, new Random(3));
        _discovery.OnInterfaces([Cable, Wifi]);
        _clock.Advance(90 * Second);
        _sent.Clear();
    }

    int ILanEndpoint.Port => 4100;

    [Fact]
    public void Instance_of_any_network_is_a_known_answer_on_its_interface_until_it_expires()
    {
        Receive(_foreign.Announcement(Cable));
        _clock.Advance(2 * Minute);

        Assert.Equal([1, 0], Sent<LanDatagram.Browse>(Cable).Select(query => query.Known.Length));
        Assert.Equal([0, 0], Sent<LanDatagram.Browse>(Wifi).Select(query => query.Known.Length));
    }

    [Theory, InlineData(true, 0), InlineData(false, 1)]
    public void Query_of_a_neighbour_replaces_this_peers_unless_it_hides_an_unknown_instance(bool isKnown, int queries)
    {
        if (isKnown)
            Receive(_foreign.Announcement(Cable));

        Receive(LanService.Query([_foreign.Instance.Name]));
        _clock.Advance(50 * Second);

        Assert.Equal((queries, 1), (Sent<LanDatagram.Browse>(Cable).Length, Sent<LanDatagram.Browse>(Wifi).Length));
    }

    [Theory, InlineData(0, 1, 0), InlineData(100, 3, 0), InlineData(100, 2, 1)]
    public void Query_is_answered_unless_the_datagram_that_lists_this_peer_arrives(int others, int arriving, int responses)
    {
        Receive(LanService.Query([.. Enumerable.Range(1, others).Select(name => (ulong)name), _discovery.Instance.Name])[..arriving]);
        _clock.Advance(Second);

        Assert.Equal(responses, Sent<LanDatagram.Response>(Cable).Length);
    }

    void ILanEndpoint.Send(LanInterface nic, ReadOnlyMemory<byte> datagram, IPEndPoint? to) =>
        _sent.Add((nic, _foreign.Read(nic, Neighbour, datagram.Span)));

    Task<LanConnection> ILanEndpoint.ConnectAsync(ImmutableArray<IPEndPoint> addresses, CancellationToken stop) => throw new NotSupportedException();

    void ILanEndpoint.Refresh()
    {
    }

    void IDisposable.Dispose()
    {
    }

    private static LanService Service(string network, int seed) =>
        new(LanKey.Of(NetworkName.Parse(network), ciphers: null, secret: null), rank: 1, port: 4100, new Random(seed));

    private void Receive(params byte[][] datagrams) => Array.ForEach(datagrams, bytes => _discovery.OnDatagram(new(Cable, Neighbour, bytes)));

    private T[] Sent<T>(LanInterface nic) => [.. _sent.Where(one => one.Interface == nic).Select(one => one.Datagram).OfType<T>()];
}
