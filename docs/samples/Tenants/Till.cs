using System.Globalization;
using PeerPigeon.Actors;

namespace Tenants;

/// <summary>A tenant's till, which has only that tenant's key. It sends orders, and waits for their receipts.</summary>
internal static class Till
{
    private static readonly TimeSpan BetweenOrders = TimeSpan.FromMilliseconds(250);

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

        To backend = To.Tag("role", "backend");
        foreach (string id in receipts.Keys)
        {
            await till.Mesh.EnqueueAsync(backend, "orders", new Order(id, Cents: 999), expiresIn: TimeSpan.FromDays(7));
            await Task.Delay(BetweenOrders);
        }

        await Task.WhenAll(receipts.Values.Select(receipt => receipt.Task));
        Console.WriteLine($"total: {await till.Mesh.AskAsync<int>(backend, "total", 0, new CallOptions { Idempotent = true })} cents");
        return 0;
    }

    private static bool TryReadCount(string[] arguments, out int count)
    {
        count = 1;
        return arguments is [] || (arguments is [var text] && int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out count));
    }
}
