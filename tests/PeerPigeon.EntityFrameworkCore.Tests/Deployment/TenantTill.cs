using System.Collections.Concurrent;
using System.Diagnostics;
using PeerPigeon.Actors;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A till of the Tenants sample that keeps ordering and asking, and records what becomes of both.</summary>
internal sealed class TenantTill : IDisposable
{
    private static readonly To Backend = To.Tag("role", "backend");
    private static readonly StoreOptions Shared = new() { Space = DocumentSpace.Shared };

    private readonly CancellationTokenSource _closing = new();
    private MeshHandle _room = null!;
    private Task _working = Task.CompletedTask;

    public string Tenant => _room.Name;

    public ConcurrentQueue<string> Orders { get; } = [];

    public ConcurrentQueue<Receipt> Receipts { get; } = [];

    /// <summary>The errors of its requests.</summary>
    public ConcurrentQueue<string> Failures { get; } = [];

    /// <summary>How long each answered request has taken.</summary>
    public ConcurrentQueue<TimeSpan> Latencies { get; } = [];

    public int Replicas => _room.Mesh.FindMembers(Backend).Count;

    public bool HasAllReceipts => !Orders.Except(Receipts.Select(receipt => receipt.OrderId)).Any();

    public static async Task<TenantTill> OpenAsync(MeshRegistry registry, string tenant, MeshOptions options)
    {
        TenantTill till = new();
        till._room = await registry.OpenAsync(
            tenant, options, room => room.AddHandler("receipts", (TopicMessage<Receipt> receipt) => till.Receipts.Enqueue(receipt.Value)));
        return till;
    }

    /// <summary>Sends an order and a request in each interval, once a replica has the tenant's room.</summary>
    public void Start(TimeSpan firstDelay, TimeSpan interval) => _working = WorkAsync(firstDelay, interval);

    public async Task StopAsync()
    {
        await _closing.CancelAsync();
        await _working;
    }

    public void Dispose() => _closing.Dispose();

    private async Task WorkAsync(TimeSpan firstDelay, TimeSpan interval)
    {
        await Polling.UntilAsync(() => Replicas > 0, TenantsProcess.HangGuard, $"replica of {Tenant}");
        await _room.Mesh.Storage.StoreAsync("settings", Tenant, Shared);      // so that a new replica has something to catch up with
        await PauseAsync(firstDelay);
        do
        {
            string id = $"{Tenant}/{Orders.Count}";
            await _room.Mesh.EnqueueAsync(Backend, "orders", new { Id = id, Cents = 1 }, TimeSpan.FromHours(1));
            Orders.Enqueue(id);
            await AskAsync();
            await PauseAsync(interval);
        }
        while (!_closing.IsCancellationRequested);
    }

    private async Task PauseAsync(TimeSpan time) => await Task.WhenAny(Task.Delay(time, _closing.Token));

    private async Task AskAsync()
    {
        try
        {
            long began = Stopwatch.GetTimestamp();
            int total = await _room.Mesh.AskAsync<int>(Backend, "total", 0);
            Latencies.Enqueue(Stopwatch.GetElapsedTime(began));
            if (total > Orders.Count)
                Failures.Enqueue($"{Tenant}: a total of {total} after {Orders.Count} orders");
        }
        catch (MeshException error)
        {
            Failures.Enqueue($"{Tenant} at {DateTime.UtcNow:T}: {error.Code}: {error.Message}");
        }
    }

    internal sealed record Receipt(string Tenant, string OrderId);
}
