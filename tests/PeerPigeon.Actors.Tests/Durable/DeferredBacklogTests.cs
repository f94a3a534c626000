namespace PeerPigeon.Actors.Tests;

public sealed class DeferredBacklogTests() : DurableSpec("peerpigeon.storage { queue-window = 4, queue-bytes = 1 MiB }")
{
    [Fact]
    public void Spilled_messages_that_the_addressee_defers_are_given_to_custodians()
    {
        for (var value = 0; value < 20; value++)
            Enqueue($"{value,-20_000}");
        Pass(60);
        Office.Crash();

        List<TopicMessage<string>> handled = Subscribe<string>(Edge, "work");
        Pass(600);

        Assert.Equal(Enumerable.Range(0, 20).Select(value => $"{value}"), handled.Select(message => message.Value.Trim()));
    }
}
