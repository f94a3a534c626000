using Akka.Actor;
using Akka.Event;
using Akka.TestKit;
using PeerPigeon.ActorKernel;

namespace PeerPigeon.TestKit;

/// <summary>An event stream subscriber that synchronously counts the log events matching a filter, and mutes them while it is subscribed.</summary>
internal sealed class EventCounter : MinimalActorRef, IUnmutableFilter
{
    private readonly ActorSystem _system;
    private readonly LogFilter _filter;

    public EventCounter(ActorSystem system, LogFilter filter)
    {
        _system = system;
        Path = Provider.TempPath();     // the event stream distinguishes subscribers by path
        _filter = filter;
        KitLogger.Of(system)?.Mute(filter);
        system.EventStream.Subscribe(this, typeof(LogEvent));
        system.EventStream.Subscribe(this, typeof(DeadLetter));
    }

    public int Count { get; private set; }

    public override ActorPath Path { get; }

    public override IActorRefProvider Provider => ((ExtendedActorSystem)_system).Provider;

    public void Dispose()
    {
        _system.EventStream.Unsubscribe(this);
        KitLogger.Of(_system)?.Unmute(_filter);
    }

    public void Unmute() => Dispose();

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (Event(message) is not { } logged || !_filter.Matches(logged))
            return;
        Count++;
        if (logged.Cause is { } expected)
            DeterministicRuntime.Of(_system)?.Failures.OnObserved(expected);
    }

    // A dead letter is treated as a warning with the dead letter as its message.
    private static LogEvent? Event(object message) => message switch
    {
        LogEvent logged => logged,
        DeadLetter letter => new Warning(letter.Recipient.Path.ToString(), letter.Recipient.GetType(), letter),
        _ => null,
    };
}
