using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using ActorLevel = Akka.Event.LogLevel;

namespace PeerPigeon.Cli.Hosting;

/// <summary>
/// An Akka.NET logger that writes to standard error in the format of <see cref="StderrLog"/>, because standard output is reserved for events. It also
/// exports to a telemetry collector if one is configured.
/// </summary>
internal sealed class StderrActorLog : ReceiveActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    /// <summary>The setting for the minimum level on standard error. A collector may receive lower levels.</summary>
    public const string MinLevelSetting = "pigeon.stderr-loglevel";

    private readonly ActorLevel _minLevel;

    public StderrActorLog()
    {
        _minLevel = Akka.Event.Logging.LogLevelFor(Context.System.Settings.Config.GetString(MinLevelSetting) ?? "WARNING");
        Receive<InitializeLogger>(_ => Sender.Tell(new LoggerInitialized()));
        Receive<LogEvent>(OnLogged);
    }

    private void OnLogged(LogEvent logged)
    {
        if (logged.LogLevel() >= _minLevel && !IsShownAlready(logged)
            && (_minLevel < ActorLevel.WarningLevel || !IsClusterRetryNoise(logged)))
            Console.Error.WriteLine(
                StderrLog.Line(
                    ActorLogRecord.LevelOf(logged.LogLevel()), logged.LogClass?.Name ?? logged.LogSource, $"{logged.Message}", logged.Cause));
        Telemetry.Log(logged);
    }

    // Akka.Remote logs every attempt to reach a lost cluster node, which the hub already reports once. TLS errors are still shown.
    private static bool IsClusterRetryNoise(LogEvent logged) =>
        logged.LogSource.StartsWith("remoting", StringComparison.OrdinalIgnoreCase)
        || (logged.LogClass?.Namespace is { } library && (library.StartsWith("Akka.Cluster", StringComparison.Ordinal)
            || library == "Akka.Remote" || (library == "Akka.Actor" && logged.Cause?.GetType().Namespace == "Akka.Remote")));

    // Standard output reports it too, and on a terminal both lines would appear together.
    private static bool IsShownAlready(LogEvent logged) => !Console.IsErrorRedirected && !Console.IsOutputRedirected
        && ActorLogRecord.IdOf(logged) == MeshLog.PeerUnreachable.Id;
}
