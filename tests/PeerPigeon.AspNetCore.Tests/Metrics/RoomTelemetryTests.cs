using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore.Tests.Fakes;
using PeerPigeon.Hub;

namespace PeerPigeon.AspNetCore.Tests;

/// <summary>The limit counts the rooms of the whole process, so these tests run alone.</summary>
[Trait("Tier", "Commit")]
[Collection(NonParallelTests.Name)]
public sealed class RoomTelemetryTests
{
    [Fact]
    public async Task Rooms_have_their_own_series_up_to_the_limit_and_take_over_a_free_place()
    {
        await using ApiHost host = await RoomHost.StartAsync(RoomHost.ForAll, settings: "peerpigeon.metrics.max-rooms = 40");
        MeshHandle first = await host.OpenAsync("first");
        await Task.WhenAll(Enumerable.Range(2, 39).Select(number => host.OpenAsync($"r{number}")));
        await host.OpenAsync("last");

        string[] full = await LinkSeriesAsync(host);
        await first.DisposeAsync();
        string[] later = await LinkSeriesAsync(host);

        Assert.Equal(41, full.Length);
        Assert.Equal(["peerpigeon_room_links{room=\"(other)\"} 0", "peerpigeon_room_links{room=\"first\"} 0"], full.Except(later));
        Assert.Equal(["peerpigeon_room_links{room=\"last\"} 0"], later.Except(full));
    }

    [Fact]
    public async Task Spans_durations_and_log_scopes_of_a_request_name_the_room()
    {
        ConcurrentQueue<Activity> spans = [];
        using ActivityListener listener = new()
        {
            ShouldListenTo = source => source.Name == MeshActivities.SourceName,
            Sample = (ref _) => ActivitySamplingResult.AllData,
            ActivityStarted = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        await using HubServer hub = await HubServer.StartAsync(new HubServerOptions { Urls = ["http://127.0.0.1:0"] });
        await using ApiHost host = await RoomHost.StartAsync(RoomHost.ForAll);
        using ScopeReader scopes = new();
        host.Services.GetRequiredService<ILoggerFactory>().AddProvider(scopes);
        MeshHandle room = await host.OpenAsync("Acme Ltd");
        await room.Mesh.ConnectAsync(new Uri(hub.Urls[0]));
        room.AddHandler("added", (TopicMessage<int> _) => scopes.Room);
        room.Mesh.Handle<int, string?>("handled", (_, _) => Task.FromResult(scopes.Room));

        Assert.Equal("Acme Ltd", await room.Mesh.AskAsync<string>(room.Mesh.PeerId, "added", 0));
        Assert.Equal("Acme Ltd", await room.Mesh.AskAsync<string>(room.Mesh.PeerId, "handled", 0));

        string[] named = [.. spans.Where(span => span.GetTagItem("peerpigeon.room") is "Acme Ltd").Select(Describe)];
        Assert.Contains("peerpigeon.ask ask send", named);
        Assert.Contains("peerpigeon.process process process", named);
        string metrics = await host.Http.GetStringAsync("/metrics");
        Assert.Matches("messaging_process_duration_seconds_count.*room=\"Acme Ltd\"", metrics);
        Assert.Matches("messaging_client_operation_duration_seconds_count.*room=\"Acme Ltd\"", metrics);
    }

    private static string Describe(Activity span) =>
        $"{span.OperationName} {span.GetTagItem("messaging.operation.name")} {span.GetTagItem("messaging.operation.type")}";

    private static async Task<string[]> LinkSeriesAsync(ApiHost host)
    {
        string metrics = await host.Http.GetStringAsync("/metrics");
        return [.. metrics.Split('\n').Where(line => line.StartsWith("peerpigeon_room_links", StringComparison.Ordinal))];
    }

    /// <summary>Reads the scopes as a provider does when it writes a line.</summary>
    private sealed class ScopeReader : ILoggerProvider, ISupportExternalScope
    {
        private IExternalScopeProvider? _scopes;

        public string? Room
        {
            get
            {
                List<object?> scopes = [];
                _scopes!.ForEachScope((scope, all) => all.Add(scope), scopes);
                IEnumerable<KeyValuePair<string, object?>> properties =
                    scopes.OfType<IEnumerable<KeyValuePair<string, object?>>>().SelectMany(scope => scope);
                return (string?)properties.SingleOrDefault(property => property.Key == "Room").Value;
            }
        }

        public void SetScopeProvider(IExternalScopeProvider scopeProvider) => _scopes = scopeProvider;

        public ILogger CreateLogger(string categoryName) => Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance;

        public void Dispose()
        {
        }
    }
}
