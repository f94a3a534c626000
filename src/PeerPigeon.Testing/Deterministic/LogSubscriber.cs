using Akka.Actor;
using Akka.Event;

namespace PeerPigeon.TestKit;

/// <summary>Receives log events while they are published. A logger actor would get them later, and would change the order of a run.</summary>
internal sealed class LogSubscriber : MinimalActorRef
{
    private readonly Action<LogEvent> _onEvent;

    private LogSubscriber(ActorSystem system, string name, Action<LogEvent> onEvent)
    {
        _onEvent = onEvent;
        Provider = ((ExtendedActorSystem)system).Provider;
        Path = new RootActorPath(Provider.DefaultAddress) / name;
    }

    /// <inheritdoc />
    public override ActorPath Path { get; }

    /// <inheritdoc />
    public override IActorRefProvider Provider { get; }

    /// <param name="name">Unique among the subscribers of the system.</param>
    public static void Subscribe(ActorSystem system, string name, Action<LogEvent> onEvent) =>
        system.EventStream.Subscribe(new LogSubscriber(system, name, onEvent), typeof(LogEvent));

    /// <inheritdoc />
    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is LogEvent logged)
            _onEvent(logged);
    }
}
