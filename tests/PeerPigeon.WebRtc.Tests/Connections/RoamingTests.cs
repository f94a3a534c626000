using static PeerPigeon.WebRtc.Tests.RoamingWire;

namespace PeerPigeon.WebRtc.Tests;

/// <summary>A connection moves between its direct path and the packet relay without closing.</summary>
[Trait("Tier", "Commit")]
public sealed class RoamingTests
{
    public static TheoryData<ulong> Seeds => [.. Enumerable.Range(1, 20).Select(seed => (ulong)seed)];

    [Fact]
    public void The_direct_path_is_preferred_and_measured()
    {
        RoamingWire wire = Open();
        wire.Pass(60 * Second);

        Assert.True(wire.AreBoth(relayed: false));
        Assert.Equal(2 * DirectDelay, wire.A.Session.Ice.RoundTrip);
        Assert.Equal(0, wire.A.Announcements + wire.B.Announcements);
    }

    [Fact]
    public void A_connection_opens_on_the_relay_and_moves_to_a_direct_path_that_appears_later()
    {
        RoamingWire wire = Open(hasDirect: false, hasKeepAlive: false);
        wire.Pass(600 * Second);
        Assert.True(wire.AreBoth(relayed: true));
        Assert.InRange(wire.A.Announcements, 10, 14);

        wire.HasDirect = true;

        wire.Until(() => wire.AreBoth(relayed: false), 61 * Second);
    }

    [Fact]
    public void Message_switches_to_the_relay_within_three_seconds_after_the_direct_path_dies()
    {
        RoamingWire wire = Open();
        wire.Pass(10 * Second);
        (wire.HasDirect, wire.HasSignaling) = (false, false);

        wire.A.Send();

        wire.Until(() => wire.B.Received.Count == 1, 3 * Second);
        wire.Until(() => wire.AreBoth(relayed: true), 3 * Second);
    }

    [Fact]
    public void Slow_path_that_recovers_from_silence_does_not_send_its_data_again()
    {
        const int Messages = 400, Bytes = 1_000;
        RoamingWire wire = Open();
        (wire.HasRelay, wire.BitsPerSecond) = (false, 64_000);
        wire.Pass(10 * Second);
        long before = wire.IpBytes;
        int changes = wire.A.Session.Ice.PathChanges;

        for (var i = 0; i < Messages; i++)
            wire.A.Send(Bytes);
        while (wire.B.Received.Count < Messages)
        {
            Assert.Null(wire.A.Closed);
            wire.Pass(5 * Second);
            wire.A.Occupy(3 * Second);
            wire.B.Occupy(3 * Second);
        }

        Assert.NotEqual(changes, wire.A.Session.Ice.PathChanges);
        Assert.Equal(2 * DirectDelay, wire.A.Session.Ice.InUse!.LeastRoundTrip);
        Assert.InRange((wire.IpBytes - before) / (double)(Messages * Bytes), 1, 1.6);
    }

    [Fact]
    public void A_new_address_is_used_within_two_seconds_without_a_relay()
    {
        RoamingWire wire = Open();
        wire.HasRelay = false;
        wire.Pass(10 * Second);

        wire.A.Move();
        wire.B.Send();

        wire.Until(() => wire.A.Received.Count == 1, 2 * Second);
    }

    [Fact]
    public void A_lost_announcement_is_repeated()
    {
        RoamingWire wire = Open();
        (wire.HasRelay, wire.HasSignaling) = (false, false);
        wire.A.Move();
        wire.B.Move();
        wire.A.Send();
        wire.Pass(6 * Second);
        Assert.Empty(wire.B.Received);

        wire.HasSignaling = true;

        wire.Until(() => wire.B.Received.Count == 1, 3 * Second);
    }

    [Fact]
    public void A_peer_that_moves_answers_an_announcement_that_it_missed()
    {
        RoamingWire wire = Open();
        wire.HasSignaling = false;
        wire.A.Move();
        wire.Pass(100 * Second);
        Assert.True(wire.AreBoth(relayed: true));

        wire.HasSignaling = true;
        wire.B.Move();

        wire.Until(() => wire.AreBoth(relayed: false), Second);
    }

    [Fact]
    public void Hundreds_of_moves_do_not_exhaust_the_candidate_tables()
    {
        RoamingWire wire = Open();
        for (var i = 0; i < 300; i++)
        {
            wire.A.Move();
            wire.Pass(2 * Second);
        }

        Assert.True(wire.AreBoth(relayed: false));
        Assert.InRange(wire.B.Session.Ice.PairCount, 2, 3);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Without_any_path_a_connection_to_a_released_peer_ends_within_15_seconds(bool isSending)
    {
        RoamingWire wire = Open(hasKeepAlive: false);
        wire.Pass(2 * Second);
        (wire.HasDirect, wire.HasRelay) = (false, false);
        if (isSending)
            wire.A.Send();

        wire.Pass(8 * Second);
        Assert.Null(wire.A.Closed);
        Assert.True(wire.A.Session.Ice.IsRecovering);
        wire.Until(() => wire.A.Closed is not null && wire.B.Closed is not null, 7 * Second);
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public void No_message_is_lost_duplicated_or_reordered_while_paths_and_addresses_change(ulong seed)
    {
        RoamingWire wire = Open(seed: seed);
        var random = new SplitMix(seed);
        wire.Loss = 0.02;
        for (var change = 0; change < 12; change++)
        {
            wire.HasDirect = random.Next(2) == 0;
            if (random.Next(3) == 0)
                (random.Next(2) == 0 ? wire.A : wire.B).Move();
            for (int ticks = 5 + random.Next(60); ticks > 0; ticks--)
            {
                wire.A.Send(4 + random.Next(8_000));
                wire.B.Send();
                wire.Pass(Second / 10);
            }
        }

        wire.Until(() => wire.B.Received.Count >= wire.A.Sent && wire.A.Received.Count >= wire.B.Sent, 60 * Second);
        Assert.Equal(Enumerable.Range(0, wire.A.Sent), wire.B.Received);
        Assert.Equal(Enumerable.Range(0, wire.B.Sent), wire.A.Received);
    }

    [Fact]
    public void A_peer_without_the_extensions_gets_a_standard_connection()
    {
        RoamingWire wire = new(1, answererRoams: false);
        wire.Open();
        wire.A.Send();

        wire.Until(() => wire.B.Received.Count == 1 && wire.A.Session.Ice.IsNominated, Second);
        Assert.False(wire.A.Session.Ice.IsRoaming);
        Assert.Equal(1, wire.A.Session.Ice.PairCount);
    }

    [Fact]
    public void The_extensions_save_three_round_trips_until_the_first_message_can_be_sent()
    {
        Assert.Equal(3 * 2 * DirectDelay, TimeToOpen(answererRoams: false) - TimeToOpen(answererRoams: true));

        static long TimeToOpen(bool answererRoams)
        {
            RoamingWire wire = new(1, answererRoams) { HasRelay = false };
            wire.Until(() => wire.A.Session.IsReady, Second);
            wire.A.Session.Open(wire.Now, new(null!, "messages", ""));
            wire.Until(() => wire.A.Channel is not null, Second);
            return wire.Now;
        }
    }

    [Fact]
    public void The_two_sides_derive_opposite_ends_of_one_relay_channel()
    {
        var random = new SplitMix(1);
        IceCredentials a = IceCredentials.Create(random.Fill), b = IceCredentials.Create(random.Fill), c = IceCredentials.Create(random.Fill);

        Assert.Equal(UInt128.One, RelayPath.KeyOf(new(a, b)) ^ RelayPath.KeyOf(new(b, a)));
        Assert.NotEqual(RelayPath.KeyOf(new(a, b)) >> 1, RelayPath.KeyOf(new(a, c)) >> 1);
    }

    private static RoamingWire Open(bool hasDirect = true, ulong seed = 1, bool hasKeepAlive = true)
    {
        RoamingWire wire = new(seed, hasKeepAlive: hasKeepAlive) { HasDirect = hasDirect };
        wire.Open();
        return wire;
    }
}
