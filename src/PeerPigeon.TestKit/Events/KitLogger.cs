using System.Collections.Immutable;
using Akka.Actor;
using Akka.Event;

namespace PeerPigeon.TestKit;

/// <summary>A standard-output logger that omits the events that a test expects or has muted.</summary>
internal sealed class KitLogger : VirtualTimeLogger
{
    private ImmutableList<LogFilter> _muted = [];

    /// <summary>The system's logger; null if a different one is configured.</summary>
    internal static KitLogger? Of(ActorSystem system) => system.Settings.StdoutLogger as KitLogger;

    internal void Mute(LogFilter filter) => _muted = _muted.Add(filter);

    internal void Unmute(LogFilter filter) => _muted = _muted.Remove(filter);

    /// <inheritdoc />
    protected override void Log(object message)
    {
        if (message is not LogEvent logged || !_muted.Exists(filter => filter.Matches(logged)))
            base.Log(message);
    }
}
