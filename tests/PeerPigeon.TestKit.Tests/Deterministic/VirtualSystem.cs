using Akka.Actor;
using PeerPigeon.ActorKernel;
using PeerPigeon.Hocon;

namespace PeerPigeon.TestKit.Tests.Deterministic;

/// <summary>A fixture with a deterministic actor system and its runtime.</summary>
internal sealed class VirtualSystem : IDisposable
{
    internal VirtualSystem(ulong seed = 1)
    {
        System = ActorSystem.Create(
            "virtual", HoconConfig.Parse("akka { loglevel = OFF, stdout-loglevel = OFF }").WithFallback(DeterministicRuntime.Config(seed)));
        Runtime = DeterministicRuntime.Of(System)!;
        Runtime.RunUntilIdle();
    }

    internal ActorSystem System { get; }

    internal DeterministicRuntime Runtime { get; }

    internal IActorRef Actor(Action<Script> script, string? name = null) => System.ActorOf(Props.Create(() => new Script(script)), name);

    public void Dispose() => Runtime.Terminate();
}

/// <summary>An actor whose handlers are written in the test.</summary>
public sealed class Script : ReceiveActor, IWithTimers, IWithUnboundedStash
{
    public Script(Action<Script> script) => script(this);

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    public IActorRef Me => Self;

    /// <summary>Null while the actor is being constructed.</summary>
    public IActorRef? From => Sender;

    public IActorContext Ctx { get; } = Context;

    public void On<T>(Action<T> handler) => Receive(handler);

    public void OnAsync<T>(Func<T, Task> handler) => ReceiveAsync(handler);
}
