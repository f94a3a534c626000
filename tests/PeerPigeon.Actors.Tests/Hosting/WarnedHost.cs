using System.Threading.Channels;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Actors.Tests;

/// <summary>A started host, and the warnings that its actors logged during the start.</summary>
internal sealed class WarnedHost(IHost host, IReadOnlyList<string> warnings) : IAsyncDisposable
{
    private const string EndOfStart = "end of start";

    public IServiceProvider Services => host.Services;

    /// <summary>Each as <c>ID: TEXT</c>.</summary>
    public IReadOnlyList<string> Warnings => warnings;

    public static async Task<WarnedHost> StartAsync(Action<AkkaConfigurationBuilder> configure)
    {
        using WarningLog log = new();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Logging.AddProvider(log);
        builder.Services.AddAkka("service", akka => configure(akka
            .AddHocon("peerpigeon.links = [direct]", HoconAddMode.Prepend)
            .ConfigureLoggers(loggers => loggers.ClearLoggers().AddLoggerFactory())));
        IHost host = builder.Build();
        await host.StartAsync();

        // One actor writes the log in order, so everything from the start precedes this line.
        Akka.Event.LoggingExtensions.Warning(host.Services.GetRequiredService<ActorSystem>().Log, EndOfStart);
        using CancellationTokenSource hang = new(HostedNetwork.HangGuard);
        return new(host, await log.Lines.Reader.ReadAllAsync(hang.Token)
            .TakeWhile(line => !line.Contains(EndOfStart, StringComparison.Ordinal))
            .ToListAsync(hang.Token));
    }

    public async ValueTask DisposeAsync()
    {
        await host.StopAsync();
        host.Dispose();
    }

    private sealed class WarningLog : ILoggerProvider, ILogger
    {
        public Channel<string> Lines { get; } = Channel.CreateUnbounded<string>();

        public ILogger CreateLogger(string categoryName) => this;

        public IDisposable? BeginScope<TState>(TState state) where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter)
        {
            if (IsEnabled(logLevel))
                Lines.Writer.TryWrite($"{eventId.Id}: {formatter(state, exception)}");
        }

        public void Dispose() => Lines.Writer.TryComplete();
    }
}
