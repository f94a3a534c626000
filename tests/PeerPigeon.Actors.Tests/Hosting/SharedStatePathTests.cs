using System.ComponentModel.DataAnnotations;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>Replicas with <see cref="MeshOptions.ShareStatePath"/>. The shop sample's check also kills real processes.</summary>
public sealed class SharedStatePathTests : IDisposable
{
    private static readonly TimeSpan Day = TimeSpan.FromDays(1);

    private readonly string _root = Directory.CreateTempSubdirectory("pigeon-shared-").FullName;

    private SharedStatePath Folder => new(_root);

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public void Configured_replicas_take_numbered_directories_and_names()
    {
        using IHost first = Build(isShared: true), second = Build(isShared: true);

        Assert.Equal(("billing-1", KeyIdIn("replica-1")), IdentityOf(first));
        Assert.Equal(("billing-2", KeyIdIn("replica-2")), IdentityOf(second));
    }

    [Fact]
    public void Existing_state_directory_is_taken_first_and_keeps_its_name()
    {
        PeerState.Open(_root).Dispose();

        using IHost first = Build(isShared: true), second = Build(isShared: true);

        Assert.Equal(("billing", KeyIdIn("")), IdentityOf(first));
        Assert.Equal(("billing-1", KeyIdIn("replica-1")), IdentityOf(second));
    }

    [Fact]
    public void Directory_in_use_names_the_option()
    {
        using PeerState other = PeerState.Open(_root);

        Assert.Contains("ShareStatePath", Assert.Throws<IOException>(() => Build(isShared: false)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Simultaneous_starts_get_distinct_numbers_without_gaps()
    {
        const int Replicas = 6;
        using Barrier start = new(Replicas);

        (int Number, PeerState State)[] taken = await Task.WhenAll(Enumerable.Range(0, Replicas).Select(_ => OnOwnThread(() =>
        {
            start.SignalAndWait();
            return Folder.TakeFirstFree();
        })));

        Array.ForEach(taken, one => one.State.Dispose());
        Assert.Equal(Enumerable.Range(1, Replicas), taken.Select(one => one.Number).Order());
    }

    [Fact]
    public async Task Start_waits_for_a_replica_that_is_looking_into_the_free_directory()
    {
        Task<(int Number, PeerState State)> starting;
        using (Folder.WaitForLock())
        using (PeerState.Lock(Folder.PathOf(1)))
        {
            starting = OnOwnThread(Folder.TakeFirstFree);

            // Gives a start that ignores the lock time to end. A slow machine can only hide that fault, and cannot fail the test.
            await Task.WhenAny(starting, Task.Delay(200));
        }

        using PeerState state = (await starting).State;
        Assert.Equal(1, (await starting).Number);
    }

    [Fact]
    public void Existing_directory_is_preferred_to_a_new_one_with_a_lower_number()
    {
        PeerState.Open(Folder.PathOf(3)).Dispose();
        Directory.CreateDirectory(Path.Combine(_root, "replica-02"));
        Directory.CreateDirectory(Path.Combine(_root, "replica-1.bak"));

        using IHost host = Build(isShared: true);

        Assert.Equal("billing-3", IdentityOf(host).Name);
    }

    [Fact]
    public void Damaged_directory_fails_the_start_instead_of_being_skipped()
    {
        File.WriteAllText(Path.Combine(Directory.CreateDirectory(Folder.PathOf(1)).FullName, "peer.json"), "damaged");

        Assert.Throws<InvalidDataException>(() => Build(isShared: true));
    }

    [Fact]
    public void Options_that_belong_to_one_peer_are_refused()
    {
        Action<MeshOptions>[] mistakes =
        [
            options => options.PeerId = new string('a', 40),
            options => options.RequireManagedNetwork = true,
            options => options.Name = new string('n', 60),
        ];

        Assert.All(mistakes, mistake =>
        {
            MeshOptions options = new() { StatePath = _root, ShareStatePath = true };
            mistake(options);
            Assert.Contains("ShareStatePath", Assert.Throws<ValidationException>(options.Validate).Message, StringComparison.Ordinal);
        });
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Replica_drains_an_unused_directory_and_hands_it_back_to_one_that_starts()
    {
        await using HostedNetwork network = await HostedNetwork.StartAsync();
        IHost survivor = await network.HostAsync(Share);
        PeerId former = await LeaveMessagesAsync(network, "jobs", "unhandled");
        TaskCompletionSource handled = new(TaskCreationOptions.RunContinuationsAsynchronously);
        HostedNetwork.Of(survivor).Handle<int, bool>("jobs", (_, _) => Task.FromResult(handled.TrySetResult()));

        ReviewUnusedDirectories(survivor);
        await handled.Task.WaitAsync(HostedNetwork.HangGuard);
        IPeerPigeonMesh successor = HostedNetwork.Of(await network.HostAsync(Share));

        Assert.Equal(former, successor.PeerId);
        Assert.Contains(await successor.Queue.ListAsync(), message => message is { Topic: "unhandled", State: QueueState.Waiting });
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task Failed_message_in_a_drained_directory_is_a_problem_of_the_remaining_replica()
    {
        await using HostedNetwork network = await HostedNetwork.StartAsync();
        IHost survivor = await network.HostAsync(Share);
        IPeerPigeonMesh mesh = HostedNetwork.Of(survivor);
        await LeaveMessagesAsync(network, "jobs");
        mesh.Handle<int, bool>("jobs", (_, _) => throw new IOException("jam"), new() { MaxAttempts = 1 });

        await HostedNetwork.UntilAsync(() =>
        {
            ReviewUnusedDirectories(survivor);
            return Task.FromResult(mesh.GetProblems().Any(problem => problem.Remedy.StartsWith("they have failed", StringComparison.Ordinal)));
        });

        Assert.Contains(Folder.PathOf(2), Assert.Single(mesh.GetProblems()).Detail, StringComparison.Ordinal);
        Assert.False(Folder.IsInUse(2));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Rooms_take_their_own_numbers_and_the_last_deletion_removes_their_folder()
    {
        IConfiguration section = Section(isShared: true);
        await using RoomService first = await RoomService.StartAsync(actors: akka => akka.WithPeerPigeonRooms(section));
        await using RoomService second = await RoomService.StartAsync(actors: akka => akka.WithPeerPigeonRooms(section));
        SharedStatePath room = new(Path.Combine(_root, "rooms", "room-a"));

        await first.Registry.OpenAsync("a", new MeshOptions());
        Assert.Equal("billing-2", (await second.Registry.OpenAsync("a", new MeshOptions())).Mesh.GetStatus().Name);
        Assert.Equal("billing-1", (await second.Registry.OpenAsync("b", new MeshOptions())).Mesh.GetStatus().Name);

        Assert.True(await first.Registry.DeleteAsync("a"));
        Assert.Equal([2], room.ListNumbers());
        Assert.True(await second.Registry.DeleteAsync("a"));
        Assert.False(Directory.Exists(room.PathOf(SharedStatePath.RootNumber)));
        Assert.False(await second.Registry.DeleteAsync("a"));
    }

    private static Task<T> OnOwnThread<T>(Func<T> work) =>
        Task.Factory.StartNew(work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    /// <summary>Takes the place of 30 seconds.</summary>
    private static void ReviewUnusedDirectories(IHost replica)
    {
        MeshHost mesh = Assert.Single(replica.Services.GetRequiredService<OwnedMeshes>().Hosts);
        for (var review = 0; review < UnusedStateDirectories.UnusedReviews; review++)
            mesh.UnusedDirectories!.Review();
    }

    private static (string? Name, PeerId? Id) IdentityOf(IHost host) => (HostedNetwork.Of(host).GetStatus().Name, HostedNetwork.Of(host).PeerId);

    private PeerId? KeyIdIn(string directory) => PeerState.FindKeyId(Path.Combine(_root, directory));

    private void Share(MeshOptions options)
    {
        options.StatePath = _root;
        options.ShareStatePath = true;
    }

    /// <summary>Starts a replica, enqueues jobs that no member handles, and stops it.</summary>
    private async Task<PeerId> LeaveMessagesAsync(HostedNetwork network, params string[] topics)
    {
        IHost host = await network.HostAsync(Share);
        foreach (string topic in topics)
            await HostedNetwork.Of(host).EnqueueAsync(To.Any, topic, 1, Day);
        await host.StopAsync();
        return HostedNetwork.Of(host).PeerId;
    }

    private IConfiguration Section(bool isShared) => new ConfigurationBuilder()
        .AddInMemoryCollection(new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["PeerPigeon:Name"] = "billing",
            ["PeerPigeon:StatePath"] = _root,
            ["PeerPigeon:ShareStatePath"] = $"{isShared}",
        })
        .Build();

    /// <summary>A host whose mesh has taken its directory, and has not started.</summary>
    private IHost Build(bool isShared)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddPeerPigeon(Section(isShared));
        IHost host = builder.Build();
        host.Services.GetRequiredService<IPeerPigeonMesh>();
        return host;
    }
}
