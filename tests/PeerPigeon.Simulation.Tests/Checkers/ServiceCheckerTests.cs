using System.Text;
using PeerPigeon.Actors;

namespace PeerPigeon.Simulation.Tests;

[Trait("Tier", "Commit")]
public sealed class ServiceCheckerTests : CheckerBench
{
    private readonly ServiceChecks _checks;
    private readonly ServiceProcess _ada, _bob;

    public ServiceCheckerTests() => (_checks, _ada, _bob) = (new(Context), new(Peer("work")), new(Peer("work")));

    [Fact]
    public void Missing_repeated_and_false_outcomes_are_detected()
    {
        TrackedRequest open = _checks.Ask(_ada), twice = _checks.Ask(_ada, isToAll: true), invented = _checks.Ask(_ada), mixedUp = _checks.Ask(_ada);
        _checks.Answered(twice, new(_bob.Peer.Id, Error: MeshErrors.Busy));
        _checks.Answered(twice, new(_bob.Peer.Id, Error: MeshErrors.Busy));
        _checks.Answered(invented, new(_bob.Peer.Id, invented.Number));
        _checks.Ran(mixedUp.Number, _bob);
        _checks.Answered(mixedUp, new(_bob.Peer.Id, open.Number));

        Context.Advance(TimeSpan.FromSeconds(12));

        AssertFound(nameof(OneOutcome), $"{open} has no outcome");
        AssertFound(nameof(OneOutcome), $"{twice} has several outcomes");
        AssertFound(nameof(OneOutcome), $"{invented} got a reply");
        AssertFound(nameof(OneOutcome), $"{mixedUp} got a reply");
    }

    [Fact]
    public void Repeated_and_denied_runs_are_detected()
    {
        TrackedRequest idempotent = _checks.Ask(_ada, isIdempotent: true), plain = _checks.Ask(_ada), denied = _checks.Ask(_ada);
        _checks.Ran(idempotent.Number, _ada);
        _checks.Ran(idempotent.Number, _bob);
        _checks.Ran(plain.Number, _ada);
        _checks.Answered(plain, new(From: null, Error: MeshErrors.OutcomeUnknown));
        _checks.Answered(denied, new(From: null, Error: MeshErrors.PeerUnreachable));
        AssertClean();

        foreach (TrackedRequest request in new[] { idempotent, plain, denied })
            _checks.Ran(request.Number, _bob);

        AssertFound(nameof(RunsAtMostOnce), $"{idempotent} ran twice in one process");
        AssertFound(nameof(RunsAtMostOnce), $"{plain} is not idempotent");
        AssertFound(nameof(RunsAtMostOnce), $"{denied} ran, but failed with peer_unreachable");
    }

    [Fact]
    public void Calls_across_networks_and_stray_chat_are_detected()
    {
        SimulatedPeer stranger = Peer("global");
        _checks.Isolation.Reached(_ada.Peer, stranger, "public", hasOptedIn: true);
        AssertClean();

        _checks.Isolation.Reached(_ada.Peer, stranger, "inbound", hasOptedIn: false);
        _checks.Isolation.Reached(stranger, _ada.Peer, "outbound", hasOptedIn: true);
        World.Observers.Delivered(_bob.Peer, "a packet");

        AssertFound(nameof(EndpointsIsolated), "reached 'inbound'");
        AssertFound(nameof(EndpointsIsolated), "reached 'outbound'");
        AssertFound(nameof(EndpointsIsolated), "chat that no peer sent");
    }

    [Theory]
    [InlineData(2, "received #2")]
    [InlineData(1, "received #1")]
    [InlineData(4, "was not notified of 1 messages")]
    public void Duplicate_reordered_and_silently_skipped_topic_messages_are_detected(int next, string violation)
    {
        for (var i = 0; i < 5; i++)
            _checks.Topics.Accepted(_checks.Topics.Publish(_ada));
        _checks.Topics.Received(_bob, 0, missed: 0);
        _checks.Topics.Received(_bob, 2, missed: 1);
        AssertClean();

        _checks.Topics.Received(_bob, next, missed: 0);

        AssertFound(nameof(TopicsInOrder), violation);
    }

    [Fact]
    public void Lost_reordered_misdelivered_and_falsely_confirmed_durable_messages_are_detected()
    {
        DurableDelivered durable = _checks.Durable;
        for (var i = 0; i < 3; i++)
            durable.Accepted(durable.Enqueue(_ada, _bob.Peer));

        durable.Confirmed(0);
        durable.Handled(_bob.Peer, 1);
        durable.Handled(_ada.Peer, 2);
        durable.CheckComplete();

        foreach (string violation in new[] { "but was not handled", "overtook #0", $"was handled by {_ada}", "was lost", "has no receipt" })
            AssertFound(nameof(DurableDelivered), violation);
    }

    [Fact]
    public void Member_that_stays_unreachable_is_detected()
    {
        var network = new ServiceNetwork(Context, _checks, "team", size: 2, isPrivate: false);
        Context.Advance(2 * ServiceNetwork.JoinWithin);
        ServicesRecover.Check(Context, _checks, network);
        AssertClean();

        using IDisposable partition = World.Partition([network.Peers[0]]);
        ServicesRecover.Check(Context, _checks, network);

        AssertFound(nameof(ServicesRecover), "needs 1 replies");
        AssertFound(nameof(ServicesRecover), "needs 2 replies");
        AssertFound(nameof(ServicesRecover), "never reached");
    }

    [Fact]
    public void Unencrypted_profile_is_detected()
    {
        var network = new ServiceNetwork(Context, _checks, "team", size: 2, isPrivate: false);
        Hide("team", network.Marker);

        Context.Advance(2 * ServiceNetwork.JoinWithin);

        AssertFound(nameof(NothingInClear), network.Marker);
    }

    [Theory]
    [InlineData("")]
    [InlineData("a")]
    [InlineData("ab")]
    public void Payload_in_Base64_is_detected_at_every_offset(string prefix)
    {
        Hide("work", ServicePayload.Secret);

        Send(_ada.Peer, _bob.Peer, "work", Frame(_ada.Peer, "work", Convert.ToBase64String(Encoding.UTF8.GetBytes(prefix + ServicePayload.Secret))));

        AssertFound(nameof(NothingInClear), ServicePayload.Secret);
    }

    private void Hide(string network, string text)
    {
        var clear = new NothingInClear(World, Context.Findings, Network(network));
        clear.HideWithBase64(text);
        World.Observers.Add(clear);
    }
}
