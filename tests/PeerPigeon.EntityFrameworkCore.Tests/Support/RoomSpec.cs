using System.Collections.Concurrent;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A fixture for tenants, their tills, and the replicas of a backend.</summary>
public abstract class RoomSpec(Postgres postgres) : DatabaseSpec(postgres)
{
    private readonly ConcurrentDictionary<string, Database> _catalog = [];
    private readonly List<Backend> _backends = [];

    protected Tenant AddTenant(string name, Database database, bool hasKey = true)
    {
        _catalog[name] = database;
        return new Tenant(name, database, hasKey ? NetworkKey.Create().ToText() : null);
    }

    /// <summary>Adds a replica that has not started yet.</summary>
    protected Backend AddBackend()
    {
        TestMachine machine = World.AddMachine($"replica-{_backends.Count + 1}");
        machine.Settings.Remove("PeerPigeon:StatePath");
        machine.Settings["PeerPigeon:IsTemporary"] = "true";
        Backend backend = new(machine, room => _catalog[room]);
        _backends.Add(backend);
        return backend;
    }

    protected async Task<Backend> StartBackendAsync(params Tenant[] tenants)
    {
        Backend backend = AddBackend();
        await backend.StartAsync();
        foreach (Tenant tenant in tenants)
            await backend.OpenAsync(tenant);
        return backend;
    }

    /// <summary>Starts a member that is called "till" in every tenant's network.</summary>
    protected async Task<Site> StartTillAsync(Tenant tenant)
    {
        Site till = AddSite($"till-{World.Machines.Count}", await NewDatabaseAsync());
        till.Machine.Settings["PeerPigeon:Name"] = "till";
        till.Machine.Settings["PeerPigeon:NetworkName"] = tenant.Network;
        if (tenant.Key is not null)
            till.Machine.Settings["PeerPigeon:NetworkKey"] = tenant.Key;
        till.Machine.Settings["PeerPigeon:AllowGlobalFallback"] = $"{tenant.MayFallBack}";
        await till.StartAsync();
        return till;
    }

    /// <summary>Ends a replica, and leaves its leases. A simulated crash runs cancellation callbacks, which would release them.</summary>
    protected static async Task CrashAsync(Backend backend, Database database)
    {
        await using Store db = database.Open();
        LeaseRow[] leases = [.. db.Set<LeaseRow>().AsNoTracking()];
        Assert.NotEmpty(leases);
        await backend.Machine.StopAsync();
        db.AddRange(leases);
        await db.SaveChangesAsync();
    }

    protected Task UntilSentAsync(params Tenant[] tenants) => UntilAsync(() => tenants.All(tenant => tenant.Database.Outbox.Length == 0));

    /// <summary>Waits until a replica has polled its databases a number of times.</summary>
    protected Task UntilPolledAsync(Backend backend, int times)
    {
        int target = backend.Commands.Counts.Polls + times;
        return UntilAsync(() => backend.Commands.Counts.Polls >= target);
    }

    /// <returns>The description of the health check.</returns>
    protected async Task<string> UntilHealthAsync(Backend backend, HealthStatus status)
    {
        HealthReportEntry health = default;
        await World.WaitUntilAsync(async () => (health = await backend.CheckHealthAsync()).Status == status, HangGuard);
        return health.Description!;
    }

    protected override IEnumerable<string> DescribeState() =>
        base.DescribeState().Concat(_backends.SelectMany(backend => backend.Warnings.TakeLast(10).Select(warning => warning.Text)));
}
