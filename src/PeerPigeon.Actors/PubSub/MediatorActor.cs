using System.Runtime.ExceptionServices;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.PubSub;

namespace PeerPigeon.Actors;

/// <summary>Translates the messages of <see cref="MeshPubSub"/> into calls of the mesh, and ends the registrations of stopped actors.</summary>
internal sealed class MediatorActor(IPeerPigeonMesh mesh, string? room) : UntypedActor
{
    private readonly ILoggingAdapter _log = RoomLog.Wrap(Context.GetLogger(), room);
    private readonly Dictionary<Registration, (IRegistration Command, SubscriberMailbox Mailbox, CancellationTokenSource Stop)> _active = [];
    private readonly Dictionary<IActorRef, CancellationTokenSource> _watched = [];

    public static Props Props(IPeerPigeonMesh mesh, string? room) => ActorFactory<MediatorActor>.Props(() => new MediatorActor(mesh, room));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case IMediatorCall m: _ = ReplyAsync(m, m.RunAsync(mesh), ReplyTo); break;
            case IRegistration m: OnRegister(m); break;
            case MeshPubSub.Unsubscribe m: OnUnsubscribe(m); break;
            case MeshPubSub.UnsubscribeFromMessages m: OnUnsubscribe(m); break;
            case Terminated m: OnTerminated(m.ActorRef); break;
            default: Unhandled(message); break;
        }
    }

    protected override void PostStop() => EndAll(_ => true);

    private IActorRef? ReplyTo => Sender.IsNobody() ? null : Sender;

    private void OnRegister(IRegistration command)
    {
        Registration key = command.Key;
        try
        {
            IRegistration? earlier = _active.GetValueOrDefault(key).Command;
            if (earlier is not null && earlier.GetType() != command.GetType())
                throw Conflict(earlier, command);
            // A restarted actor registers again. It keeps its queued messages, but needs the current state again.
            if (key.Kind == RegistrationKind.Events || !command.Equals(earlier))
                Start(command);
            if (key.Topic is not null)
                ReplyTo?.Tell(new MeshPubSub.SubscribeAck(key.Topic, key.Actor));
            else if (key.Kind == RegistrationKind.Messages)
                ReplyTo?.Tell(new MeshPubSub.SubscribeToMessagesAck(key.Actor));
        }
        catch (Exception error) when (error is MeshException or ArgumentException)
        {
            // Logged too, because few actors handle a reply that they do not expect.
            Fail(command, error, ReplyTo, mustLog: true);
        }
    }

    // A payload does not name its type, so each message would also arrive as an empty value of the other type.
    private static MeshException Conflict(IRegistration earlier, IRegistration command) => new(
        MeshErrors.Conflict,
        $"{command.Key.Actor.Path} already receives topic '{command.Key.Topic}' as {earlier.GetType().GenericTypeArguments[0].Name}, and a topic "
        + $"carries one type; use another topic for {command.GetType().GenericTypeArguments[0].Name}, or send Unsubscribe first");

    private void Start(IRegistration command)
    {
        Registration key = command.Key;
        _watched.TryAdd(key.Actor, new CancellationTokenSource());
        Context.Watch(key.Actor);
        var mailbox = new SubscriberMailbox(key.Actor, (ExtendedActorSystem)Context.System, _watched[key.Actor].Token);
        // The successor of a handler can register before the mediator has received Terminated.
        EndAll(other => other == key || (other.Has(key.Topic) && _active[other].Mailbox.IsTerminated));
        var stop = new CancellationTokenSource();

        // A subscription is added by its loop, so a refusal ends that task at once.
        if (command.RunAsync(mesh, mailbox, stop.Token).Exception?.InnerException is MeshException refusal)
            ExceptionDispatchInfo.Throw(refusal);
        _active[key] = (command, mailbox, stop);
    }

    private void OnTerminated(IActorRef actor)
    {
        EndAll(key => key.Actor.Equals(actor));
        if (_watched.Remove(actor, out CancellationTokenSource? terminated))
            terminated.Cancel();
    }

    private void OnUnsubscribe(MeshPubSub.Unsubscribe command)
    {
        EndAll(key => key.Kind != RegistrationKind.Messages && key.Has(command.Topic) && key.Actor.Equals(command.Subscriber));
        ReplyTo?.Tell(new MeshPubSub.UnsubscribeAck(command.Topic, command.Subscriber));
    }

    private void OnUnsubscribe(MeshPubSub.UnsubscribeFromMessages command)
    {
        EndAll(key => key.Kind == RegistrationKind.Messages && key.Actor.Equals(command.Subscriber));
        ReplyTo?.Tell(new MeshPubSub.UnsubscribeAck(Topic: null, command.Subscriber));
    }

    private void EndAll(Func<Registration, bool> matches)
    {
        foreach (Registration key in _active.Keys.Where(matches).ToArray())
        {
            _active[key].Stop.Cancel();
            _active.Remove(key);
        }
    }

    private async Task ReplyAsync(IMediatorCall command, Task<object?> call, IActorRef? replyTo)
    {
        try
        {
            if (await call is { } result)
                replyTo?.Tell(result, ActorRefs.NoSender);
        }
        catch (Exception error)
        {
            bool isAwaited = replyTo is not (null or ActorRefWithCell { Underlying.IsTerminated: true });
            Fail(command, error, isAwaited ? replyTo : null, mustLog: !isAwaited);
        }
    }

    private void Fail(object command, Exception error, IActorRef? replyTo, bool mustLog)
    {
        replyTo?.Tell(new Status.Failure(error, command), ActorRefs.NoSender);
        if (mustLog)
            MeshLog.MediatorCommandFailed.To(_log, command.GetType().Name, error.Message);
    }
}
