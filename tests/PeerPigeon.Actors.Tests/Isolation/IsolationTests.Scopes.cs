using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Isolation;

// A service scope works in the network of its room. These tests run in real time, because they need a host's services.
public sealed partial class IsolationTests
{
    private const int CallsPerTenant = 30;

    private static readonly CallOptions Patient = new() { Timeout = HostedNetwork.HangGuard };

    [Fact, Trait("Tier", "Commit")]
    public async Task Concurrent_scopes_of_handlers_and_jobs_reach_only_their_own_tenant()
    {
        await using RealTimeWorld world = new();
        TenantTable tenants = TenantTable.Of("acme", "globex", "initech");
        TenantReplica replica = await StartReplicaAsync(world, tenants);
        Till[] tills = await Task.WhenAll(tenants.Keys.Select(tenant => Till.StartAsync(world, replica, tenant.Key, tenant.Value)).ToArray());

        IEnumerable<Till> callers = Enumerable.Repeat(tills, CallsPerTenant).SelectMany(all => all);
        await Task.WhenAll(callers.Select(till => Task.WhenAll(till.OrderAsync(), RunJobAsync(replica, till.Tenant))));

        Assert.All(tills, till => Assert.Equal(Enumerable.Repeat(till.Tenant, 2 * CallsPerTenant), till.Notices));
    }

    [Fact, Trait("Tier", "Commit")]
    public async Task Scope_of_a_deleted_tenant_does_not_reach_the_next_one_of_that_name()
    {
        await using RealTimeWorld world = new();
        TenantTable tenants = TenantTable.Of("acme");
        TenantReplica replica = await StartReplicaAsync(world, tenants);
        await using AsyncServiceScope stale = replica.Registry.CreateScope("acme");

        tenants.Keys.Clear();
        await replica.Registry.DeleteAsync("acme");
        tenants.Keys["acme"] = TenantTable.NewKey();
        await replica.Registry.RefreshAsync();
        Till successor = await Till.StartAsync(world, replica, "acme", tenants.Keys["acme"]);

        await Assert.ThrowsAnyAsync<MeshException>(() => stale.ServiceProvider.GetRequiredService<Notifier>().NotifyAsync());
        await RunJobAsync(replica, "acme");
        Assert.Single(successor.Notices);
    }

    private static Task<TenantReplica> StartReplicaAsync(RealTimeWorld world, TenantTable tenants)
    {
        tenants.BeforeSetUp = room =>
        {
            room.AddHandler("order", (TopicMessage<int> _, Notifier notifier) => notifier.NotifyAsync());
            return Task.CompletedTask;
        };
        return TenantReplica.StartAsync(TenantReplica.WithoutVolume(world, "replica"), tenants, services => services.AddScoped<Notifier>());
    }

    private static async Task RunJobAsync(TenantReplica replica, string tenant)
    {
        await using AsyncServiceScope scope = replica.Registry.CreateScope(tenant);
        await scope.ServiceProvider.GetRequiredService<Notifier>().NotifyAsync();
    }

    /// <summary>Tells a till which tenant its scope has, after other scopes have had a chance to run.</summary>
    private sealed class Notifier(CurrentRoom current, MeshHandle room)
    {
        public async Task<bool> NotifyAsync()
        {
            await Task.Yield();
            return await room.Mesh.AskAsync<bool>(To.Any, "notice", current.Name, Patient);
        }
    }

    private sealed record Till(string Tenant, IPeerPigeonMesh Mesh, ConcurrentQueue<string> Notices)
    {
        public static async Task<Till> StartAsync(RealTimeWorld world, TenantReplica replica, string tenant, string? key)
        {
            ConcurrentQueue<string> notices = [];
            TenantReplica host = await TenantReplica.StartAsync(TenantReplica.WithoutVolume(world, $"till-{tenant}"), tenants: null);
            MeshHandle room = await host.Registry.OpenAsync(tenant, new MeshOptions { NetworkKey = key }, opening =>
                opening.AddHandler("notice", (TopicMessage<string> notice) =>
                {
                    notices.Enqueue(notice.Value);
                    return true;
                }));
            await world.WaitUntilAsync(() => replica.Registry.Get(tenant).FindMembers(To.Name($"till-{tenant}")).Count == 1);
            return new Till(tenant, room.Mesh, notices);
        }

        public Task<bool> OrderAsync() => Mesh.AskAsync<bool>(To.Any, "order", 0, Patient);
    }
}
