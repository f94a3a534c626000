using Akka.Actor;
using Akka.Event;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>A stopping mesh closes its state directory while its actors still run.</summary>
public sealed class StorageCloseTests : IAsyncLifetime
{
    private static readonly TimeSpan HangGuard = HostedNetwork.HangGuard;

    private readonly string _directory = Directory.CreateTempSubdirectory("peerpigeon-").FullName;
    private readonly ActorSystem _system = ActorSystem.Create(
        "closing", HoconConfig.Parse("peerpigeon.links = [direct], akka { loglevel = WARNING, stdout-loglevel = OFF }"));

    private MeshHost _host = null!;

    private IActorRef Storage => _host.Mesh.View.Documents.Actor!;

    public async Task InitializeAsync()
    {
        _host = MeshHost.Create(new() { StatePath = _directory });
        await _host.StartAsync(_system, _system.ActorOf(MeshSupervisor.Props()), new());
        await _host.Mesh.Storage.StoreAsync("first", 1).WaitAsync(HangGuard);
    }

    public async Task DisposeAsync()
    {
        await _system.Terminate();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Load_or_commit_that_comes_after_the_close_is_refused_without_a_warning(bool isLoading)
    {
        using var log = Inbox.Create(_system);
        _system.EventStream.Subscribe(log.Receiver, typeof(Warning));
        await _host.LeaveAsync(CancellationToken.None).WaitAsync(HangGuard);

        // A new home network is loaded like the first one after a start.
        if (isLoading)
            Storage.Tell(new StorageProtocol.MoveHome(NetworkName.Parse("work")));
        object answer = await CountAsync();
        _system.Log.Warning("end of the test");

        Assert.Equal("end of the test", Assert.IsType<Warning>(await log.ReceiveAsync(HangGuard)).Message.ToString());
        Assert.Equal(MeshErrors.NotConnected, Assert.IsType<MeshProtocol.Refused>(answer).Code);
    }

    [Fact]
    public async Task Final_commit_waits_for_changes_that_are_queued_behind_a_running_commit()
    {
        Task<object>[] writes = [.. Enumerable.Range(0, 5).Select(_ => CountAsync())];

        await Storage.Ask(new StorageProtocol.CommitDocuments(), HangGuard);

        Assert.All(writes, write => Assert.True(write.IsCompleted));
        Assert.Equal([1, 2, 3, 4, 5], (await Task.WhenAll(writes)).Select(answer => Assert.IsType<StorageProtocol.Total>(answer).Value));
        await _host.LeaveAsync(CancellationToken.None).WaitAsync(HangGuard);
    }

    private Task<object> CountAsync() => Storage.Ask(new MeshProtocol.UseStorage(new StorageProtocol.Count("visits", 1)), HangGuard);
}
