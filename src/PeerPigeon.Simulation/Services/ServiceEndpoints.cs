using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>The handlers and subscriptions of one <see cref="ServiceProcess"/>, which report what they receive to the checkers.</summary>
internal sealed class ServiceEndpoints(ScenarioContext scenario, ServiceChecks checks, ServiceProcess process)
{
    private static readonly ReceiveOptions OptedIn = new() { InGlobal = true };
    private static readonly ReceiveOptions Durable = new() { AcceptDurable = true };

    /// <remarks>
    /// The endpoints that opt in make residents send to this process during a fallback. The others match the same topics, and take precedence, so
    /// they would receive those calls if isolation failed.
    /// </remarks>
    public void Register(string marker, bool subscribes)
    {
        Handle("work.*", ReceiveOptions.Default, WorkAsync);
        Handle("work.>", OptedIn, WorkAsync);
        if (process.Peer.Index % 2 == 0)
            Handle($"orders.{marker}", ReceiveOptions.Default, ProcessOrderAsync);
        else
            _ = SubscribeAsync($"orders.{marker}", Durable, order => checks.Durable.Handled(process.Peer, order.Value.Number));
        if (!subscribes)
            return;
        _ = SubscribeAsync("news.*", ReceiveOptions.Default, news => checks.Topics.Received(process, news.Value.Number, news.Missed));
        _ = SubscribeAsync("news.>", OptedIn, _ => { });
    }

    private Task WorkAsync(int number, CancellationToken cancel)
    {
        checks.Ran(number, process);
        return DelayAsync(cancel);
    }

    private async Task ProcessOrderAsync(int number, CancellationToken cancel)
    {
        await DelayAsync(cancel);
        if (process.IsAlive)
            checks.Durable.Handled(process.Peer, number);
    }

    private Task DelayAsync(CancellationToken cancel) => Task.Delay(scenario.RandomSeconds(0, 3), scenario.World.Runtime.TimeProvider, cancel);

    private void Handle(string pattern, ReceiveOptions options, Func<int, CancellationToken, Task> work) =>
        process.Mesh.Handle<ServicePayload, ServicePayload>(pattern, async (payload, message, cancel) =>
        {
            Record(pattern, message, options);
            await work(payload.Number, cancel);
            return payload;
        }, options);

    private async Task SubscribeAsync(string pattern, ReceiveOptions options, Action<TopicMessage<ServicePayload>> receive)
    {
        await foreach (TopicMessage<ServicePayload> message in process.Mesh.SubscribeAsync<ServicePayload>(pattern, options))
        {
            if (!process.IsAlive)
                return;
            Record(pattern, message, options);
            receive(message);
        }
    }

    private void Record(string pattern, TopicMessage<ServicePayload> message, ReceiveOptions options)
    {
        SimulatedWorld world = scenario.World;
        Participant sender = world.Find(message.From);
        world.Trace.Add(
            world.Now, "received", process.Peer.IdText, ("pattern", pattern), ("from", sender.IdText), ("number", message.Value.Number),
            ("missed", message.Missed));
        checks.Isolation.Reached(process.Peer, sender, message.Topic, options.InGlobal);
    }
}
