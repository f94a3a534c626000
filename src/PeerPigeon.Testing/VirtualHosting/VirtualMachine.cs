using Akka.Actor;
using PeerPigeon.ActorKernel;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.TestKit;

/// <summary>Gives the meshes of one run of a <see cref="TestHost"/> the links, disks and time of its world.</summary>
/// <param name="directories">They outlast the run.</param>
internal sealed class VirtualMachine(TestWorld world, TestProcess process, StateDirectories directories) : ISimulatedMachine
{
    private readonly List<TestPeer> _peers = [];
    private readonly Random _random = world.NewRandom();

    public DeterministicRuntime Runtime => world.Runtime;

    public TestProcess Process => process;

    public TestApplication Application { get; } = process.Application;

    /// <summary>Runs the system actors, among them those of all meshes, and the handlers.</summary>
    public RuntimeTaskScheduler SystemProcess { get; } = process.Application.AddScheduler();

    public IReadOnlyList<TestPeer> Peers => _peers;

    public TimeProvider Timers => Application.Time;

    public RuntimeTaskScheduler ProcessOf(IActorRef? actor) =>
        actor is { Path.Elements: ["user", _, ..] } || AkkaInternals.IsOfStream(actor) ? Application.Process : SystemProcess;

    public Guid NewId()
    {
        Span<byte> bytes = stackalloc byte[16];
        _random.NextBytes(bytes);
        return new Guid(bytes);
    }

    public MeshHost CreateMesh(PeerOptions options, string? room)
    {
        if (Application.Process.HasEnded)
            throw new OperationCanceledException($"{process.Name} has crashed");

        // An opening that has failed does not end its mesh.
        if (room is not null && _peers.Find(earlier => earlier.Room == room) is { } failed)
            Remove(failed);

        TestPeer peer = world.AddHostedPeer(this, options, room, directories.Find(options.StatePath, _peers));
        _peers.Add(peer);
        directories.Assign(options.StatePath, peer);
        peer.Host.Mesh.View.Ending.Ended.UnsafeRegister(_ => Remove(peer), null);
        world.OnIdsChanged();
        return peer.Host;
    }

    public bool DeleteState(string? path) => directories.Delete(path, _peers);

    private void Remove(TestPeer peer)
    {
        peer.OnClosed();
        _peers.Remove(peer);
        world.RemoveRoom(peer);
    }
}
