using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;

namespace PeerPigeon.StoredState.Tests;

/// <summary>Two replicas that share a state path. Each has a default mesh and a room, and in both a job that never expires.</summary>
public sealed class Release070ReplicaTests() : SampleTests("0.7.0/replicas")
{
    protected override DateTimeOffset Written => Facts.Written;

    private Facts Facts => field ??= Sample.ReadJson<Facts>("facts.json");

    [Theory]
    [InlineData("shop", "billing/replica-1", "replica-1")]
    [InlineData("shop", "billing/replica-2", "replica-2")]
    [InlineData("acme", "billing/rooms/room-acme/replica-1", "replica-1-room")]
    [InlineData("acme", "billing/rooms/room-acme/replica-2", "replica-2-room")]
    public async Task Disk_has_its_listed_content(string network, string state, string listing)
    {
        IPeerPigeonMesh mesh = await Sample.AddMachine("billing", state).InNetwork(network).StartOfflineAsync();

        Sample.AssertListing(listing, await Listing.OfAsync(mesh));
    }

    [Fact]
    public async Task Each_replica_takes_its_own_directories_and_runs_their_jobs()
    {
        using IHost first = await StartReplicaAsync();
        await AssertJobsRunAsync(first, "replica-1");
        using IHost second = await StartReplicaAsync();
        await AssertJobsRunAsync(second, "replica-2");

        await Task.WhenAll(first.StopAsync(), second.StopAsync());

        Deliveries.AssertNoMore();
    }

    private async Task AssertJobsRunAsync(IHost host, string replica)
    {
        MeshHandle room = await host.Services.GetRequiredService<MeshRegistry>().OpenAsync("acme", new MeshOptions());
        await AssertJobRunsAsync(host.Services.GetRequiredService<IPeerPigeonMesh>(), replica);
        await AssertJobRunsAsync(room.Mesh, $"{replica} of acme");
    }

    private async Task AssertJobRunsAsync(IPeerPigeonMesh mesh, string name)
    {
        Assert.Equal(Facts.Ids[name], mesh.PeerId.ToString());
        AssertDuplicateOf(Facts.Messages[name], await mesh.EnqueueAsync(To.Any, "jobs.own", new Note(name), Timeout.InfiniteTimeSpan, Key(name)));

        // A sender that has been off for over a year makes dead letters of its messages.
        if (DateTimeOffset.UtcNow > Written.AddDays(365))
            await mesh.Queue.RetryAllAsync();

        mesh.Handle<Note, bool>("jobs.own", (note, _) =>
        {
            Deliveries.Add(note.Text);
            return Task.FromResult(true);
        });
        await Deliveries.AssertAsync(name);
        Assert.Empty(mesh.GetStatus().StorageLosses);
    }

    /// <summary>A test machine ignores <c>ShareStatePath</c>, so this starts an ordinary host with the real clock. It never connects.</summary>
    private async Task<IHost> StartReplicaAsync()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>(StringComparer.Ordinal)
        {
            ["PeerPigeon:Name"] = "billing",
            ["PeerPigeon:NetworkName"] = "shop",
            ["PeerPigeon:StatePath"] = Sample.PathOf("billing"),
            ["PeerPigeon:ShareStatePath"] = "true",
            ["PeerPigeon:AllowGlobalFallback"] = "false",
            ["PeerPigeon:AutoConnect"] = "false",
            [Machines.HoconKey] = Machines.ShortCatchUp,
        });
        builder.Services.AddMeshes(builder.Configuration);
        IHost host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
