using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Formats.Tar;
using Akka.Actor;
using PeerPigeon.Actors;

namespace PeerPigeon.TestKit.Tests.LifeCycle;

/// <summary>A test peer and a real host behave alike. Each subclass runs these tests in one kind of world.</summary>
public abstract class LifeCycleTests
{
    private static readonly TimeSpan Work = TimeSpan.FromMilliseconds(200), Lifetime = TimeSpan.FromHours(1);
    private static readonly CallOptions Patient = new() { Timeout = TimeSpan.FromMinutes(2) };
    private static readonly To Office = To.Name("office");

    /// <summary>A peer with a state directory.</summary>
    protected interface IPeer
    {
        IPeerPigeonMesh Mesh { get; }

        IActorRef Mediator { get; }

        TimeProvider Time { get; }

        Task StartAsync();

        Task StopAsync();
    }

    protected abstract TestHub Hub { get; }

    // The metrics belong to the process, and the subclasses run in parallel.
    private string Network => GetType().Name;

    [Fact]
    public async Task Fallback_choice_survives_a_restart()
    {
        IPeer shop = await AddPeerAsync("shop");
        Assert.True(shop.Mesh.GetStatus().AllowGlobalFallback);
        shop.Mesh.SetAllowGlobalFallback(false);

        await shop.StopAsync();
        await shop.StartAsync();

        Assert.False(shop.Mesh.GetStatus().AllowGlobalFallback);
    }

    [Fact]
    public async Task Peer_connects_to_the_first_of_its_listed_hubs_and_fails_over_to_the_next()
    {
        TestHub primary = AddHub("primary");
        TestHub spare = AddHub("spare");

        IPeer shop = await AddPeerAsync("shop", options => options.SignalingUrls = [primary.Address, spare.Address]);
        await WaitUntilAsync(() => shop.Mesh.GetStatus().Connected);
        Assert.Equal(primary.Address, shop.Mesh.GetStatus().SignalingUrl);

        primary.Crash();
        await WaitUntilAsync(() => shop.Mesh.GetStatus() is { Connected: true } status && status.SignalingUrl == spare.Address);
    }

    [Fact]
    public async Task Status_names_the_hub_before_the_peer_connects()
    {
        IPeer shop = await AddPeerAsync("shop", options => options.AutoConnect = false);

        MeshStatus status = shop.Mesh.GetStatus();

        Assert.Equal((false, Hub.Address), (status.Hub.Connected, status.Hub.Url));
    }

    [Fact]
    public async Task Peer_with_a_state_directory_can_be_backed_up()
    {
        IPeer shop = await AddPeerAsync("shop");
        using MemoryStream archive = new();

        MeshBackup backup = await RunAsync(() => shop.Mesh.BackUpAsync(archive));

        archive.Position = 0;
        await using TarReader entries = new(archive);
        Assert.Equal(shop.Mesh.PeerId, backup.PeerId);
        Assert.Equal("peerpigeon-backup.json", (await entries.GetNextEntryAsync())?.Name);
    }

    [Fact]
    public async Task Metrics_report_a_peer_until_it_has_stopped()
    {
        IPeer shop = await AddPeerAsync("shop");
        await WaitUntilAsync(() => shop.Mesh.GetStatus().Connected);
        Assert.Equal([1], Measure("peerpigeon.mesh.hub.sessions"));

        await shop.StopAsync();

        Assert.Empty(Measure("peerpigeon.mesh.hub.sessions"));
    }

    [Fact]
    public async Task Clean_stop_lets_a_running_handler_reply()
    {
        (IPeer shop, IPeer office) = await AddLinkedPeersAsync();
        ConcurrentQueue<int> begun = HandleSlowly(office, "double");
        Task<int> reply = Begin(() => shop.Mesh.AskAsync<int>(Office, "double", 21, Patient));
        await WaitUntilAsync(() => !begun.IsEmpty);

        await office.StopAsync();

        Assert.Equal(42, await RunAsync(() => reply));
    }

    [Fact]
    public async Task Clean_stop_sends_what_an_actor_has_left_with_the_mediator()
    {
        (IPeer shop, IPeer office) = await AddLinkedPeersAsync();
        ConcurrentQueue<string?> received = [];
        office.Mesh.MessageReceived += (_, message) => received.Enqueue(message.GetContent<string>());
        string[] lastWords = [.. Enumerable.Range(0, 20).Select(number => $"word {number}")];

        foreach (string word in lastWords)
            shop.Mediator.Tell(new MeshPubSub.Broadcast(word), ActorRefs.NoSender);
        await shop.StopAsync();

        await WaitUntilAsync(() => received.Count >= lastWords.Length);
        Assert.Equal(lastWords.ToHashSet<string?>(), [.. received]);
    }

    [Fact]
    public async Task Durable_message_that_is_handled_during_a_clean_stop_is_not_delivered_again()
    {
        (IPeer shop, IPeer office) = await AddLinkedPeersAsync();
        ConcurrentQueue<int> beforeStop = HandleSlowly(office, "orders");
        await RunAsync(() => shop.Mesh.EnqueueAsync(Office, "orders", 1, Lifetime));
        await WaitUntilAsync(() => !beforeStop.IsEmpty);

        await office.StopAsync();
        await office.StartAsync();
        ConcurrentQueue<int> afterStop = HandleSlowly(office, "orders");
        await RunAsync(() => shop.Mesh.EnqueueAsync(Office, "orders", 2, Lifetime));

        await WaitUntilAsync(() => afterStop.Contains(2));
        Assert.Equal([1, 2], beforeStop.Concat(afterStop));
    }

    [Fact]
    public async Task Calls_fail_after_a_clean_stop()
    {
        IPeer shop = await AddPeerAsync("shop");
        IPeerPigeonMesh mesh = shop.Mesh;

        await shop.StopAsync();

        MeshException error = await Assert.ThrowsAsync<MeshException>(() => RunAsync(() => mesh.SendMessageAsync("too late")));
        Assert.Equal(MeshErrors.NotConnected, error.Code);
    }

    protected abstract TestHub AddHub(string name);

    protected abstract IPeer CreatePeer(string name, Action<MeshOptions> configure);

    /// <summary>Starts a call in the world, without waiting for it.</summary>
    protected abstract Task<T> Begin<T>(Func<Task<T>> call);

    protected abstract Task WaitUntilAsync(Func<bool> isSo);

    private static ConcurrentQueue<int> HandleSlowly(IPeer peer, string topic)
    {
        ConcurrentQueue<int> begun = [];
        TimeProvider time = peer.Time;
        peer.Mesh.Handle<int, int>(topic, async (number, cancel) =>
        {
            begun.Enqueue(number);
            await Task.Delay(Work, time, cancel);      // the tests also hold if it ends before the stop begins
            return 2 * number;
        });
        return begun;
    }

    private async Task<T> RunAsync<T>(Func<Task<T>> call)
    {
        Task<T> result = Begin(call);
        await WaitUntilAsync(() => result.IsCompleted);
        return await result;
    }

    private async Task<IPeer> AddPeerAsync(string name, Action<MeshOptions>? configure = null)
    {
        IPeer peer = CreatePeer(name, options =>
        {
            options.NetworkName = Network;
            options.Name = name;
            options.StatePath = "state";
            configure?.Invoke(options);
        });
        await peer.StartAsync();
        return peer;
    }

    private async Task<(IPeer Shop, IPeer Office)> AddLinkedPeersAsync()
    {
        IPeer shop = await AddPeerAsync("shop", options => options.AllowGlobalFallback = false);
        IPeer office = await AddPeerAsync("office", options => options.AllowGlobalFallback = false);
        await WaitUntilAsync(() => shop.Mesh.FindMembers(Office).Count == 1 && office.Mesh.GetPeers().Count == 1);
        return (shop, office);
    }

    private List<long> Measure(string metric)
    {
        List<long> values = [];
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == metric)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) =>
        {
            if (Network.Equals(tags[0].Value))
                values.Add(value);
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return values;
    }
}
