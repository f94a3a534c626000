using PeerPigeon.Actors;

namespace Tenants;

/// <summary>A tenant's till, which has only that tenant's key. It sends one order, and waits for the receipt.</summary>
internal static class Till
{
    public static async Task<int> RunAsync(string[] arguments)
    {
        if (arguments is not [var hub, var tenant, var keyFile, var stateDirectory])
        {
            await Console.Error.WriteLineAsync("usage: Tenants till HUB TENANT KEY_FILE STATE_DIRECTORY");
            return 2;
        }

        await using MeshHandle till = await PeerPigeonMesh.OpenAsync(new MeshOptions
        {
            SignalingUrl = new Uri(hub),
            NetworkName = tenant,
            NetworkKey = await File.ReadAllTextAsync(keyFile),
            StatePath = stateDirectory,
        });

        Order order = new(Guid.NewGuid().ToString("N"), Cents: 999);
        TaskCompletionSource booked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        till.AddHandler("receipts", (TopicMessage<Receipt> receipt) =>
        {
            Console.WriteLine($"{receipt.Value.Tenant} has booked order {receipt.Value.OrderId}");
            if (receipt.Value.OrderId == order.Id)
                booked.TrySetResult();
        });

        To backend = To.Tag("role", "backend");
        await till.Mesh.EnqueueAsync(backend, "orders", order, expiresIn: TimeSpan.FromDays(7));
        await booked.Task;
        Console.WriteLine($"total: {await till.Mesh.AskAsync<int>(backend, "total", 0, new CallOptions { Idempotent = true })} cents");
        return 0;
    }
}
