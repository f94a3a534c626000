using PeerPigeon.Bench.Gossip;

namespace PeerPigeon.Cli.Tests.Bench;

public class ReceiverTests
{
    private readonly Receiver _receiver = new();

    [Fact]
    public void Repeated_message_counts_as_a_duplicate()
    {
        foreach (int number in (int[])[0, 1, 1, 2, 1])
            _receiver.OnMessage(Line(number));

        Assert.Equal((3, 2), (_receiver.Count, _receiver.Duplicates));
    }

    [Fact]
    public void Latencies_are_kept_only_between_begin_and_end()
    {
        _receiver.OnMessage(Line(0));
        _receiver.Begin();
        _receiver.OnMessage(Line(1));
        _receiver.OnMessage(Line(2));

        Assert.Equal(2, _receiver.End().Count);
        _receiver.OnMessage(Line(3));
        Assert.Equal(4, _receiver.Count);
    }

    [Fact]
    public void Message_has_the_fixed_length_and_is_parsed_from_its_event_line()
    {
        NumberedMessage message = new(4711, 1234567890123);

        Assert.Equal(NumberedMessage.Length, message.ToContent().Length);
        Assert.Equal(message, NumberedMessage.Of(Line(message)));
    }

    private static string Line(int number) => Line(new NumberedMessage(number, 1));

    private static string Line(NumberedMessage message) =>
        $$"""{"event":"message","timestamp":1,"peer":"aa","from":"bb","content":"{{message.ToContent()}}","networkName":"bench"}""";
}
