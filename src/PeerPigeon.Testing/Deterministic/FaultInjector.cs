using Akka.Actor;
using Akka.Event;

namespace PeerPigeon.TestKit;

/// <summary>Makes any actor throw inside its own message handler, so that its supervisor handles the failure like a real one.</summary>
/// <remarks>An actor publishes an unhandled message to the event stream synchronously, and this subscriber throws during that call.</remarks>
internal sealed class FaultInjector : MinimalActorRef
{
    private readonly ActorSystem _system;

    public FaultInjector(ActorSystem system)
    {
        ArgumentNullException.ThrowIfNull(system);
        _system = system;
        Provider = ((ExtendedActorSystem)system).Provider;
        Path = new RootActorPath(Provider.DefaultAddress) / "fault-injector";
        system.EventStream.Subscribe(this, typeof(UnhandledMessage));
        system.EventStream.Subscribe(this, typeof(Error));
    }

    /// <summary>Exceptions that actors threw and that were not injected.</summary>
    public List<string> UnexpectedFaults { get; } = [];

    /// <inheritdoc />
    public override ActorPath Path { get; }

    /// <inheritdoc />
    public override IActorRefProvider Provider { get; }

    /// <summary>Sends the selected actors a message that makes them throw.</summary>
    /// <param name="path">One actor, or several by a wildcard.</param>
    public void Fail(string path) => _system.ActorSelection(path).Tell(new Fault(), ActorRefs.NoSender);

    /// <inheritdoc />
    protected override void TellInternal(object message, IActorRef sender)
    {
        if (message is UnhandledMessage { Message: Fault, Recipient: var actor })
            throw new InjectedFaultException($"{actor.Path} was made to throw");
        if (message is Error { Cause: { } cause and not InjectedFaultException, LogSource: var source })
            UnexpectedFaults.Add($"{source}: {cause}");
    }

    private sealed class Fault;
}

/// <summary>The exception that <see cref="FaultInjector"/> makes an actor throw.</summary>
internal sealed class InjectedFaultException(string message) : Exception(message);
