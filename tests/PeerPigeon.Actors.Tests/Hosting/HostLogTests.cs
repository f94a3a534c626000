using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using PeerPigeon.Hub;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace PeerPigeon.Actors.Tests;

/// <summary>The log entries that a mesh writes to the host's logging.</summary>
public sealed class HostLogTests
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Mesh_log_entries_have_their_own_category_and_event_id_and_others_keep_those_of_Akka_Hosting()
    {
        await using HubServer hub = await StartHubAsync();
        using var lines = new Lines();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddLogging(logging => logging.AddProvider(lines));
        builder.Services.AddAkka("one", akka => akka
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())
            .WithActors((system, _) => system.Log.Warning("a word of the service"))
            .WithPeerPigeon(mesh => mesh.SignalingUrl = new(hub.Urls[0])));
        using IHost host = builder.Build();

        await host.StartAsync().WaitAsync(HangGuard);
        Line joined = await lines.WaitAsync(line => line.Id == MeshLog.HubJoined.Id), own = await lines.WaitAsync(
            line => line.Text.Contains("a word of the service", StringComparison.Ordinal));
        await host.StopAsync().WaitAsync(HangGuard);

        Assert.Equal(
            (typeof(SignalingActor).FullName, nameof(MeshLog.HubJoined), LogLevel.Information), (joined.Category, joined.Id.Name, joined.Level));
        Assert.Contains(joined.State, property => property is { Key: "Network", Value: "global" });
        Assert.Equal((typeof(ActorSystem).FullName, LogLevel.Warning), (own.Category, own.Level));
    }

    [Fact]
    public async Task Mesh_added_in_one_call_logs_to_the_host()
    {
        await using HubServer hub = await StartHubAsync();
        using var lines = new Lines();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddLogging(logging => logging.AddProvider(lines)).AddPeerPigeon(mesh => mesh.SignalingUrl = new(hub.Urls[0]));
        using IHost host = builder.Build();

        await host.StartAsync().WaitAsync(HangGuard);
        Line joined = await lines.WaitAsync(line => line.Id == MeshLog.HubJoined.Id);
        await host.StopAsync().WaitAsync(HangGuard);

        Assert.Equal(typeof(SignalingActor).FullName, joined.Category);
    }

    private static Task<HubServer> StartHubAsync() => HubServer.StartAsync(new()
    {
        Urls = ["http://127.0.0.1:0"], Config = Hocon.HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }")
    });

    private sealed record Line(string Category, LogLevel Level, EventId Id, string Text, IReadOnlyList<KeyValuePair<string, object?>> State);

    private sealed class Lines : ILoggerProvider
    {
        private readonly BlockingCollection<Line> _lines = [];

        public ILogger CreateLogger(string categoryName) => new Logger(categoryName, _lines);

        public Task<Line> WaitAsync(Func<Line, bool> isMeant) => Task.Run(() =>
        {
            using var stop = new CancellationTokenSource(HangGuard);
            while (true)
            {
                Line line = _lines.Take(stop.Token);
                if (isMeant(line))
                    return line;
                _lines.Add(line, stop.Token);
            }
        });

        public void Dispose() => _lines.Dispose();

        private sealed class Logger(string category, BlockingCollection<Line> lines) : ILogger
        {
            public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

            public bool IsEnabled(LogLevel logLevel) => true;

            public void Log<TState>(
                LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
            {
                if (!lines.IsAddingCompleted)
                    lines.Add(
                        new(category, logLevel, eventId, formatter(state, exception), state as IReadOnlyList<KeyValuePair<string, object?>> ?? []));
            }
        }
    }
}
