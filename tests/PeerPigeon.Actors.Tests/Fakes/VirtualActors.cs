using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors.Common;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>A deterministic actor system with the dependencies of one mesh: fakes instead of sockets, and a real key.</summary>
internal sealed class VirtualActors : IDisposable
{
    private readonly ActorSystem _system;
    private readonly EcdsaPeerKey _key = CreateGreatest();
    private readonly FaultInjector _faults;
    private int _probes;

    public VirtualActors(string settings = "", MeshOptions? options = null, string linkKind = "fake")
    {
        Links = new() { Kind = linkKind };
        Config config = HoconConfig.Parse($"peerpigeon {{ {settings} }}\nakka {{ loglevel = INFO, stdout-loglevel = OFF }}").WithFallback(
            DeterministicRuntime.Config(1));
        _system = ActorSystem.Create("actors", config);
        Time = DeterministicRuntime.Of(_system)!;
        _faults = new(_system);
        var ports = new MeshPorts
        {
            Signaling = Hub,
            Links = [Links],
            Key = _key,
            Cipher = new([]),
            Verifier = new EcdsaSignatureVerifier(),
            NewRandom = new Core.SeededRandom(1).Fork,
            WallClock = () => Time.Now + ClockSkew,
        };
        Mesh = new(_key.Id, ports, MeshSettings.Parse(config, options?.Freeze() ?? new()), new());
    }

    public static NetworkName Team { get; } = NetworkName.Parse("team");

    public DeterministicRuntime Time { get; }

    /// <summary>How far the local peer's clock is ahead.</summary>
    public TimeSpan ClockSkew { get; set; }

    public FakeHub Hub { get; } = new();

    public FakeTransport Links { get; }

    public MeshContext Mesh { get; }

    internal MeshClock Clock => new(Time.Scheduler, Mesh.Ports.WallClock);

    public PeerId Self => Mesh.Self;

    /// <summary>The id of a remote peer. A greater number gives a greater id.</summary>
    public static PeerId Peer(int number) => PeerId.Parse($"{number:x2}{new string('0', 38)}");

    public long Drops(DropReason reason) => Mesh.Counters.Drops(reason);

    public IActorRef Start(Props props, string? name = null)
    {
        IActorRef actor = _system.ActorOf(props, name);
        Time.RunUntilIdle();
        return actor;
    }

    /// <summary>Starts an actor under a parent that records the messages from its child.</summary>
    public (IActorRef Child, Probe Parent) StartBelow(Props props)
    {
        var probe = new Probe();
        IActorRef parent = Start(Props.Create(() => new Parent(props, probe)));
        return (Time.Run(() => parent.Ask<IActorRef>("child", TimeSpan.FromSeconds(1)), TimeSpan.FromSeconds(1)), probe);
    }

    public Probe NewProbe()
    {
        var probe = new Probe();
        probe.Ref = Start(Props.Create(() => new Listener(probe)), $"probe-{++_probes}");
        return probe;
    }

    public void Tell(IActorRef actor, object message, Probe? sender = null)
    {
        actor.Tell(message, sender?.Ref ?? ActorRefs.NoSender);
        Time.RunUntilIdle();
    }

    /// <summary>Collects the warnings logged from now on.</summary>
    public List<string> Warnings()
    {
        List<string> warnings = [];
        _system.EventStream.Subscribe(
            Start(Props.Create(() => new Listener<Warning>(warning => warnings.Add($"{warning.Message}")))), typeof(Warning));
        return warnings;
    }

    /// <summary>Collects the errors logged from now on, including exceptions of handlers.</summary>
    public List<string> Errors()
    {
        List<string> errors = [];
        _system.EventStream.Subscribe(
            Start(Props.Create(() => new Listener<Error>(error => errors.Add($"{error.Message} {error.Cause}")))), typeof(Error));
        return errors;
    }

    /// <summary>Collects the info messages logged from now on.</summary>
    public List<string> Infos()
    {
        List<string> infos = [];
        _system.EventStream.Subscribe(Start(Props.Create(() => new Listener<Info>(info => infos.Add($"{info.Message}")))), typeof(Info));
        return infos;
    }

    /// <summary>Returns the only actor at a path.</summary>
    public IActorRef Find(string path) =>
        Time.Run(
            () => _system.ActorSelection(path).Ask<ActorIdentity>(new Identify(path), Timeout.InfiniteTimeSpan), TimeSpan.FromSeconds(1)).Subject;

    /// <summary>Makes an actor throw in its handler, so that its supervisor handles the failure.</summary>
    public void Fail(string path)
    {
        _faults.Fail(path);
        Time.RunUntilIdle();
    }

    public void Stop(IActorRef actor)
    {
        _system.Stop(actor);
        Time.RunUntilIdle();
    }

    public void Dispose()
    {
        Time.Terminate();
        _key.Dispose();
    }

    private sealed class Listener : ReceiveActor
    {
        public Listener(Probe probe) => ReceiveAny(message =>
        {
            probe.Messages.Add(message);
            probe.LastSender = Sender;
        });
    }

    private sealed class Listener<T> : ReceiveActor
    {
        public Listener(Action<T> heard) => Receive<T>(heard);
    }

    private sealed class Parent : ReceiveActor
    {
        public Parent(Props props, Probe probe)
        {
            IActorRef child = Context.ActorOf(props, "child");
            Receive<string>(_ => Sender.Tell(child));
            ReceiveAny(probe.Messages.Add);
        }
    }

    // The greater id offers and the smaller waits, so with an arbitrary local id the result of a test would depend on the key.
    private static EcdsaPeerKey CreateGreatest()
    {
        while (true)
        {
            EcdsaPeerKey key = EcdsaPeerKey.Create();
            if (key.Id.CompareTo(Peer(0xf0)) > 0)
                return key;
            key.Dispose();
        }
    }
}

/// <summary>Records the messages that an actor receives.</summary>
internal sealed class Probe
{
    public IActorRef Ref { get; set; } = ActorRefs.Nobody;

    public List<object> Messages { get; } = [];

    public IActorRef LastSender { get; set; } = ActorRefs.Nobody;

    public T Only<T>() => Assert.Single(Messages.OfType<T>());

    public IReadOnlyList<T> All<T>() => [.. Messages.OfType<T>()];
}
