using Akka.Actor;
using Akka.Event;
using Akka.Hosting.Logging;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>
/// Extends Akka.Hosting's logger so that PeerPigeon's log events keep their categories and event ids (<see cref="MeshLog"/>).
/// </summary>
internal sealed class HostLogger : LoggerFactoryLogger
{
    private readonly ILoggerFactory _loggers = Context.System.Settings.Setup.Get<LoggerFactorySetup>().Value.LoggerFactory;

    /// <inheritdoc />
    protected override void Log(LogEvent log, ActorPath path)
    {
        if (log.LogClass?.Namespace?.StartsWith(nameof(PeerPigeon), StringComparison.Ordinal) == true)
            ActorLogRecord.Write(_loggers, log);
        else
            base.Log(log, path);
    }
}
