using System.Threading.Channels;
using Akka.Actor;
using Akka.Logger.Serilog;
using PeerPigeon.Hub;
using Serilog;
using Serilog.Core;
using Serilog.Events;

namespace PeerPigeon.Actors.Tests;

/// <summary>Akka.Logger.Serilog writes to a static logger, which no other test uses.</summary>
public sealed class SerilogTests : ILogEventSink
{
    private readonly Channel<LogEvent> _events = Channel.CreateUnbounded<LogEvent>();

    void ILogEventSink.Emit(LogEvent logEvent) => _events.Writer.TryWrite(logEvent);

    [Fact]
    public async Task Event_keeps_its_number_and_name_and_has_no_unnamed_property()
    {
        Log.Logger = new LoggerConfiguration().WriteTo.Sink(this).CreateLogger();
        using var system = ActorSystem.Create("logged", $"akka.loggers = [\"{typeof(SerilogLogger).AssemblyQualifiedName}\"]");
        using CancellationTokenSource guard = new(HostedNetwork.HangGuard);
        await using HubServer hub = await HubServer.StartAsync(new() { Urls = ["http://127.0.0.1:0"] });

        await using MeshHandle room = await MeshRegistry.For(system).OpenAsync("team ", new MeshOptions(), guard.Token);
        await room.Mesh.ConnectAsync(new Uri(hub.Urls[0]), guard.Token);
        LogEvent logged = await _events.Reader.ReadAllAsync(guard.Token).FirstAsync(one => one.Level == LogEventLevel.Warning, guard.Token);

        Assert.Equal(new ScalarValue(MeshLog.NameMistakable.Id.Id), logged.Properties["EventId"]);
        Assert.Equal(new ScalarValue(nameof(MeshLog.NameMistakable)), logged.Properties["EventName"]);
        Assert.Equal(new ScalarValue("team "), logged.Properties["Room"]);
        Assert.DoesNotContain(logged.Properties.Keys, name => name.StartsWith("__", StringComparison.Ordinal));
    }
}
