using System.Diagnostics;
using System.Security.Cryptography;
using Xunit.Abstractions;

namespace PeerPigeon.Actors.Tests;

/// <summary>A real process with the heap of a 320 MiB container, whose tenants have more documents than fit into it.</summary>
[Trait("Category", "Long")]
public sealed class SmallReplicaTests(ITestOutputHelper output)
{
    private const int Tenants = 12, Documents = 1070, HeapBytes = 240 << 20;

    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(5);
    private static readonly CallOptions Patient = new() { Timeout = HangGuard };

    [Fact]
    public async Task Replica_that_joins_full_tenants_keeps_answering_and_catches_up_when_rooms_close()
    {
        await using RoomService service = await RoomService.StartAsync();
        List<IPeerPigeonMesh> tenants = [];
        for (var number = 0; number < Tenants; number++)
            tenants.Add((await service.OpenAsync($"tenant-{number}")).Mesh);
        await Task.WhenAll(tenants.Select(FillAsync));

        using Process replica = StartReplica(service.Network.Hub);
        try
        {
            string[] conditions = await WaitForAsync(replica, tenants, condition => condition != "pending");
            output.WriteLine(string.Join('\n', conditions));
            Assert.Contains(conditions, condition => condition.Contains("240 MiB of memory, and its largest room is", StringComparison.Ordinal));

            IPeerPigeonMesh[] remaining = [.. tenants.Zip(conditions).OrderBy(room => room.Second == "complete").Take(4).Select(room => room.First)];
            foreach (IPeerPigeonMesh tenant in tenants.Except(remaining))
                await tenant.AskAsync<object>(To.Any, "close", 0, Patient);
            await WaitForAsync(replica, remaining, condition => condition == "complete");
            foreach (IPeerPigeonMesh tenant in remaining)
                Assert.Equal(Documents, await tenant.AskAsync<int>(To.Any, "count", 0, Patient));

            replica.StandardInput.Close();
            await replica.WaitForExitAsync().WaitAsync(HangGuard);
            Assert.Equal(0, replica.ExitCode);
        }
        finally
        {
            replica.Kill();
        }
    }

    // 16 MB that do not compress well.
    private static async Task FillAsync(IPeerPigeonMesh tenant)
    {
        string value = Convert.ToBase64String(RandomNumberGenerator.GetBytes(11_250));
        for (var number = 0; number < Documents; number++)
            await tenant.Storage.StoreAsync($"item-{number}", value, new StoreOptions { Space = DocumentSpace.Shared });
    }

    private static Process StartReplica(Uri hub)
    {
        string worker = Path.Combine(AppContext.BaseDirectory, "PeerPigeon.Actors.Worker.dll");
        string[] arguments = [worker, $"--TenantsAt={hub}", $"--Count={Tenants}", "--PeerPigeon:NetworkName=host"];
        ProcessStartInfo start = new("dotnet", arguments) { UseShellExecute = false, RedirectStandardInput = true };
        start.Environment["DOTNET_GCHeapHardLimit"] = $"{HeapBytes:x}";
        return Process.Start(start)!;
    }

    private static async Task<string[]> WaitForAsync(Process replica, IReadOnlyList<IPeerPigeonMesh> tenants, Predicate<string> isReached)
    {
        using CancellationTokenSource guard = new(HangGuard);
        while (true)
        {
            string[] conditions = await Task.WhenAll(tenants.Select(AskConditionAsync));
            Assert.False(replica.HasExited, "the replica has died");
            if (Array.TrueForAll(conditions, isReached))
                return conditions;
            await Task.Delay(TimeSpan.FromSeconds(1), guard.Token);
        }
    }

    private static async Task<string> AskConditionAsync(IPeerPigeonMesh tenant)
    {
        try
        {
            return await tenant.AskAsync<string>(To.Any, "condition", 0);
        }
        catch (MeshException)
        {
            return "pending";      // the room has not connected yet
        }
    }
}
