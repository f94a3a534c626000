using Akka;
using Akka.Actor;
using Akka.Streams.Dsl;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.PubSub;

namespace PeerPigeon.Actors;

/// <summary>
/// Connects actors and streams to a mesh, in the manner of Akka.NET's <c>DistributedPubSub</c>. Its nested types are the messages of the
/// <see cref="Mediator"/>.
/// </summary>
/// <remarks>This type is also the key of the default mesh's mediator in the <c>ActorRegistry</c>.</remarks>
public sealed partial class MeshPubSub
{
    private static readonly TimeSpan FallbackPoll = TimeSpan.FromMilliseconds(500);

    private readonly IPeerPigeonMesh _mesh;
    private readonly IScheduler _scheduler;

    internal MeshPubSub(ActorSystem system, PeerPigeonMesh mesh, string? actorName, string? room = null)
    {
        _mesh = mesh;
        _scheduler = system.Scheduler;
        // A system actor, so that the user's actors can publish from PostStop.
        Mediator = ((ExtendedActorSystem)system).SystemActorOf(MediatorActor.Props(mesh, room), actorName);
        mesh.View.Ending.Ended.UnsafeRegister(_ => Mediator.Tell(PoisonPill.Instance, ActorRefs.NoSender), null);
    }

    /// <summary>The actor that receives the messages nested in this class. It replies to a failed command with <c>Status.Failure</c>.</summary>
    public IActorRef Mediator { get; }

    /// <summary>Gets the instance for a mesh of the actor system.</summary>
    /// <param name="system">The actor system of the host.</param>
    /// <param name="meshName">The name given to <c>WithPeerPigeon</c> or <c>OpenAsync</c>, if any.</param>
    /// <exception cref="InvalidOperationException">No such mesh has started.</exception>
    /// <example>
    /// <code>
    /// IActorRef mediator = MeshPubSub.Get(system).Mediator;
    /// mediator.Tell(new MeshPubSub.Publish("telemetry.garden", new Reading(21.5m)));
    /// </code>
    /// </example>
    public static MeshPubSub Get(ActorSystem system, string meshName = MeshRegistry.DefaultName) =>
        PubSubExtension.Of(system).Meshes.GetValueOrDefault(meshName) ?? throw new InvalidOperationException(
            $"no mesh{(meshName.Length == 0 ? "" : $" '{meshName}'")} has started in actor system '{system.Name}'; call WithPeerPigeon before "
            + "WithActors, or in a TestWorld pass TestPeer.PubSub to the actor");

    /// <summary>
    /// Emits the messages of a topic on demand. Each materialization is a subscription, which skips ahead if the stream falls too far behind.
    /// </summary>
    /// <remarks>
    /// It gets durable messages only with <see cref="ReceiveOptions.AcceptDurable"/>. Demand for the next element then confirms each one, so the
    /// stream must have no buffer, such as <c>Async</c>, <c>Grouped</c> or a parallel <c>SelectAsync</c>.
    /// </remarks>
    public Source<TopicMessage<T>, NotUsed> Source<T>(string topic, ReceiveOptions? options = null) =>
        Akka.Streams.Dsl.Source.FromGraph(new TopicSourceStage<T>(_mesh.SubscribeAsync<T>(topic, options ?? ReceiveOptions.Default)));

    /// <summary>
    /// Publishes each element, in order. It backpressures while the connections to all subscribers are behind, and during a fallback unless
    /// this peer subscribes itself.
    /// </summary>
    public Sink<T, Task<Done>> Sink<T>(string topic, CallOptions? options = null) => CreateSink<T>(topic, _ => options ?? CallOptions.Default);

    /// <summary>Publishes like <see cref="Sink{T}"/>, and adds headers of its own to each element.</summary>
    /// <param name="topic">The topic.</param>
    /// <param name="headers">Returns the headers of an element. They replace those of the same names in <paramref name="options"/>.</param>
    /// <param name="options">The options of every element.</param>
    public Sink<T, Task<Done>> SinkWithHeaders<T>(string topic, Func<T, IReadOnlyDictionary<string, string>> headers, CallOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(headers);
        CallOptions common = options ?? CallOptions.Default;
        return CreateSink<T>(topic, element => common with { Headers = common.SortedHeaders.SetItems(headers(element)) });
    }

    private Sink<T, Task<Done>> CreateSink<T>(string topic, Func<T, CallOptions> optionsOf)
    {
        Payloads.CheckTopic(topic, allowsWildcards: false);
        return Flow.Create<T>()
            .SelectAsync(1, element => PublishAtHomeAsync(topic, element, optionsOf(element)))
            .ToMaterialized(Akka.Streams.Dsl.Sink.Ignore<Done>(), Keep.Right);
    }

    private async Task<Done> PublishAtHomeAsync<T>(string topic, T element, CallOptions options)
    {
        while (true)
        {
            try
            {
                await _mesh.PublishAsync(topic, element, options);
                return Done.Instance;
            }
            catch (MeshException error) when (error.Code == MeshErrors.HomeAway)
            {
                await _scheduler.DelayAsync(FallbackPoll, CancellationToken.None);
            }
        }
    }
}
