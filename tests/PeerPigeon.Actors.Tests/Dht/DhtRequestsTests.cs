using PeerPigeon.Actors.Records;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Tests.VirtualActors;

namespace PeerPigeon.Actors.Tests;

public sealed class DhtRequestsTests : IDisposable
{
    private readonly VirtualActors _actors = new($"dht.request.at-once = {RequestWindow.Least}");
    private readonly ManualClock _clock = new();
    private readonly Listener _router = new(), _membership = new();
    private readonly DhtRequests _requests;
    private readonly List<string> _heard = [];

    public DhtRequestsTests()
    {
        var mail = new DhtBatcher(_actors.Mesh.Counters.Dht, _router, _clock);
        _requests = new(_actors.Mesh, mail, _membership, new SeededRandom(1), _clock, new(_clock));
    }

    public void Dispose() => _actors.Dispose();

    [Fact]
    public void Silent_member_is_retried_over_other_routes_and_then_reported_once()
    {
        Ask(Peer(1), "first");
        Ask(Peer(1), "second");
        FallSilent();

        Assert.Equal([0, 0, 1, 1, 2, 2], Sent().Select(sent => sent.Attempt));
        Assert.Equal(["first failed", "first is slow", "second failed", "second is slow"], _heard.Order(StringComparer.Ordinal));
        Assert.Single(_membership.Messages);
        Assert.False(_requests.IsReachable(Peer(1)));
    }

    [Fact]
    public void Queued_requests_to_a_silent_member_fail_with_its_unanswered_request()
    {
        // Later requests are sent while the first ones are overdue.
        for (var i = 0; i < RequestWindow.Least * _actors.Mesh.Settings.Dht.Tries; i++)
            Ask(Peer(1), "sent");
        Ask(Peer(1), "waiting");
        Ask(Peer(2), "another's");
        FallSilent();

        Assert.Contains("waiting failed", _heard);
        Assert.DoesNotContain("another's failed", _heard);
        Assert.Contains(Sent(), sent => sent.To == Peer(2));
    }

    [Fact]
    public void Queued_request_that_has_become_obsolete_is_not_sent()
    {
        var isVain = false;
        for (var i = 0; i < RequestWindow.Least; i++)
            Ask(Peer(1), "sent");
        Ask(Peer(2), "vain", () => isVain);
        isVain = true;
        _requests.OnAnswer(new(new RecordMessage.Found(Numbers().First(), default, []), Originator: null));

        Assert.DoesNotContain(Sent(), sent => sent.To == Peer(2));
    }

    [Fact]
    public void Answer_is_accepted_only_from_the_requested_member()
    {
        Ask(Peer(1), "asked");
        var answer = new RecordMessage.Found(Numbers().Single(), default, []);

        Assert.Equal((true, false), (_requests.Awaits(answer, Peer(1)), _requests.Awaits(answer, Peer(2))));
    }

    private void Ask(PeerId to, string name, Func<bool>? isVain = null) => _requests.Ask(
        to,
        number => new RecordMessage.Find(number, "team:a"),
        _ => _heard.Add($"{name} answered"),
        failed: () => _heard.Add($"{name} failed"),
        slowed: () => _heard.Add($"{name} is slow"),
        isVain);

    private void FallSilent()
    {
        for (var i = 0; i < _actors.Mesh.Settings.Dht.Tries; i++)
        {
            _clock.Advance(_actors.Mesh.Settings.Dht.RequestTimeout);
            _requests.Check(_clock.Now);
        }
    }

    private IEnumerable<Unicast> Sent() => _router.Messages.Cast<Unicast>();

    private IEnumerable<long> Numbers() => Sent().Select(sent =>
        RecordMessage.TryRead(sent.Payload, out RecordMessage? request, out _) ? request.Request : 0);
}
