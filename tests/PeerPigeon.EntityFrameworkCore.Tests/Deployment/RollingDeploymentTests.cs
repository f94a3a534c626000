using System.Globalization;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Newtonsoft.Json.Linq;
using Npgsql;
using PeerPigeon.Actors;
using PeerPigeon.Hub;
using Xunit.Abstractions;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Runs the Tenants sample as real processes.</summary>
/// <remarks><c>PIGEON_TENANTS</c> sets the number of tenants (20), and <c>PIGEON_TENANTS_LOGS</c> a directory for the replicas' logs.</remarks>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class RollingDeploymentTests(Postgres postgres, ITestOutputHelper output) : IClassFixture<Postgres>, IAsyncLifetime
{
    private const int ReplicaCount = 3, OrdersPerSecond = 20;

    private static readonly int TenantCount = int.Parse(Environment.GetEnvironmentVariable("PIGEON_TENANTS") ?? "20", CultureInfo.InvariantCulture);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds((double)TenantCount / OrdersPerSecond);

    private readonly string _directory = Directory.CreateTempSubdirectory("tenants-").FullName;
    private readonly List<TenantsProcess> _processes = [];
    private readonly List<TenantTill> _tills = [];
    private HubServer _hub = null!;
    private IHost _tillHost = null!;
    private string _database = "";

    public async Task InitializeAsync()
    {
        _hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration["PeerPigeon:WebRtc:Bind"] = "127.0.0.1";
        builder.Services.AddAkka("tills", akka => akka
            .ConfigureLoggers(loggers => loggers.LogLevel = Akka.Event.LogLevel.WarningLevel)
            .WithPeerPigeonRooms(builder.Configuration));
        _tillHost = builder.Build();
        await _tillHost.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await SaveLogsAsync();
        await _tillHost.StopAsync();
        _tillHost.Dispose();
        _tills.ForEach(till => till.Dispose());
        _processes.ForEach(process => process.Dispose());
        await _hub.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory, OnPostgres]
    public async Task Sample_till_gets_its_receipt(Provider _)
    {
        TenantsProcess replica = await StartFirstReplicaAsync();
        string keyFile = Path.Combine(_directory, "acme.key");
        await File.WriteAllTextAsync(keyFile, await replica.CallAsync(HttpMethod.Put, "tenants/acme"));

        TenantsProcess till = Run("till", _hub.Urls[0], "acme", keyFile, Path.Combine(_directory, "till"));
        await till.UntilSucceededAsync();

        Assert.Contains("total: 999 cents", till.Lines);
    }

    [Theory, OnPostgres]
    public async Task Tenants_notice_nothing_of_a_rolling_deployment(Provider _)
    {
        Queue<TenantsProcess> replicas = new([await StartFirstReplicaAsync()]);
        for (int i = 0; i < TenantCount; i++)
            await AddTenantAsync(replicas.Peek(), $"tenant-{i}");
        while (replicas.Count < ReplicaCount)
            replicas.Enqueue(await StartReplicaAsync());
        await Polling.UntilAsync(() => _tills.TrueForAll(till => till.Replicas == ReplicaCount), TenantsProcess.HangGuard, "replicas at each till");
        foreach ((int index, TenantTill till) in _tills.Index())
            till.Start(Interval * index / TenantCount, Interval);

        List<TenantTill> remaining = [.. _tills];
        for (int round = 0; round < ReplicaCount; round++)
        {
            // Through the replica that stops last, since until the next read it alone has the new room.
            TenantTill added = await AddTenantAsync(replicas.Last(), $"added-{round}");
            added.Start(TimeSpan.Zero, Interval);
            remaining.Add(added);
            replicas.Enqueue(await StartReplicaAsync());

            TenantTill leaving = _tills[round];
            remaining.Remove(leaving);
            await Task.WhenAll(leaving.StopAsync(), replicas.Last().CallAsync(HttpMethod.Delete, $"tenants/{leaving.Tenant}"));
            await replicas.Dequeue().StopAsync();
        }

        await Task.WhenAll(remaining.Select(till => till.StopAsync()));
        await Polling.UntilAsync(() => remaining.TrueForAll(till => till.HasAllReceipts), TenantsProcess.HangGuard, "receipt for each order");
        Report(remaining);

        Assert.Empty(remaining.SelectMany(till => till.Failures));
        Assert.All(_tills, till => Assert.All(till.Receipts, receipt => Assert.Equal(till.Tenant, receipt.Tenant)));
        foreach (TenantTill till in remaining)
        {
            JArray bookings = JArray.Parse(await replicas.Last().CallAsync(HttpMethod.Get, $"tenants/{till.Tenant}/bookings"));
            Assert.Equal(till.Orders.Order(), bookings.Select(booking => (string)booking["orderId"]!).Order());
        }

        await Polling.UntilAsync(async () => await CountOutboxRowsAsync() == 0 ? "empty" : null, TenantsProcess.HangGuard, "empty outbox");
    }

    private TenantsProcess Run(params string[] arguments)
    {
        TenantsProcess process = new(_database, _hub.Urls[0], arguments);
        _processes.Add(process);
        return process;
    }

    private async Task<TenantsProcess> StartFirstReplicaAsync()
    {
        _database = await postgres.NewDatabaseAsync();
        await Run("create-database").UntilSucceededAsync();
        return await StartReplicaAsync();
    }

    private async Task<TenantsProcess> StartReplicaAsync()
    {
        TenantsProcess replica = Run();
        TimeSpan took = await replica.UntilReadyAsync();
        output.WriteLine($"{DateTime.UtcNow:T} a replica with {_tills.Count} tenants is ready after {took.TotalSeconds:0.0} s");
        return replica;
    }

    private async Task<TenantTill> AddTenantAsync(TenantsProcess replica, string tenant)
    {
        MeshOptions options = new()
        {
            SignalingUrl = new Uri(_hub.Urls[0]),
            NetworkKey = await replica.CallAsync(HttpMethod.Put, $"tenants/{tenant}"),
            StatePath = Path.Combine(_directory, tenant),
        };
        TenantTill till = await TenantTill.OpenAsync(_tillHost.Services.GetRequiredService<MeshRegistry>(), tenant, options);
        _tills.Add(till);
        return till;
    }

    private async Task<long> CountOutboxRowsAsync()
    {
        await using NpgsqlConnection connection = new(_database);
        await connection.OpenAsync();
        await using NpgsqlCommand count = new("SELECT count(*) FROM \"PeerPigeonOutbox\"", connection);
        return (long)(await count.ExecuteScalarAsync())!;
    }

    private async Task SaveLogsAsync()
    {
        if (Environment.GetEnvironmentVariable("PIGEON_TENANTS_LOGS") is not { } directory)
            return;
        Directory.CreateDirectory(directory);
        foreach ((int index, TenantsProcess process) in _processes.Index())
            await File.WriteAllLinesAsync(Path.Combine(directory, $"process-{index}.log"), process.Lines);
    }

    private void Report(List<TenantTill> tills)
    {
        output.WriteLine($"{tills.Sum(till => till.Orders.Count)} orders and requests, {tills.Sum(till => till.Receipts.Count)} receipts");
        double[] seconds = [.. tills.SelectMany(till => till.Latencies).Select(time => time.TotalSeconds).Order()];
        output.WriteLine($"requests: median {seconds[seconds.Length / 2]:0.000} s, slowest {seconds[^1]:0.0} s");
        foreach (string failure in tills.SelectMany(till => till.Failures))
            output.WriteLine(failure);

        // The console logger puts the text of an event on the line after its level.
        IEnumerable<(string Level, string Text)> events = _processes.SelectMany(process => process.Lines.Zip(process.Lines.Skip(1)));
        foreach (var alike in events.Where(one => one.Level.Split(' ') is [_, "warn:" or "fail:", _]).GroupBy(one => one.Level.Split(' ')[2]))
            output.WriteLine($"{alike.Count()} times {alike.Key} {alike.First().Text.Trim()}");
    }
}
