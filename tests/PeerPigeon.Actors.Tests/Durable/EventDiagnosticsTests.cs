using System.Diagnostics;
using Akka.Event;

namespace PeerPigeon.Actors.Tests;

/// <summary>What logs, spans and queries show of groups and subscribers.</summary>
[Trait("Tier", "Commit")]
public sealed class EventDiagnosticsTests : EventSpec
{
    private readonly Listener _log = new();

    public EventDiagnosticsTests() : base("akka.loglevel = WARNING") => World.System.EventStream.Subscribe(_log, typeof(Warning));

    private string[] SplitWarnings =>
        [.. _log.Messages.Select(line => $"{((Warning)line).Message}").Where(line => line.Contains("is split between", StringComparison.Ordinal))];

    [Theory]
    [InlineData(true, "shipping"), InlineData(false, "shipping"), InlineData(true, "billing"), InlineData(false, "billing")]
    public void Work_that_is_split_between_services_is_logged_once(bool areSubscribers, string second)
    {
        foreach (string service in (string[])["billing", second])
        {
            if (areSubscribers)
                AddReplica(service);
            else
                Subscribe<int>(Add($"{service}-{World.Peers.Count}"), Paid, new() { Group = service });
        }

        Pass(10);
        for (var value = 0; value < 3; value++)
            AwaitReceipt(Enqueue(value, Paid, to: To.Any));

        if (second == "billing")
            Assert.Empty(SplitWarnings);
        else
            Assert.Contains($"'{Paid}' is split between the groups 'billing', 'shipping'", Assert.Single(SplitWarnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Event_is_not_logged_as_split_and_each_span_names_its_subscriber()
    {
        const string Topic = "order.traced";
        List<string?> subscribers = [];
        using ActivityListener spans = new()
        {
            ShouldListenTo = source => source.Name == "PeerPigeon",
            Sample = (ref options) => options.Tags?.Any(tag => Equals(tag.Value, Topic)) == true && options.Kind == ActivityKind.Consumer
                ? ActivitySamplingResult.AllData
                : ActivitySamplingResult.None,
            ActivityStopped = span =>
            {
                if (span.Kind == ActivityKind.Consumer && Equals(span.GetTagItem("messaging.destination.name"), Topic))
                    subscribers.Add((string?)span.GetTagItem("messaging.consumer.group.name"));
            },
        };
        ActivitySource.AddActivityListener(spans);
        AddReplica("billing", Topic);
        AddReplica("shipping", Topic);

        AwaitReceipt(Raise(1, Topic));

        Assert.Empty(SplitWarnings);
        Assert.Equal(["billing", "shipping"], subscribers.Order());
    }

    [Fact]
    public void Subscriber_as_the_sender_selects_no_incoming_message()
    {
        Edge.Mesh.Handle<int, int>("work", (_, _) => throw new IOException("jam"));
        Enqueue(1);
        Pass(30);

        Assert.Single(World.Run(() => Edge.Mesh.Queue.ListAsync(new() { From = To.All })));
        Assert.Empty(World.Run(() => Edge.Mesh.Queue.ListAsync(new() { From = To.Subscriber("billing") })));
    }
}
