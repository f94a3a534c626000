using System.Buffers.Binary;

namespace PeerPigeon.WebRtc.Tests;

/// <summary>ICE, SCTP and DCEP together, in virtual time and without DTLS: the same seed gives the same bytes.</summary>
[Trait("Tier", "Commit")]
public sealed class PeerSessionTests
{
    private const long Second = 1_000_000;

    [Theory]
    [InlineData(1UL, 0)]
    [InlineData(2UL, 0.05)]
    [InlineData(3UL, 0.2)]
    public void Messages_arrive_complete_and_in_order_over_a_lossy_network(ulong seed, double loss)
    {
        var wire = new VirtualWire(seed, new(loss, Duplicate: 0.05, Reorder: 0.2));
        (VirtualWire.End a, VirtualWire.End b) = Open(wire);
        var chance = new SplitMix(seed);
        var sent = new List<byte[]>();
        for (var i = 0; i < 60; i++)
        {
            byte[] message = new byte[chance.Next(40_000)];
            chance.Fill(message);
            sent.Add(message);
            a.Session.Send(wire.Now, a.Opened[0], message, isBinary: true);
        }

        wire.Until(() => b.Messages.Count == sent.Count, 120 * Second);

        Assert.Equal(sent, b.Messages);
    }

    [Fact]
    public void The_SCTP_port_of_a_description_is_used()
    {
        var wire = new VirtualWire(9, new(), offer => offer.Replace("a=sctp-port:5000", "a=sctp-port:6001", StringComparison.Ordinal));
        var ports = new HashSet<int>();
        wire.Watch = datagram =>
        {
            const byte packet = 23;
            if (datagram[0] == packet)
                ports.Add(BinaryPrimitives.ReadUInt16BigEndian(datagram.AsSpan(3)));
        };

        Open(wire);

        Assert.Equal(6_001, Assert.Single(ports));
    }

    [Fact]
    public void Larger_message_limit_from_a_later_description_applies_to_later_channels()
    {
        var offered = "";
        var wire = new VirtualWire(1, new(), offer =>
        {
            offered = offer;
            return offer.Replace("a=max-message-size:262144", "a=max-message-size:1000", StringComparison.Ordinal);
        });
        (VirtualWire.End a, VirtualWire.End b) = Open(wire);
        Assert.True(b.Negotiation.TryAnswer(offered, out _, out RemoteParameters? remote, out string? fault), fault);
        b.Session.SetRemoteDescription(wire.Now, remote);
        var later = new DataChannel(null!, "later", "");
        b.Session.Open(wire.Now, later);
        wire.Until(() => later.IsOpen, Second);
        Assert.Equal(262_144, later.MaxMessageBytes);

        b.Session.Send(wire.Now, later, new byte[5_000], isBinary: true);

        wire.Until(() => a.Messages.Count == 1, Second);
    }

    [Fact]
    public void The_same_seed_gives_the_same_datagrams_at_the_same_times()
    {
        Assert.Equal(Story(7), Story(7));
        Assert.NotEqual(Story(7), Story(8));

        static string Story(ulong seed)
        {
            var wire = new VirtualWire(seed, new(0.1, 0.05, 0.1));
            (VirtualWire.End a, VirtualWire.End b) = Open(wire);
            a.Session.Send(wire.Now, a.Opened[0], new byte[100_000], isBinary: true);
            wire.Until(() => b.Messages.Count == 1, 60 * Second);
            wire.Pass(20 * Second);
            return wire.Trace;
        }
    }

    [Fact]
    public void A_peer_that_dies_silently_is_noticed_within_15_seconds_without_traffic()
    {
        var wire = new VirtualWire(1, new());
        (VirtualWire.End a, _) = Open(wire);
        wire.Pass(30 * Second);

        wire.IsCut = true;

        wire.Until(() => a.Closed is not null, 15 * Second);
        Assert.False(a.Opened[0].IsOpen, "what is sent on the channel of a dead connection would vanish");
        Assert.True(a.ChannelClosedFirst);
    }

    [Fact]
    public void A_peer_that_dies_silently_is_noticed_within_5_seconds_under_traffic()
    {
        var wire = new VirtualWire(1, new());
        (VirtualWire.End a, VirtualWire.End b) = Open(wire);
        a.Session.Send(wire.Now, a.Opened[0], new byte[1000], isBinary: true);
        wire.Until(() => b.Messages.Count == 1, 5 * Second);

        wire.IsCut = true;
        a.Session.Send(wire.Now, a.Opened[0], new byte[1000], isBinary: true);

        wire.Until(() => a.Closed is not null, 5 * Second);
    }

    [Fact]
    public void Graceful_close_reaches_the_remote_side_after_one_one_way_delay()
    {
        var wire = new VirtualWire(1, new());
        (VirtualWire.End a, VirtualWire.End b) = Open(wire);

        a.Session.Close(wire.Now);

        wire.Until(() => a.Closed is not null && b.Closed is not null, 50_000);
    }

    [Fact]
    public void Connection_times_out_with_a_reason_when_there_is_no_response()
    {
        var wire = new VirtualWire(1, new()) { IsCut = true };

        wire.Until(() => wire.Ends[0].Closed is not null, 31 * Second);

        Assert.NotEmpty(wire.Ends[0].Closed!);
    }

    private static (VirtualWire.End A, VirtualWire.End B) Open(VirtualWire wire)
    {
        (VirtualWire.End a, VirtualWire.End b) = (wire.Ends[0], wire.Ends[1]);
        wire.Until(() => a.IsReady, 30 * Second);
        a.Session.Open(wire.Now, new(null!, "messages", ""));
        wire.Until(() => a.Opened.Count == 1 && b.Opened.Count == 1, 30 * Second);
        return (a, b);
    }
}
