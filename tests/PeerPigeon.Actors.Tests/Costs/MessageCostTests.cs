using PeerPigeon.TestKit;
using Xunit.Abstractions;

namespace PeerPigeon.Actors.Tests;

/// <summary>Bounds the work for one message in a burst between two peers.</summary>
/// <remarks>It runs alone, because the trace and metric listeners of other tests apply to the whole process, and allocate.</remarks>
[CollectionDefinition(nameof(MessageCostTests), DisableParallelization = true), Collection(nameof(MessageCostTests))]
public sealed class MessageCostTests(ITestOutputHelper output) : MessagingSpec
{
    private const int Burst = 500;

    private int _received;

    [Fact]
    public void Topic_message_stays_within_its_cost()
    {
        TestPeer sender = Add("sender");
        TestPeer receiver = Add("receiver");
        Sample sample = new(1, new string('x', 80));
        _ = World.Begin(async () =>
        {
            await foreach (TopicMessage<Sample> _ in receiver.Mesh.SubscribeAsync<Sample>("samples"))
                _received++;
        });

        Measure(() => sender.Mesh.PublishAsync("samples", sample)).AssertAtMost(bytes: 3_300, turns: 0.2);
    }

    [Fact]
    public void Broadcast_stays_within_its_cost()
    {
        TestPeer sender = Add("sender");
        Add("receiver").Mesh.MessageReceived += (_, _) => _received++;
        string text = new('x', 300);

        Measure(() => sender.Mesh.SendMessageAsync(text)).AssertAtMost(bytes: 13_400, turns: 6.8);
    }

    private MessageCost Measure(Func<Task> send)
    {
        Pass(30);      // until the peers have linked and announced themselves
        var cost = MessageCost.Measure(World, Burst, () =>
        {
            _received = 0;
            World.Run(() => Task.WhenAll(Enumerable.Range(0, Burst).Select(_ => send())));
            World.WaitUntil(() => _received == Burst);
        });
        output.WriteLine(cost.ToString());
        return cost;
    }

    private sealed record Sample(long Number, string Text);
}
