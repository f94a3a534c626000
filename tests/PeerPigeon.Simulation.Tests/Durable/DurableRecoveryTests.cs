using PeerPigeon.Actors;

namespace PeerPigeon.Simulation.Tests;

/// <summary>Faults from the durable scenario, reduced to their cause.</summary>
public sealed class DurableRecoveryTests : IDisposable
{
    private readonly SimulationTrace _trace = new();
    private readonly SimulatedWorld _world;
    private readonly QueueOracle _oracle;
    private readonly QueueMember _sender, _addressee;

    public DurableRecoveryTests()
    {
        _world = new(Seeds.Of(1), _trace);
        _oracle = new(new(_world));
        (_sender, _addressee) = (Add("sender"), Add("addressee", receives: true));
    }

    public void Dispose()
    {
        _world.Dispose();
        _trace.Dispose();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Clock_that_is_set_back_does_not_extend_a_retry_delay(bool isWork)
    {
        TrackedMessage message = Enqueue(isWork, Reaction.RetryLater);
        Assert.Single(message.Runs);

        SimulatedPeer keeper = (isWork ? _sender : _addressee).Peer;
        keeper.Crash();
        keeper.ClockSkew = TimeSpan.FromHours(-3);
        keeper.Join();
        Pass(90);

        Assert.Equal(QueueState.Handled, message.Runs[^1].Outcome);
    }

    [Fact]
    public void Work_is_not_assigned_while_its_sender_is_offline()
    {
        _sender.Peer.Leave();
        Pass(1);
        TrackedMessage message = Enqueue(isWork: true, Reaction.Succeed);
        Assert.Equal(0, _sender.Call(mesh => mesh.Queue.GetAsync(message.Id!)).Attempts);

        _sender.Peer.Join();
        Pass(15);
        Assert.Equal(1, Assert.Single(message.Runs).Attempt);
    }

    [Fact]
    public void Custodian_that_returns_at_once_with_an_empty_disk_is_refilled()
    {
        QueueMember[] custodians = [Add("first"), Add("second")];
        _addressee.Peer.Leave();
        Enqueue(isWork: false, Reaction.Succeed);
        _sender.Peer.Crash();
        Pass(10);

        foreach (SimulatedPeer custodian in custodians.Select(member => member.Peer))
        {
            custodian.Crash();
            custodian.Disk.Clear();
            custodian.Join();
            Pass(180);
            Assert.Equal(1, custodian.Disk.QueueBodies);
        }
    }

    private QueueMember Add(string name, bool receives = false)
    {
        QueueMember member = new(_world, _oracle, name, NodeType.Member, receives);
        Pass(15);
        return member;
    }

    private TrackedMessage Enqueue(bool isWork, Reaction reaction)
    {
        TrackedMessage message = _oracle.Add(new(0, _sender, isWork ? null : _addressee, QueueMember.Flaky) { Reaction = reaction });
        _sender.Enqueue(message);
        Pass(10);
        return message;
    }

    private void Pass(int seconds) => _world.Advance(TimeSpan.FromSeconds(seconds));
}
