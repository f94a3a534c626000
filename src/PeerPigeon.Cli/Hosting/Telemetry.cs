using Akka.Event;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Logs;
using OpenTelemetry.Metrics;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Hub;
using PeerPigeon.Transport;
using LogLevel = Microsoft.Extensions.Logging.LogLevel;

namespace PeerPigeon.Cli.Hosting;

/// <summary>Exports metrics, traces and logs over OTLP when environment variables such as <c>OTEL_EXPORTER_OTLP_ENDPOINT</c> request it.</summary>
internal sealed class Telemetry : IDisposable
{
    // The rest of the five-second shutdown budget is for leaving the network.
    private const int LastExportMilliseconds = 500;

    private static readonly string[] CertificateVariables = ["OTEL_EXPORTER_OTLP_CERTIFICATE", "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE"];

    // Static, because Akka.NET creates its loggers by type name and cannot pass them dependencies.
    private static volatile ServiceProvider? _logs;

    private readonly MeterProvider? _metrics;
    private readonly TracerProvider? _traces;

    private Telemetry(MeterProvider? metrics, TracerProvider? traces)
    {
        _metrics = metrics;
        _traces = traces;
    }

    /// <summary>Whether logs are exported to a collector.</summary>
    public static bool ExportsLogs => _logs is not null;

    /// <summary>Starts the exporters that the environment requests. By default there are none.</summary>
    /// <param name="variable">Reads a variable of the environment.</param>
    public static Telemetry Start(Func<string, string?> variable)
    {
        if (string.Equals(variable("OTEL_SDK_DISABLED"), "true", StringComparison.OrdinalIgnoreCase))
            return new(null, null);
        // The exporter reads its own variables; this code only decides whether to create it.
        MeterProvider? metrics = IsEnabled("METRICS", variable)
            ? Sdk.CreateMeterProviderBuilder()
                .SetResourceBuilder(Resource())
                .AddMeter($"{MeshMeters.Prefix}*", "System.Runtime")
                .AddOtlpExporter(Connect)
                .Build()
            : null;
        TracerProvider? traces = IsEnabled("TRACES", variable)
            ? Sdk.CreateTracerProviderBuilder()
                .SetResourceBuilder(Resource())
                .AddSource(MeshActivities.SourceName, "Microsoft.AspNetCore")
                .AddOtlpExporter(Connect)
                .Build()
            : null;
        if (IsEnabled("LOGS", variable))
            _logs = StartLogs();
        // Meters are created on first use, so force that now.
        _ = MeshMeters.Count + HubMeters.Count;
        return new(metrics, traces);
    }

    /// <summary>Exports a host's logs from level Information (the web server's from Warning), if a collector is configured.</summary>
    public static void Configure(ILoggingBuilder logging)
    {
        if (_logs?.GetRequiredService<ILoggerProvider>() is not { } provider)
            return;
        logging.SetMinimumLevel(LogLevel.Information).AddProvider(provider);
        logging.AddFilter<OpenTelemetryLoggerProvider>("Microsoft", LogLevel.Warning);
    }

    /// <summary>Exports an actor's log event, if a collector is configured.</summary>
    public static void Log(LogEvent logged)
    {
        if (_logs is { } logs)
            ActorLogRecord.Write(logs.GetRequiredService<ILoggerFactory>(), logged);
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _logs, null) is { } logs)
        {
            logs.GetService<LoggerProvider>()?.Shutdown(LastExportMilliseconds);
            logs.Dispose();
        }

        _metrics?.Shutdown(LastExportMilliseconds);
        _traces?.Shutdown(LastExportMilliseconds);
        _metrics?.Dispose();
        _traces?.Dispose();
    }

    private static ServiceProvider StartLogs() => new ServiceCollection()
        .AddLogging(static logging => logging.SetMinimumLevel(LogLevel.Information).AddOpenTelemetry(static options =>
        {
            options.SetResourceBuilder(Resource());
            options.IncludeFormattedMessage = true;
            options.AddOtlpExporter(Connect);
        }))
        .BuildServiceProvider();

    private static void Connect(OtlpExporterOptions exporter)
    {
        // Only the exporter's own client loads the certificates that these variables name.
        if (CertificateVariables.Any(static name => Environment.GetEnvironmentVariable(name) is { Length: > 0 }))
            return;
        exporter.HttpClientFactory = () =>
        {
            ProxyHandler handler = new(new(), static sockets => sockets.AllowAutoRedirect = true);
            return new(handler) { Timeout = TimeSpan.FromMilliseconds(exporter.TimeoutMilliseconds) };
        };
    }

    private static bool IsEnabled(string signal, Func<string, string?> variable) => variable($"OTEL_{signal}_EXPORTER") switch
    {
        "none" => false,
        "otlp" => true,
        _ => !string.IsNullOrEmpty(variable("OTEL_EXPORTER_OTLP_ENDPOINT"))
            || !string.IsNullOrEmpty(variable($"OTEL_EXPORTER_OTLP_{signal}_ENDPOINT")),
    };

    // OTEL_SERVICE_NAME and OTEL_RESOURCE_ATTRIBUTES override these values.
    private static ResourceBuilder Resource() => ResourceBuilder.CreateEmpty()
        .AddService("pigeon", serviceVersion: Transport.ProductVersion.Text)
        .AddTelemetrySdk()
        .AddEnvironmentVariableDetector();
}
