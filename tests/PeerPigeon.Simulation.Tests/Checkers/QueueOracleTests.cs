using PeerPigeon.Actors;

namespace PeerPigeon.Simulation.Tests;

public sealed class QueueOracleTests : CheckerBench
{
    private readonly QueueOracle _oracle;
    private readonly QueueMember _sender, _addressee;

    public QueueOracleTests()
    {
        _oracle = new(Context.Findings);
        _sender = new(Context.World, _oracle, "sender", NodeType.Member, receives: false);
        _addressee = new(Context.World, _oracle, "addressee", NodeType.Member, receives: false);
    }

    [Fact]
    public void Message_is_lost_only_while_a_copy_exists()
    {
        TrackedMessage copied = Accept(), single = Accept();
        copied.Copies = 1;
        _oracle.DiskLost(_sender, backup: 0);

        _oracle.CheckComplete();

        AssertFound(QueueOracle.NothingLost, $"{copied} was lost");
        Assert.DoesNotContain(Context.Findings.All, found => found.Violation.Detail.Contains($"{single}", StringComparison.Ordinal));
    }

    [Fact]
    public void Overtaking_and_needless_repetition_are_detected()
    {
        TrackedMessage first = Accept(), second = Accept();
        Handle(second, attempt: 1);
        Handle(first, attempt: 1);
        Handle(second, attempt: 2);

        AssertFound(QueueOracle.QueueInOrder, "is delivered after #1");
        AssertFound(QueueOracle.RepeatsExplained, "delivered again without a fault");
    }

    [Fact]
    public void False_changing_and_missing_outcomes_are_detected()
    {
        TrackedMessage invented = Accept(), unreported = Accept();
        _oracle.Reported(invented, QueueState.Handled);
        _oracle.Reported(invented, QueueState.Waiting);
        Handle(unreported, attempt: 1);

        _oracle.CheckComplete();

        AssertFound(QueueOracle.StateTruthful, "is reported as Handled without a cause");
        AssertFound(QueueOracle.OneState, "became Waiting");
        AssertFound(QueueOracle.StateTruthful, $"{unreported} was handled, but");
    }

    private TrackedMessage Accept()
    {
        TrackedMessage message = _oracle.Add(new(_oracle.Messages.Count, _sender, _addressee, QueueMember.Orders));
        message.ExpiresAt = DateTimeOffset.MaxValue;
        _oracle.Accepted(message, $"{message.Number}");
        return message;
    }

    private void Handle(TrackedMessage message, int attempt) =>
        _oracle.Delivered(message, _addressee, new(_addressee.Process, Disk: 0, attempt) { Outcome = QueueState.Handled }, message.Id);
}
