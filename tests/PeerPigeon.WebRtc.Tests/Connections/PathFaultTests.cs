using static PeerPigeon.WebRtc.Tests.RoamingWire;

namespace PeerPigeon.WebRtc.Tests;

/// <summary>Paths that answer connectivity checks but do not carry data.</summary>
[Trait("Tier", "Commit")]
public sealed class PathFaultTests
{
    private const int Mtu = 1_150;

    public enum Fault
    {
        SmallMtu,
        DtlsFilter,
    }

    public enum Direction
    {
        Both,
        FromOfferer,
        FromAnswerer,
    }

    public enum Released
    {
        Neither,
        Offerer,
        Answerer,
    }

    public static TheoryData<Fault, Direction, Released> Faults
    {
        get
        {
            TheoryData<Fault, Direction, Released> all = [];
            foreach (Fault fault in Enum.GetValues<Fault>())
            {
                foreach (Direction direction in Enum.GetValues<Direction>())
                    Array.ForEach(Enum.GetValues<Released>(), released => all.Add(fault, direction, released));
            }

            return all;
        }
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void A_path_that_is_faulty_from_the_start_is_left_within_five_seconds(Fault fault, Direction direction, Released released)
    {
        RoamingWire wire = Create(released);
        Break(wire, fault, direction);

        wire.Open();
        Exchange(wire, 5 * Second);

        Assert.InRange(wire.Now, 0, 5 * Second);
        wire.Until(() => wire.AreBoth(relayed: true), (5 * Second) - wire.Now);
        wire.Pass(2 * Second);
        Assert.NotNull(Current(wire, released).Session.PathFault);
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public void A_fault_that_begins_later_delays_messages_by_less_than_five_seconds(Fault fault, Direction direction, Released released)
    {
        RoamingWire wire = Open(released);
        Break(wire, fault, direction);

        Exchange(wire, 5 * Second);
        wire.Pass(2 * Second);

        Assert.True(wire.AreBoth(relayed: true));
        PathFaultKind expected = fault == Fault.SmallMtu ? PathFaultKind.DropsLargePackets : PathFaultKind.DropsDtls;
        Assert.Equal(expected, Current(wire, released).Session.PathFault?.Kind);
        if (released == Released.Neither)
            Assert.Equal(expected, wire.B.Session.PathFault?.Kind);
    }

    [Theory]
    [InlineData(Fault.SmallMtu, 5)]
    [InlineData(Fault.DtlsFilter, 7)]
    public void Idle_current_peer_moves_a_released_peer_whose_data_stalls_to_another_path(Fault fault, int seconds)
    {
        RoamingWire wire = Open(Released.Answerer);
        Break(wire, fault, Direction.FromAnswerer);

        wire.B.Send(5_000);

        wire.Until(() => wire.A.Received.Count == 1, seconds * Second);
    }

    [Theory]
    [InlineData(Fault.SmallMtu, Direction.FromOfferer)]
    [InlineData(Fault.SmallMtu, Direction.FromAnswerer)]
    [InlineData(Fault.DtlsFilter, Direction.Both)]
    public void A_busy_connection_returns_only_after_the_path_is_repaired(Fault fault, Direction direction)
    {
        RoamingWire wire = Open();
        Break(wire, fault, direction);
        Exchange(wire, 5 * Second);
        wire.Pass(2 * Second);
        int changes = wire.A.Session.Ice.PathChanges + wire.B.Session.Ice.PathChanges;

        KeepBusy(wire, seconds: 200);
        Assert.Equal(changes, wire.A.Session.Ice.PathChanges + wire.B.Session.Ice.PathChanges);

        wire.Drops = (_, _, _) => false;
        KeepBusy(wire, seconds: 65);
        Assert.True(wire.AreBoth(relayed: false));
        Assert.Null(wire.A.Session.PathFault ?? wire.B.Session.PathFault);
    }

    [Fact]
    public void Fault_that_a_released_peer_hides_from_probes_is_retried_with_backoff()
    {
        RoamingWire wire = Open(Released.Answerer);
        Break(wire, Fault.SmallMtu, Direction.FromAnswerer);

        wire.Pass(10 * Second);
        wire.B.Send(5_000);
        wire.Pass(3_600 * Second);

        Assert.Single(wire.A.Received);
        Assert.InRange(wire.A.Session.Ice.PathChanges, 2, 16);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_idle_connection_rarely_probes_a_faulty_path(bool hasRelay)
    {
        RoamingWire wire = new(1) { HasRelay = hasRelay };
        var probes = 0;
        wire.Drops = (_, _, datagram) => datagram.Length > Mtu && ++probes > 0;
        wire.Open();
        wire.Pass(2 * 3_600 * Second);

        probes = 0;
        wire.Pass(4 * 3_600 * Second);

        Assert.InRange(probes, 1, 24);
        Assert.True(wire.AreBoth(relayed: hasRelay));
    }

    [Theory]
    [InlineData(true, 1_150, 1_100)]
    [InlineData(true, 600, 508)]
    [InlineData(false, 1_050, 1_020)]
    public void Without_another_path_smaller_packets_are_used(bool answererRoams, int mtu, int packetBytes)
    {
        RoamingWire wire = new(1, answererRoams) { HasRelay = false, Drops = (_, _, datagram) => datagram.Length > mtu };
        wire.Open();

        wire.A.Send(20_000);
        wire.Until(() => wire.B.Received.Count == 1, Second / 2);
        wire.Pass(5 * Second);
        wire.A.Send(20_000);
        wire.Until(() => wire.B.Received.Count == 2, Second / 2);

        Assert.Equal(new(PathFaultKind.DropsLargePackets, packetBytes), wire.A.Session.PathFault);
    }

    [Fact]
    public void A_small_MTU_is_the_last_resort_when_the_relay_fails()
    {
        RoamingWire wire = Create(Released.Neither);
        Break(wire, Fault.SmallMtu, Direction.Both);
        wire.Open();
        wire.Pass(30 * Second);

        (wire.HasRelay, wire.HasSignaling) = (false, false);

        Exchange(wire, 6 * Second);
        Assert.True(wire.AreBoth(relayed: false));
    }

    [Theory]
    [InlineData(Fault.SmallMtu, "small MTU")]
    [InlineData(Fault.DtlsFilter, "drops DTLS")]
    public void A_connection_whose_only_path_stops_carrying_its_data_closes_with_the_cause(Fault fault, string cause)
    {
        RoamingWire wire = Open();
        wire.HasRelay = false;
        Break(wire, fault, Direction.Both);

        wire.A.Send(5_000);

        wire.Until(() => wire.A.Closed is not null, 20 * Second);
        Assert.Contains(cause, wire.A.Closed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    public void Another_pair_is_used_unless_it_shares_the_fault(bool answererRoams, bool sharesFault)
    {
        RoamingWire wire = new(1, answererRoams);
        wire.A.AddSecondPath();
        wire.B.AddSecondPath();
        wire.Open();
        wire.Pass(10 * Second);
        wire.Drops = (_, to, datagram) => datagram.Length > Mtu && (sharesFault || to.Port != SecondPort);

        wire.A.Send(5_000);
        wire.Until(() => wire.B.Received.Count == 1, 5 * Second);
        wire.Pass(10 * Second);
        Exchange(wire, Second);

        Assert.True(wire.AreBoth(relayed: sharesFault));
    }

    [Theory]
    [InlineData(0.1, 0)]
    [InlineData(0.2, 0)]
    [InlineData(0, 32_000)]
    public void Neither_loss_nor_a_slow_line_is_a_fault(double loss, int bitsPerSecond)
    {
        for (ulong seed = 1; seed <= 5; seed++)
        {
            RoamingWire wire = new(seed) { Loss = loss, BitsPerSecond = bitsPerSecond };
            wire.Open();
            for (var second = 0; second < 60; second++)
            {
                wire.A.Send(second % 10 == 0 ? 20_000 : 100);
                wire.Pass(Second);
                Assert.True(wire.A.Session.PathFault is null or { Kind: PathFaultKind.HandshakeStalled });
            }

            Assert.Null(wire.A.Session.PathFault ?? wire.B.Session.PathFault);
            Assert.Null(wire.A.Closed);
        }
    }

    [Fact]
    public void Neither_a_full_receive_window_nor_an_outage_is_a_fault()
    {
        RoamingWire wire = Open();
        (wire.HasRelay, wire.B.Reads) = (false, false);
        for (var i = 0; i < 20; i++)
            wire.A.Send(250_000);

        for (var second = 0; second < 60; second++)
        {
            wire.HasDirect = second % 20 < 15;
            wire.Pass(Second);
            Assert.Null(wire.A.Session.PathFault);
        }

        Assert.InRange(wire.B.Received.Count, 10, 19);
        Assert.Null(wire.A.Closed);
    }

    [Fact]
    public void A_handshake_that_was_only_slow_returns_to_the_direct_path_without_a_report()
    {
        RoamingWire wire = Create(Released.Neither);
        wire.Drops = (_, _, datagram) => datagram[0] == DtlsRecords.Handshake;
        wire.Open();

        wire.Until(() => wire.AreBoth(relayed: false) || (wire.A.Session.PathFault ?? wire.B.Session.PathFault) is not null, Second);

        Assert.Null(wire.A.Session.PathFault ?? wire.B.Session.PathFault);
    }

    [Fact]
    public void A_released_peer_whose_handshake_messages_arrived_is_probed_at_once()
    {
        RoamingWire wire = Create(Released.Offerer);
        wire.Drops = (from, _, datagram) => from == wire.A && datagram[0] == DtlsRecords.Handshake && wire.Now < Second;
        wire.Until(() => wire.B.Session.Ice.Fault is not null, Second);
        wire.Open();

        wire.Until(() => wire.AreBoth(relayed: false) && wire.B.Session.Ice.Fault is null, 2 * Second);
    }

    private static RoamingWire Create(Released released) =>
        new(1, hasKeepAlive: released != Released.Answerer, isReleasedOfferer: released == Released.Offerer);

    private static RoamingWire Open(Released released = Released.Neither)
    {
        RoamingWire wire = Create(released);
        wire.Open();
        wire.Pass(10 * Second);
        return wire;
    }

    private static End Current(RoamingWire wire, Released released) => released == Released.Offerer ? wire.B : wire.A;

    private static void Break(RoamingWire wire, Fault fault, Direction direction) => wire.Drops = (from, _, datagram) =>
        direction != (from == wire.A ? Direction.FromAnswerer : Direction.FromOfferer)
        && (fault == Fault.SmallMtu ? datagram.Length > Mtu : datagram[0] >= DtlsRecords.ChangeCipherSpec);

    /// <summary>Sends a large and a small message each way, and requires that all messages so far have arrived once and in order.</summary>
    private static void Exchange(RoamingWire wire, long withinMicros)
    {
        foreach (End end in new[] { wire.A, wire.B })
        {
            end.Send(5_000);
            end.Send();
        }

        wire.Until(() => wire.B.Received.Count >= wire.A.Sent && wire.A.Received.Count >= wire.B.Sent, withinMicros);
        Assert.Equal(Enumerable.Range(0, wire.A.Sent), wire.B.Received);
        Assert.Equal(Enumerable.Range(0, wire.B.Sent), wire.A.Received);
    }

    private static void KeepBusy(RoamingWire wire, int seconds)
    {
        for (long end = wire.Now + (seconds * Second); wire.Now < end; wire.Pass(Second))
            Exchange(wire, Second);
    }
}
