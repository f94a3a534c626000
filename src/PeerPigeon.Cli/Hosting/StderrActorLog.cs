using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using ActorLevel = Akka.Event.LogLevel;

namespace PeerPigeon.Cli.Hosting;

/// <summary>
/// What actors log, in the form of <see cref="StderrLog"/>, since standard output belongs to events; and to a collector, where one is asked for.
/// </summary>
internal sealed class StderrActorLog : ReceiveActor, IRequiresMessageQueue<ILoggerMessageQueueSemantics>
{
    /// <summary>The setting that says what goes to standard error; a collector may be told more.</summary>
    public const string LeastSetting = "pigeon.stderr-loglevel";

    private readonly ActorLevel _least;

    public StderrActorLog()
    {
        _least = Akka.Event.Logging.LogLevelFor(Context.System.Settings.Config.GetString(LeastSetting) ?? "WARNING");
        Receive<InitializeLogger>(_ => Sender.Tell(new LoggerInitialized()));
        Receive<LogEvent>(OnLogged);
    }

    private void OnLogged(LogEvent logged)
    {
        if (logged.LogLevel() >= _least && !IsForServices(logged) && !IsShownAlready(logged)
            && (_least < ActorLevel.WarningLevel || !IsOfOtherProcesses(logged)))
            Console.Error.WriteLine(
                StderrLog.Line(
                    ActorLogRecord.LevelOf(logged.LogLevel()), logged.LogClass?.Name ?? logged.LogSource, $"{logged.Message}", logged.Cause));
        Telemetry.Log(logged);
    }

    // While another process of a hub is gone, each attempt to reach it is a line. The hub says in one that it is gone. What TLS refuses is told.
    private static bool IsOfOtherProcesses(LogEvent logged) =>
        logged.LogSource.StartsWith("remoting", StringComparison.OrdinalIgnoreCase)
        || (logged.LogClass?.Namespace is { } library && (library.StartsWith("Akka.Cluster", StringComparison.Ordinal)
            || library == "Akka.Remote" || (library == "Akka.Actor" && logged.Cause?.GetType().Namespace == "Akka.Remote")));

    // Standard output reports it too, and on a terminal both lines would stand together.
    private static bool IsShownAlready(LogEvent logged) => !Console.IsErrorRedirected && !Console.IsOutputRedirected
        && logged.GetParameters().OfType<EventId>().FirstOrDefault() == MeshLog.PeerUnreachable.Id;

    // The remedy that it names is an option in code; whoever types has a flag, and sees where the peer is.
    private static bool IsForServices(LogEvent logged) => logged.GetParameters().OfType<EventId>().FirstOrDefault() == MeshLog.FellBackUnasked.Id;
}
