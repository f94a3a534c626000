using Xunit.Abstractions;

namespace PeerPigeon.Actors.Tests;

/// <summary>Bounds the work for one durable message of 64 concurrent callers, up to its outcome at the sender.</summary>
[Collection(nameof(MessageCostTests))]
public sealed class DurableCostTests(ITestOutputHelper output) : DurableSpec
{
    private const int Callers = 64, Messages = 8 * Callers;

    private static readonly string Text = new('x', 100);

    [Fact]
    public void Message_for_a_batch_handler_stays_within_its_cost()
    {
        Edge.Mesh.HandleBatch<string>("sales", (_, _) => Task.CompletedTask);

        Measure(To.Name("edge")).AssertAtMost(bytes: 17_500, turns: 1.3);
    }

    [Fact]
    public void Message_for_an_ordinary_handler_stays_within_its_cost()
    {
        Edge.Mesh.Handle<string, bool>("sales", (_, _) => Task.FromResult(true));

        Measure(To.Name("edge")).AssertAtMost(bytes: 23_500, turns: 3.4);
    }

    [Fact]
    public void Work_stays_within_its_cost()
    {
        Edge.Mesh.Handle<string, bool>("sales", (_, _) => Task.FromResult(true));

        Measure(To.Any).AssertAtMost(bytes: 12_500, turns: 1.3);
    }

    private MessageCost Measure(To to)
    {
        Pass(5);      // until the handler has been announced
        var cost = MessageCost.Measure(World, Messages, () =>
        {
            for (var sent = 0; sent < Messages; sent += Callers)
                World.Run(() => Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Sell(to))));
            Pass(5);
            Assert.Equal(0, Bodies(Office) + Bodies(Edge));
        });
        output.WriteLine(cost.ToString());
        return cost;
    }

    private Task<EnqueuedMessage> Sell(To to) => Office.Mesh.EnqueueAsync(to, "sales", Text, TimeSpan.FromHours(1));
}
