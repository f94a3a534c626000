using Akka.Actor;
using Akka.Streams.Dsl;
using PeerPigeon.Actors;

namespace Fleet.VirtualTime;

/// <summary>An actor that tracks overheated and offline edges, and answers the topic "alarms". It uses only the mediator and a stream.</summary>
internal sealed class Alarms : ReceiveActor
{
    private readonly MeshPubSub _pubSub;
    private readonly SortedDictionary<string, string> _active = new(StringComparer.Ordinal);

    public Alarms(MeshPubSub pubSub)
    {
        _pubSub = pubSub;
        Receive<TopicMessage<Heat>>(heat => Set($"{heat.Value.Edge} temperature", heat.Value.IsTooHot ? "too hot" : null));
        Receive<MemberLeft>(left => Set(left.Name, "offline"));
        Receive<MemberJoined>(joined => Set(joined.Member.Name, null));
        Receive<MeshPubSub.CurrentState>(state => OnStatus(state.Status));
        Receive<MeshPubSub.NetworkChanged>(changed => OnStatus(changed.Status));
        Receive<object>(message => message is GetAlarms or TopicMessage<GetAlarms>, _ => Sender.Tell(Describe()));
        Receive<MeshPubSub.SubscribeAck>(_ => { });
    }

    protected override void PreStart()
    {
        _pubSub.Mediator.Tell(new MeshPubSub.Subscribe<Heat>("heat", Self));
        _pubSub.Mediator.Tell(new MeshPubSub.Serve<GetAlarms>("alarms", Self));
        _pubSub.Mediator.Tell(new MeshPubSub.SubscribeToEvents(Self));
    }

    private void OnStatus(MeshStatus status) => Set("network", status.IsInFallbackMode ? "in fallback" : null);

    private void Set(string? subject, string? alarm)
    {
        if (subject is null)
            return;
        if (alarm is null)
            _active.Remove(subject);
        else
            _active[subject] = alarm;
    }

    private string[] Describe() => [.. _active.Select(alarm => $"{alarm.Key}: {alarm.Value}")];
}

internal static class AlarmsSetup
{
    private const decimal MaxCelsius = 30;

    /// <summary>Starts the actor, and the stream that turns readings into its input.</summary>
    public static IActorRef StartAlarms(this ActorSystem system, MeshPubSub pubSub)
    {
        _ = pubSub.Source<Reading>("telemetry.*")
            .Select(reading => new Heat(reading.FromName ?? reading.From.ToString(), reading.Value.Celsius > MaxCelsius))
            .RunWith(pubSub.Sink<Heat>("heat"), system);
        return system.ActorOf(Props.Create(() => new Alarms(pubSub)));
    }
}

internal sealed record Heat(string Edge, bool IsTooHot);

internal sealed record GetAlarms;
