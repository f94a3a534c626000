using static PeerPigeon.WebRtc.Tests.RoamingWire;

namespace PeerPigeon.WebRtc.Tests;

/// <summary>An idle connection between two current peers has one small exchange every 25 seconds, and nothing else.</summary>
public sealed class KeepAliveTests
{
    private const long Hour = 3600 * Second;
    private const long ExchangeBytes = 2 * (28 + 44);

    public static TheoryData<int> Silences => [.. Enumerable.Range(0, 14).Select(step => 600 + (4 * step))];

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Idle_connection_sends_only_keepalives_and_outlives_its_nat_bindings(bool hasDirect)
    {
        RoamingWire wire = Idle(12 * 3600, hasDirect);
        (long before, int changes) = (wire.IpBytes, wire.A.Session.Ice.PathChanges);

        wire.Pass(4 * Hour);

        // A relayed connection also searches for a direct path, once from each side.
        long exchanges = 4 * 3600 / 25;
        Assert.InRange(wire.IpBytes - before, (exchanges - 2) * ExchangeBytes, ((exchanges + 2) * ExchangeBytes) + (hasDirect ? 0 : 8_000));
        Assert.True(wire.AreBoth(relayed: !hasDirect));
        Assert.Equal(changes, wire.A.Session.Ice.PathChanges);
    }

    [Fact]
    public void Idle_connection_survives_packet_loss_on_its_direct_path()
    {
        RoamingWire wire = Idle(60);
        (wire.Loss, wire.HasRelay) = (0.1, false);

        wire.Pass(6 * Hour);

        Assert.Equal((null, null), (wire.A.Closed, wire.B.Closed));
    }

    [Fact]
    public void Released_peer_is_checked_every_five_seconds()
    {
        RoamingWire wire = new(1, hasKeepAlive: false);
        wire.Open();
        long before = wire.IpBytes;

        wire.Pass(100 * Second);

        Assert.True(wire.IpBytes - before > 2 * 17 * ExchangeBytes);
    }

    [Theory]
    [MemberData(nameof(Silences))]
    public void Both_sides_notice_a_dead_idle_path_within_36_seconds(int silence)
    {
        RoamingWire wire = Idle(silence);
        (wire.HasDirect, wire.HasRelay, wire.HasSignaling) = (false, false, false);

        wire.Until(() => wire.A.Closed is not null && wire.B.Closed is not null, 36 * Second);
    }

    [Theory]
    [MemberData(nameof(Silences))]
    public void First_message_after_a_silence_reveals_a_dead_peer_within_14_seconds_but_outlasts_a_short_outage(int silence)
    {
        RoamingWire wire = Idle(silence);
        (wire.HasDirect, wire.HasRelay, wire.HasSignaling) = (false, false, false);
        wire.A.Send();

        wire.Pass(8 * Second);

        Assert.Null(wire.A.Closed);
        wire.Until(() => wire.A.Closed is not null, 6 * Second);
    }

    [Theory]
    [MemberData(nameof(Silences))]
    public void First_message_after_a_silence_switches_to_the_relay_within_three_seconds(int silence)
    {
        RoamingWire wire = Idle(silence);
        (wire.HasDirect, wire.HasSignaling) = (false, false);

        wire.A.Send();

        wire.Until(() => wire.B.Received.Count == 1, 3 * Second);
    }

    [Theory]
    [MemberData(nameof(Silences))]
    public void Idle_connection_follows_a_change_of_address_within_two_seconds(int silence)
    {
        RoamingWire wire = Idle(silence);
        wire.HasRelay = false;

        wire.A.Move();

        wire.Until(() => wire.B.Session.Ice.Selected?.Remote == wire.A.Address, 2 * Second);
    }

    [Fact]
    public void Relayed_connection_searches_for_a_direct_path_as_soon_as_it_is_busy()
    {
        RoamingWire wire = Idle(20 * 3600, hasDirect: false);
        wire.HasDirect = true;

        for (var i = 0; i < 40; i++)
        {
            wire.A.Send();
            wire.Pass(Second / 10);
        }

        wire.Until(() => wire.AreBoth(relayed: false), 61 * Second);
    }

    [Fact]
    public void Another_port_at_the_stun_server_does_not_disturb_a_working_path()
    {
        RoamingWire wire = Idle(60);

        wire.A.Session.Ice.ReplaceLocals(wire.Now, [wire.A.Candidate], onlyPortsChanged: true);
        wire.Pass(10 * Second);

        Assert.Equal(0, wire.A.Announcements);
    }

    [Fact]
    public void Keepalive_request_with_another_key_is_not_answered()
    {
        RoamingWire wire = Idle(60);
        IceAgent agent = wire.A.Session.Ice;

        Assert.False(Ask(agent.Remote!));
        Assert.True(Ask(agent.Local));

        bool Ask(IceCredentials signer)
        {
            byte[] request = new byte[IceAgent.MaxDatagram];
            int length = IceMessages.WriteKeepAlive(request, StunClass.Request, new byte[Stun.TransactionBytes], signer);
            return agent.Receive(wire.Now, agent.Selected!.Value, request.AsSpan(0, length));
        }
    }

    [Fact]
    public void Replayed_requests_do_not_postpone_the_own_check_forever()
    {
        IceKeepAlive keepAlive = new();
        keepAlive.OnAnswered(0, 0);

        keepAlive.OnAsked(50 * Second);

        Assert.True(keepAlive.Due < 55 * Second);
    }

    private static RoamingWire Idle(int seconds, bool hasDirect = true)
    {
        RoamingWire wire = new((ulong)seconds) { HasDirect = hasDirect };
        wire.Open();
        wire.Pass(seconds * Second);
        return wire;
    }
}
