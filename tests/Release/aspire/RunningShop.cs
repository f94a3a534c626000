using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Text.Json.Nodes;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Testing;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.ShopCheck;

/// <summary>The unchanged AppHost of the shop sample, with its dashboard, and with its data in a temporary directory.</summary>
internal sealed class RunningShop(DistributedApplication app, string data, RecordedLog log) : IAsyncDisposable
{
    private const string Dashboard = "aspire-dashboard";

    private readonly HttpClient _http = new();
    private readonly ConcurrentBag<string> _orders = [];

    /// <summary>The latest state of each process, by the id of its replica.</summary>
    private readonly ConcurrentDictionary<string, ResourceEvent> _replicas = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _ending = new();

    /// <summary>The ids of the orders that ordering has accepted, sorted.</summary>
    public string[] PlacedOrders => [.. _orders.Order(StringComparer.Ordinal)];

    public bool IsVendorTelemetryOff => ReplicasOf(Dashboard).Single().Snapshot.EnvironmentVariables
        .Any(variable => variable is { Name: "DASHBOARD__DEBUGSESSION__TELEMETRYOPTOUT", Value: "True" });

    public static async Task<RunningShop> StartAsync()
    {
        string data = Directory.CreateTempSubdirectory("pigeon-shop-").FullName;
        IDistributedApplicationTestingBuilder builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.AppHost>(
            [$"DataPath={data}", "ASPIRE_DASHBOARD_UNSECURED_ALLOW_ANONYMOUS=true"], (options, _) => options.DisableDashboard = false);
        RecordedLog log = new();
        builder.Services.AddSingleton<ILoggerProvider>(log);
        RunningShop shop = new(await builder.BuildAsync(), data, log);
        try
        {
            await shop.StartAllAsync();
            return shop;
        }
        catch
        {
            await shop.DisposeAsync();
            throw;
        }
    }

    /// <returns>The id of the order's trace.</returns>
    public async Task<string> PlaceOrderAsync()
    {
        string traceId = ActivityTraceId.CreateRandom().ToString();
        using HttpRequestMessage request = new(HttpMethod.Post, new Uri(app.GetEndpoint("ordering", "http"), "/orders?item=tea&price=4.5"));
        request.Headers.Add("traceparent", $"00-{traceId}-{ActivitySpanId.CreateRandom()}-01");
        using HttpResponseMessage response = await _http.SendAsync(request);
        JsonNode? order = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>();
        _orders.Add((string)order!["id"]!);
        return traceId;
    }

    public async Task PlaceOrdersAsync(CancellationToken enough)
    {
        while (!enough.IsCancellationRequested)
        {
            await PlaceOrderAsync();
            await Task.Delay(50, CancellationToken.None);
        }
    }

    /// <summary>Sends SIGKILL to one replica, and to the <c>dotnet run</c> that Aspire has started it with.</summary>
    /// <returns>The id of the replica.</returns>
    public string KillReplica(string service)
    {
        ResourceEvent replica = ReplicasOf(service)[0];
        int pid = Convert.ToInt32(replica.Snapshot.Properties.Single(one => one.Name == "executable.pid").Value, CultureInfo.InvariantCulture);
        using Process process = Process.GetProcessById(pid);
        process.Kill(entireProcessTree: true);
        Console.WriteLine($"killed {replica.ResourceId}, process {pid}");
        return replica.ResourceId;
    }

    /// <summary>Stops all replicas of a service, as the dashboard's button does.</summary>
    public async Task StopAsync(string service)
    {
        await ExecuteAsync(service, KnownResourceCommands.StopCommand);
        await Check.EventuallyAsync(() => ReplicasOf(service).All(HasEnded), $"{service} has stopped");
    }

    public Task StartAsync(string serviceOrReplica) => ExecuteAsync(serviceOrReplica, KnownResourceCommands.StartCommand);

    /// <summary>The order of each row in a service's table, sorted.</summary>
    public string[] ReadOrderIds(string service, string table) => Query(service, $"SELECT lower(OrderId) FROM {table} ORDER BY 1");

    public int CountOutboxRows() => Query("ordering", "SELECT '' FROM PeerPigeonOutbox").Length;

    /// <summary>The state directory that each start of a service's replicas has logged, sorted.</summary>
    public string[] ListTakenDirectories(string service) => [.. log.Lines
        .Where(line => line.Contains($"uses the state directory '{Path.Combine(data, service)}", StringComparison.Ordinal))
        .Select(line => Path.GetFileName(line.Split('\'')[1]))
        .Order(StringComparer.Ordinal)];

    public async Task<Span[]> ReadTraceAsync(string traceId)
    {
        using HttpResponseMessage response = await _http.GetAsync(new Uri(app.GetEndpoint(Dashboard, "http"), $"/api/telemetry/traces/{traceId}"));
        if (response.StatusCode == HttpStatusCode.NotFound)
            return [];
        JsonNode? answer = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonNode>();
        return [.. Span.ReadAll(answer!["data"]!)];
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await app.DisposeAsync();
        _ending.Dispose();
        _http.Dispose();
        Directory.Delete(data, recursive: true);
    }

    private static bool HasEnded(ResourceEvent replica) =>
        KnownResourceStates.TerminalStates.Contains(replica.Snapshot.State?.Text, StringComparer.Ordinal);

    private async Task StartAllAsync()
    {
        _ = WatchAsync();
        await app.StartAsync().WaitAsync(Check.HangGuard);
        await Check.EventuallyAsync(() => IsHealthy("ordering"), "ordering has started after its subscribers");
    }

    private async Task WatchAsync()
    {
        await foreach (ResourceEvent change in app.ResourceNotifications.WatchAsync(_ending.Token))
            _replicas[change.ResourceId] = change;
    }

    private ResourceEvent[] ReplicasOf(string name) => [.. _replicas.Values.Where(one => one.Resource.Name == name || one.ResourceId == name)];

    private bool IsHealthy(string name) => ReplicasOf(name) is [_, ..] replicas
        && replicas.All(replica => replica.Snapshot.HealthStatus == HealthStatus.Healthy);

    private async Task ExecuteAsync(string name, string command)
    {
        ResourceCommandService commands = app.Services.GetRequiredService<ResourceCommandService>();
        foreach (ResourceEvent replica in ReplicasOf(name))
        {
            ExecuteCommandResult result = await commands.ExecuteCommandAsync(replica.ResourceId, command);
            Check.That(result.Success, $"Aspire accepts '{command}' for {replica.ResourceId}");
        }
    }

    private string[] Query(string service, string sql)
    {
        using SqliteConnection connection = new($"Data Source={Path.Combine(data, service)}.db;Pooling=false");
        connection.Open();
        using SqliteCommand command = new(sql, connection);
        using SqliteDataReader rows = command.ExecuteReader();
        List<string> values = [];
        while (rows.Read())
            values.Add(rows.GetString(0));
        return [.. values];
    }
}
