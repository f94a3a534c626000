using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Hub;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Benchmarks;

/// <summary>What a roster costs: its loading, and requests between two members in this process.</summary>
internal static class ManagedBenchmark
{
    private const int Callers = 64;
    private const string Policy = """{ "roles": { "shop": { "publish": ["sales.{name}"], "call": ["stock.*", "echo"] } } }""";

    public static async Task<(Figure Load, Figure Private, Figure Managed)> RunAsync(BenchmarkRun run)
    {
        string directory = Directory.CreateTempSubdirectory().FullName;
        try
        {
            Figure load = await MeasureLoadAsync(run, Path.Combine(directory, "large"));
            (Figure plain, Figure managed) = await MeasureRequestsAsync(run, directory);
            return (load, plain, managed);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    private static async Task<Figure> MeasureLoadAsync(BenchmarkRun run, string state)
    {
        int members = run.Size(5000, 50);
        MeshRoster.CreateNetwork(new() { StatePath = state, NetworkName = "chain", Name = "office", LanDiscovery = true });
        ManagedSetup.UseStopped(state, network => network.Accept(CreateHistory(network, members)));
        return await run.MeasureAsync($"load a roster of {members:N0} members and {members:N0} removals", Unit.Microseconds, timer =>
        {
            timer.Start();
            int loaded = ManagedSetup.UseStopped(state, network => network.Roster.Revision + network.KeyCount);
            timer.Stop(1);
            return loaded > 6 * members ? Task.CompletedTask : throw new BenchmarkFailedException($"{loaded} statements and keys were loaded");
        }, warmUp: false);
    }

    // Each member has an invitation and an admission, and each removal a message key.
    private static RosterMessage.Batch CreateHistory(ManagedNetwork network, int members)
    {
        List<ReadOnlyMemory<byte>> statements = [], keys = [];
        StatementId grant = network.Access.RequireAdmin().Statement.Id, head = grant;
        for (var i = 0; i < 2 * members; i++)
        {
            byte[] key = RandomNumberGenerator.GetBytes(91);
            Add(new(StatementKind.Invite) { Name = $"shop-{i}", Roles = ["shop"] });
            Add(new(StatementKind.Admit) { Subject = PeerId.FromPublicKey(key), SubjectKey = key, Name = $"shop-{i}", Roles = ["shop"], Reference = head });
            if (i % 2 == 0)
                continue;
            Add(new(StatementKind.Remove) { Subject = PeerId.FromPublicKey(key) });
            keys.Add(SignedKey.Create(network.Profile.Root, network.Self, key.AsSpan(0, SignedKey.SecretBytes), isAdopted: false, [head],
                Sign).Encoded);
        }

        return new([.. statements], [.. keys], HasMore: false);

        byte[] Sign(byte[] bytes) => network.Key.Sign(bytes);

        void Add(RosterStatement statement)
        {
            statement = (statement with { Grant = grant, Parents = [head] }).Sign(network.Profile.Root, Sign);
            statements.Add(statement.Encoded);
            head = statement.Id;
        }
    }

    private static async Task<(Figure Private, Figure Managed)> MeasureRequestsAsync(BenchmarkRun run, string directory)
    {
        await using HubServer hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });
        (Uri url, string key, string office) = (new(hub.Urls[0]), NetworkKey.Create().ToText(), Path.Combine(directory, "office"));
        MeshRoster.CreateNetwork(new() { StatePath = office, NetworkName = "chain", Name = "office", SignalingUrl = url });
        List<IHost> hosts = [];
        try
        {
            IPeerPigeonMesh admin = await StartAsync(mesh => (mesh.StatePath, mesh.RequireManagedNetwork) = (office, true));
            await admin.Roster.SetPolicyAsync(Policy);
            string invitation = await admin.Roster.InviteAsync("shop-1", ["shop"]);
            IPeerPigeonMesh shop = await StartAsync(mesh => (mesh.StatePath, mesh.Invitation) = (Path.Combine(directory, "shop"), invitation));
            await StartAsync(mesh => (mesh.NetworkName, mesh.NetworkKey, mesh.SignalingUrl, mesh.Name) = ("family", key, url, "office"));
            IPeerPigeonMesh plain = await StartAsync(mesh => (mesh.NetworkName, mesh.NetworkKey, mesh.SignalingUrl) = ("family", key, url));

            // The code that both share is optimized first, so that the order does not matter.
            await Task.WhenAll(AskAsync(shop, new(), run.Size(12, 0.1)), AskAsync(plain, new(), run.Size(12, 0.1)));
            Figure baseline = await run.MeasureAsync("requests, private (baseline)", Unit.PerSecond, timer => AskAsync(plain, timer, run.Size(2, 0.1)));
            return (
                baseline, await run.MeasureAsync("requests, managed", Unit.PerSecond, timer => AskAsync(shop, timer, run.Size(2, 0.1)), baseline));
        }
        finally
        {
            await Task.WhenAll(hosts.Select(host => host.StopAsync()));
            hosts.ForEach(host => host.Dispose());
        }

        async Task<IPeerPigeonMesh> StartAsync(Action<MeshOptions> configure)
        {
            HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
            builder.Services.AddPeerPigeon(configure);
            hosts.Add(builder.Build());
            await hosts[^1].StartAsync();
            IPeerPigeonMesh mesh = hosts[^1].Services.GetRequiredService<IPeerPigeonMesh>();
            if (mesh.GetStatus().Name == "office")
                mesh.Handle<Sample, Sample>("echo", (request, _) => Task.FromResult(request));
            return mesh;
        }
    }

    private static async Task AskAsync(IPeerPigeonMesh mesh, RoundTimer timer, double seconds)
    {
        Sample request = new(0, new('x', 80));
        var watch = Stopwatch.StartNew();
        timer.Start();
        int[] counts = await Task.WhenAll(Enumerable.Range(0, Callers).Select(async _ =>
        {
            var count = 0;
            for (; count == 0 || watch.Elapsed.TotalSeconds < seconds; count++)
                await mesh.AskAsync<Sample>(To.Name("office"), "echo", request);
            return count;
        }));
        timer.Stop(counts.Sum());
    }
}
