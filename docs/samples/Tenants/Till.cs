using System.Globalization;
using PeerPigeon.Actors;

namespace Tenants;

/// <summary>A tenant's till, which has only that tenant's key. It sends orders, and waits for their receipts.</summary>
internal static class Till
{
    public const int Tables = 3;

    private static readonly TimeSpan BetweenOrders = TimeSpan.FromMilliseconds(250);

    private static readonly string[] Dishes = ["Tomato soup", "Margherita", "Green curry", "Apple pie"];

    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not [var hub, var tenant, var keyFile, var stateDirectory, .. var rest] || !TryReadCount(rest, out int count))
        {
            await Console.Error.WriteLineAsync("usage: Tenants till HUB TENANT KEY_FILE STATE_DIRECTORY [ORDERS]");
            return 2;
        }

        await using MeshHandle till = await PeerPigeonMesh.OpenAsync(new MeshOptions
        {
            SignalingUrl = new Uri(hub),
            NetworkName = tenant,
            NetworkKey = await File.ReadAllTextAsync(keyFile),
            StatePath = stateDirectory,
        });

        Dictionary<string, TaskCompletionSource> receipts = [];
        while (receipts.Count < count)
            receipts.Add(Guid.NewGuid().ToString("N"), new(TaskCreationOptions.RunContinuationsAsynchronously));
        till.AddHandler("receipts", (TopicMessage<Receipt> receipt) =>
        {
            Console.WriteLine($"{receipt.Value.Tenant} has booked order {receipt.Value.OrderId}");
            receipts.GetValueOrDefault(receipt.Value.OrderId)?.TrySetResult();
        });

        foreach (string id in receipts.Keys)
        {
            string dish = Dishes[Random.Shared.Next(Dishes.Length)];
            await SendAsync(till.Mesh, new Order(id, Cents: 999, Table: Random.Shared.Next(Tables), dish));
            await Task.Delay(BetweenOrders);
        }

        await Task.WhenAll(receipts.Values.Select(receipt => receipt.Task));
        int total = await till.Mesh.AskAsync<int>(Backend.AnyReplica, "total", 0, new CallOptions { Idempotent = true });
        Console.WriteLine($"total: {total} cents");
        return 0;
    }

    /// <summary>The orders of one table are booked in turn, and those of different tables in parallel.</summary>
    public static Task SendAsync(IPeerPigeonMesh mesh, Order order) => mesh.EnqueueAsync(
        Backend.AnyReplica, "orders", order, expiresIn: TimeSpan.FromDays(7), new CallOptions { OrderingKey = $"table-{order.Table}" });

    private static bool TryReadCount(string[] arguments, out int count)
    {
        count = 1;
        return arguments is [] || (arguments is [var text] && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count));
    }
}
