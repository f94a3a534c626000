using System.Collections.Concurrent;
using Akka.Actor;
using PeerPigeon.Hocon;

namespace PeerPigeon.Actors.Tests;

public sealed class DurableThreadTests : IAsyncLifetime
{
    private const int Callers = 64, CallsEach = 2;
    private const string DiskThread = "pigeon-disk";

    private readonly string _directory = Directory.CreateTempSubdirectory("peerpigeon-").FullName;
    private readonly ActorSystem _system = ActorSystem.Create("threads", HoconConfig.Parse("peerpigeon.links = [direct], akka.loglevel = ERROR"));
    private MeshHost _host = null!;

    public Task InitializeAsync()
    {
        _host = MeshHost.Create(new() { StatePath = _directory });
        return _host.StartAsync(_system, _system.ActorOf(MeshSupervisor.Props()), new());
    }

    public async Task DisposeAsync()
    {
        await _host.LeaveAsync(CancellationToken.None);
        await _system.Terminate();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Actor_runs_on_the_disk_threads_and_the_application_never_does()
    {
        IPeerPigeonMesh mesh = _host.Mesh;
        ConcurrentQueue<string?> actorThreads = [], applicationThreads = [];
        _host.Mesh.View.Queue.Finished += (_, _) => actorThreads.Enqueue(Thread.CurrentThread.Name);
        mesh.Handle<int, int>("work", (value, _) =>
        {
            applicationThreads.Enqueue(Thread.CurrentThread.Name);
            return Task.FromResult(value);
        });

        await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => Task.Run(CallAsync))).WaitAsync(HostedNetwork.HangGuard);

        Assert.Equal(DiskThread, Assert.Single(actorThreads.Distinct()));
        Assert.DoesNotContain(DiskThread, applicationThreads);

        async Task CallAsync()
        {
            for (var i = 0; i < CallsEach; i++)
            {
                EnqueuedMessage sent = await mesh.EnqueueAsync(mesh.PeerId, "work", i, TimeSpan.FromHours(1));
                applicationThreads.Enqueue(Thread.CurrentThread.Name);
                await mesh.WaitForReceiptAsync(sent.MessageId);
                applicationThreads.Enqueue(Thread.CurrentThread.Name);
            }
        }
    }
}
