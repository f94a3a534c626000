using System.Net;
using System.Net.NetworkInformation;
using PeerPigeon.ShopCheck;

// Orders flow while a replica is killed and a whole service is stopped. A failed check throws.
IPEndPoint[] earlierListeners = FindListeners();
await using RunningShop shop = await RunningShop.StartAsync();
Check.That(shop.IsVendorTelemetryOff, "Aspire's telemetry to its vendor is off");
await Check.EventuallyAsync(() => shop.ListTakenDirectories("billing") is ["replica-1", "replica-2"], "billing's replicas have a state directory each");

await CheckTraceAsync(await shop.PlaceOrderAsync(), "the first order");

using CancellationTokenSource enough = new();
Task customer = shop.PlaceOrdersAsync(enough.Token);
await WaitForMoreAsync("billing", "Invoices");

IPEndPoint[] listeners = [.. FindListeners().Except(earlierListeners)];
Console.WriteLine($"listening: {string.Join(' ', listeners.AsEnumerable())}");
Check.That(listeners.Length > 0 && listeners.All(listener => IPAddress.IsLoopback(listener.Address)), "everything listens on loopback only");

string replica = shop.KillReplica("billing");
await WaitForMoreAsync("billing", "Invoices");

await shop.StopAsync("shipping");
int parcels = shop.ReadOrderIds("shipping", "Parcels").Length;
string delayedTrace = await shop.PlaceOrderAsync();
await WaitForMoreAsync("billing", "Invoices");
Check.That(shop.ReadOrderIds("shipping", "Parcels").Length == parcels, "billing goes on while shipping is off");

await shop.StartAsync(replica);
await shop.StartAsync("shipping");
await Check.EventuallyAsync(
    () => shop.ListTakenDirectories("billing") is ["replica-1", _, "replica-2"], "the killed replica's successor has taken its directory");
await WaitForMoreAsync("shipping", "Parcels");
await enough.CancelAsync();
await customer;

// A row stays in the outbox until every subscriber has confirmed it, so nothing can be delivered again after this.
await Check.EventuallyAsync(() => shop.CountOutboxRows() == 0, "the outbox is empty");
string[] orders = shop.PlacedOrders;
Check.That(shop.ReadOrderIds("billing", "Invoices").SequenceEqual(orders, StringComparer.Ordinal), $"each of {orders.Length} orders is billed once");
Check.That(shop.ReadOrderIds("shipping", "Parcels").SequenceEqual(orders, StringComparer.Ordinal), $"each of {orders.Length} orders is shipped once");
await CheckTraceAsync(delayedTrace, "an order from shipping's outage");

static IPEndPoint[] FindListeners()
{
    IPGlobalProperties network = IPGlobalProperties.GetIPGlobalProperties();
    return [.. network.GetActiveTcpListeners(), .. network.GetActiveUdpListeners()];
}

async Task WaitForMoreAsync(string service, string table)
{
    const int More = 50;
    int before = shop.ReadOrderIds(service, table).Length;
    await Check.EventuallyAsync(() => shop.ReadOrderIds(service, table).Length >= before + More, $"{service} has booked {More} more orders");
}

async Task CheckTraceAsync(string traceId, string subject)
{
    string[] services = ["ordering", "billing", "shipping"];
    Span[] spans = [];
    await Check.EventuallyAsync(
        async () =>
        {
            spans = await shop.ReadTraceAsync(traceId);
            bool hasOneRoot = spans.Count(span => !spans.Any(parent => parent.Id == span.ParentId)) == 1;
            return hasOneRoot && services.All(service => spans.Any(span => span.Service == service));
        },
        $"the dashboard has one trace of {subject}, with one root, through all three services");
    foreach (Span span in spans)
        Console.WriteLine($"    {traceId} {span}");
}
