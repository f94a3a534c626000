using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation.Tests;

public sealed class PrivateCheckerTests : CheckerBench
{
    private readonly NothingInClear _clear;
    private readonly OnlyKeyHoldersRead _readers;

    // An open network instead of a private one contains everything that the checkers must detect.
    public PrivateCheckerTests()
    {
        World.Observers.Add(_clear = new(World, Context.Findings, Network("family")));
        World.Observers.Add(_readers = new(World, Context.Findings, Context.Ledger, Network("family")));
    }

    [Fact]
    public void Plaintext_content_and_names_are_detected()
    {
        SimulatedPeer one = Peer("family"), other = Peer("family");
        _clear.Hide("psst");

        Send(one, other, "family", Frame(one, "family", "say psst"));
        Assert.Equal([$"{one.Id} sent 'psst' to a neighbour as plaintext"], Found(nameof(NothingInClear)));

        _clear.Hide("sim.family");
        Tell(one, SignalMessage.Create(SignalKind.Ping, network: Network("family")), upward: true);
        AssertFound(nameof(NothingInClear), "sent 'sim.family' to its hub as plaintext");
    }

    [Fact]
    public void Peer_without_the_key_that_links_and_receives_a_message_is_detected()
    {
        SimulatedPeer one = Peer("family"), other = Peer("family"), stranger = Peer("family");
        _readers.Admit(one);
        _readers.Admit(other);

        Context.AdvanceWithTraffic(TimeSpan.FromSeconds(20), [one]);

        AssertFound(nameof(OnlyKeyHoldersRead), "are linked");
        AssertFound(nameof(OnlyKeyHoldersRead), $"{stranger.Id} has no key, but received message");
        Assert.DoesNotContain(Found(nameof(OnlyKeyHoldersRead)), detail => detail.StartsWith($"{other.Id} has no key", StringComparison.Ordinal));
    }
}
