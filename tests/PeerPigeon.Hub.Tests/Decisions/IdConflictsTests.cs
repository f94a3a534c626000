using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

public sealed class IdConflictsTests
{
    private static readonly HubSettings Settings = HubSettings.Default with
    {
        Limits = HubSettings.Default.Limits with { HeldConnections = 2, HeldPerId = 2 },
    };

    private readonly HubSession _present = Session();
    private readonly HubSession _first = Session();
    private readonly HubSession _second = Session();
    private readonly List<(IdConflicts.Due Due, TimeSpan Wait)> _timers = [];
    private readonly IdConflicts _contests;
    private long _number;

    public IdConflictsTests() => _contests = new IdConflicts(Settings, () => ++_number, (due, wait) => _timers.Add((due, wait)));

    [Fact]
    public void Unresponsive_session_loses_its_id_to_the_first_waiting_one()
    {
        HoldBoth();
        Assert.Equal(Settings.TakeOverWait, Assert.Single(_timers).Wait);
        AssertEnded(_first, [_second], _contests.OnDue(_timers[0].Due));
    }

    [Fact]
    public void Responsive_session_keeps_its_id_without_a_key_proof()
    {
        HoldBoth();
        _contests.OnResponded(_present);
        Assert.Equal(Settings.ProofWait, _timers[^1].Wait);
        AssertEnded(null, [_first, _second], _contests.OnDue(_timers[^1].Due));
    }

    [Fact]
    public void Key_proof_wins_over_a_responsive_session_and_earlier_claims()
    {
        HoldBoth();
        _contests.OnResponded(_present);
        AssertEnded(_second, [_first], _contests.OnProved(_second));
        Assert.Null(_contests.OnProved(_first));
    }

    [Fact]
    public void Id_passes_to_the_first_waiting_session_when_the_current_session_ends()
    {
        HoldBoth();
        Assert.Null(_contests.OnEnded(_first));
        AssertEnded(_second, [], _contests.OnEnded(_present));
    }

    [Fact]
    public void Closed_socket_neither_inherits_the_id_nor_is_refused()
    {
        HoldBoth();
        _first.OnClientClosed();
        AssertEnded(_second, [], _contests.OnEnded(_present));
        Assert.Null(_contests.OnEnded(_first));
    }

    [Fact]
    public void Closed_socket_frees_its_waiting_slot()
    {
        HoldBoth();
        _first.OnClientClosed();
        HubSession third = Session();
        Assert.True(_contests.TryHold(third, _present));
        Assert.Null(_contests.OnEnded(_first));
        Assert.False(_contests.TryHold(Session(), _present));
        AssertEnded(_second, [third], _contests.OnDue(_timers[0].Due));
    }

    [Fact]
    public void No_session_gets_the_id_when_all_waiting_sockets_are_closed()
    {
        HoldBoth();
        _first.OnClientClosed();
        _second.OnClientClosed();
        AssertEnded(null, [], _contests.OnDue(_timers[0].Due));
    }

    [Fact]
    public void Session_whose_last_activity_was_its_close_loses_its_id()
    {
        HoldBoth();
        _contests.OnResponded(_present);
        _present.OnClientClosed();
        AssertEnded(_first, [_second], _contests.OnDue(_timers[^1].Due));
    }

    [Fact]
    public void Timer_of_an_earlier_conflict_does_not_end_a_later_one()
    {
        Assert.True(_contests.TryHold(_first, _present));
        AssertEnded(null, [], _contests.OnEnded(_first));
        Assert.True(_contests.TryHold(_second, _present));
        Assert.Null(_contests.OnDue(_timers[0].Due));
        Assert.True(_contests.HasConflict(_present.Peer));
    }

    private static HubSession Session() => new(NoSocket.Instance, unhandledLimit: 1) { Peer = PeerId.Parse(HubClient.Name(1)) };

    private void HoldBoth()
    {
        Assert.True(_contests.TryHold(_first, _present));
        Assert.True(_contests.TryHold(_second, _present));
        Assert.False(_contests.TryHold(Session(), _present));
    }

    // However a conflict ends, its waiting slots are freed.
    private void AssertEnded(HubSession? heir, HubSession[] losers, IdConflicts.Result? result)
    {
        Assert.NotNull(result);
        Assert.Same(heir, result.Winner);
        Assert.Equal(losers, result.Losers);
        Assert.False(_contests.HasConflict(_present.Peer));

        HubSession other = new(NoSocket.Instance, unhandledLimit: 1) { Peer = PeerId.Parse(HubClient.Name(2)) };
        HubSession[] newcomers = [Session(), Session()];
        Assert.All(newcomers, newcomer => Assert.True(_contests.TryHold(newcomer, other)));
        _contests.OnEnded(other);
    }
}
