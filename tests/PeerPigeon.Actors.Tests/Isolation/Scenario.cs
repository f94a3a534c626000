using System.Text;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests.Isolation;

/// <summary>Moves peers between open, private and managed networks at random, with calls just before and after each move.</summary>
internal sealed class Scenario : IDisposable
{
    public const int MaxAdditions = 1000;

    private const int Steps = 60;

    private static readonly string[] Open = ["work", "family", "global"], Private = ["vault", "safe"], Managed = ["chain"];
    private static readonly string[] Networks = [.. Open, .. Private, .. Managed];

    private readonly TestWorld _world;
    private readonly Random _random;
    private readonly Ledger _ledger;
    private readonly Workload _workload;
    private readonly Audit _audit;
    private readonly List<Application> _runs = [];
    private readonly TestService? _service;
    private readonly Dictionary<string, MeshOptions> _rooms = new(StringComparer.Ordinal);

    /// <param name="seed">Determines the run.</param>
    /// <param name="trace">Receives each event.</param>
    /// <param name="usesRooms">Whether the peers are rooms of one service, which close and open instead of stopping and starting.</param>
    public Scenario(ulong seed, TextWriter? trace, bool usesRooms)
    {
        // Without damping, peers fall back as often late in the run as early.
        _world = new(seed, "akka { stdout-loglevel = OFF, loggers = [] }\npeerpigeon.fallback.flap-window = 0");
        (_random, _ledger) = (new((int)seed), new(_world.Time, trace));
        (_workload, _audit) = (new(_ledger, _random, _runs), new(_world, _ledger, _runs));
        _world.Links.Tap = OnFrame;
        _service = usesRooms ? _world.AddService() : null;
    }

    /// <summary>The latest run of each peer.</summary>
    private Application[] Current => [.. _runs.Where(run => run == _runs.FindLast(other => other.Name == run.Name))];

    /// <summary>The amount that marks an addition to a counter with its network.</summary>
    public static long UnitOf(NetworkName network) => (long)Math.Pow(MaxAdditions, Array.IndexOf(Networks, network.Value) % 5);

    public Ledger Run()
    {
        AddPeers();
        for (var i = 0; i < Steps; i++)
        {
            // The first peer stays in "global", so that every leak has a witness.
            Step(Pick(Current[1..]));
            Do(() => _workload.Burst(Pick([.. Current.Where(app => app.IsConnected)])));
            Pass(Pick([0, 0.01, 0.3, 2, 6, 15]));
        }

        foreach (Application stopped in Current.Where(app => !app.IsConnected))
            Restart(stopped);
        RunJob();
        for (var round = 0; round < Open.Length; round++)
            Gather(round);
        _audit.CheckMessages(_workload.Confirmed);
        return _ledger;
    }

    public void Dispose() => _world.Dispose();

    private static string[] NetworksOf(Application app) => Array.Find([Open, Private, Managed], names => names.Contains(app.Home.Value))!;

    private void AddPeers()
    {
        string key = NetworkKey.Create(_random).ToText();
        Add("stranger", mesh => mesh.NetworkName = "global");
        Add("anna", mesh => (mesh.NetworkName, mesh.NodeType) = ("work", Pick([NodeType.Member, NodeType.Server])));
        Add("ben", mesh => (mesh.NetworkName, mesh.NodeType) = (Pick(Open), NodeType.Leaf));
        Add("cleo", mesh => mesh.NetworkName = "family");
        Add("dora", mesh => (mesh.NetworkName, mesh.NetworkKey) = ("vault", key));
        Add("emil", mesh => (mesh.NetworkName, mesh.NetworkKey) = (Pick(Private), key));
        Application office = Add("office", mesh => (mesh.NetworkName, mesh.NodeType) = ("chain", NodeType.Server), _world.AddFirstAdmin);
        string invitation = _world.Run(() => office.Mesh.Roster.InviteAsync("shop", ["shop"]));
        Application shop = Add("shop", mesh => (mesh.Invitation, mesh.NodeType) = (invitation, Pick([NodeType.Member, NodeType.Leaf])));
        _world.WaitUntil(() => shop.Mesh.Roster.State == MeshRoster.Admission.Member);
    }

    private Application Add(string name, Action<MeshOptions> configure, Func<Action<MeshOptions>, TestPeer>? add = null) => Attach(
        name,
        (add ?? AddPeer)(mesh =>
        {
            (mesh.Name, mesh.StatePath, mesh.AllowGlobalFallback, mesh.Buckets) = (name, name, true, ["default", Watchers.Bucket]);
            mesh.Tags["site"] = name;
            configure(mesh);
        }));

    private TestPeer AddPeer(Action<MeshOptions> configure)
    {
        if (_service is null)
            return _world.AddPeer(configure);
        MeshOptions options = new();
        configure(options);
        _rooms[options.Name!] = options;
        return OpenRoom(options.Name!);
    }

    private TestPeer OpenRoom(string name)
    {
        MeshHandle room = _world.Run(() => _service!.Registry.OpenAsync(name, _rooms[name]));
        return _world.Peers.Single(peer => peer.Mesh == room.Mesh);
    }

    private Application Attach(string name, TestPeer peer)
    {
        Application app = new(_world, peer, name, _ledger);
        _ledger.Trace($"{app} ({peer.Id}) starts in '{app.Home}'");
        _runs.Add(app);
        peer.State!.Disk.Latency = TimeSpan.FromMilliseconds(Pick([0, 4, 40]));
        Pass(0);
        _ = _world.Begin(app.Watchers.WatchRecordAsync);
        return app;
    }

    private void Step(Application app)
    {
        if (!app.IsConnected)
        {
            Restart(app);
            return;
        }

        if (_random.Next(2) == 0)
            ApproachMove(app);
        switch (_random.Next(10))
        {
            case < 3: Do(() => ToggleFallback(app)); break;
            case < 6: Switch(app, Pick(NetworksOf(app))); break;
            case 6: Stop(app, isClean: true); break;
            case 7: Stop(app, isClean: false); break;
            default: Check(app); break;
        }
    }

    // Stops within a few actor messages of the link that completes a fallback or a return.
    private void ApproachMove(Application app)
    {
        if (app.Prohibition is not null || app.Mesh.GetStatus().Fallback.State is not (FallbackPhase.Thin or FallbackPhase.Returning))
            return;
        _world.Runtime.RunUntil(() => app.Mesh.GetPeers().Any(link => link.NetworkName != app.Mesh.NetworkName), TimeSpan.FromSeconds(15));
        _world.Runtime.RunUntilIdle(maxSteps: _random.Next(4));
    }

    private void ToggleFallback(Application app)
    {
        _workload.Burst(app);
        do
        {
            _ledger.Trace($"{app} {(app.Prohibition is null ? "forbids" : "allows")} fallback");
            app.AllowFallback(app.Prohibition is not null);
            _ = _workload.CallAsync(app, Feature.Topic, inGlobal: true);
            _workload.Burst(app);
        }
        while (_random.Next(4) == 0);
    }

    private void Switch(Application app, string network, double share = 0.2) => _world.Run(async () =>
    {
        _ledger.Trace($"{app} leaves '{app.Home}' for '{network}'");
        _workload.Burst(app, share);
        app.EndStay();
        await app.Mesh.DisconnectAsync();
        _workload.Burst(app, share);
        app.Mesh.SetNetworkName(network);
        app.Stays.Add(new(app.Home, _ledger.Now));
        _workload.Burst(app, share);
        Task connecting = app.Mesh.ConnectAsync();
        _workload.Burst(app, share);
        await connecting;
    });

    private void Stop(Application app, bool isClean)
    {
        _ledger.Trace($"{app} {(isClean ? "stops" : "crashes")}");
        Do(() => _workload.Burst(app));
        app.EndStay();
        if (isClean && _service?.Registry.Rooms.SingleOrDefault(room => room.Name == app.Name) is { } handle)
            _world.Run(() => handle.DisposeAsync().AsTask());
        else if (isClean)
            app.Peer.Leave();
        else
            app.CrashedAt = _ledger.Now;
        app.Peer.Crash();
    }

    private Application Restart(Application app)
    {
        if (_rooms.ContainsKey(app.Name))
            return Attach(app.Name, OpenRoom(app.Name));
        app.Peer.Start();
        return Attach(app.Name, app.Peer);
    }

    private void Check(Application app)
    {
        Pass(1);
        app.Watchers.Compare();
        _audit.CheckListings(app);
    }

    // Nothing else happens meanwhile, so reporting the job's message as lost is not enough.
    private void RunJob()
    {
        string network = Pick(["work", "vault", "chain"]);
        Application[] peers = [.. Current[1..].Where(app => NetworksOf(app).Contains(network))];
        Application job = peers.Single(app => app.Name is "anna" or "dora" or "shop"), service = Pick([.. peers.Where(app => app != job)]);
        Stop(job, isClean: true);
        foreach (Application other in peers.Where(app => app != job))
            Switch(other, other == service ? network : "family");
        Do(() => service.AllowFallback(true));
        _world.WaitUntil(() => service.Mesh.IsUsingGlobalFallback);
        Pass(60);

        job = Restart(job);
        Pass(Pick([0, 1, 4]));
        Mark report = _world.Run(() => _workload.CallAsync(job, Feature.Topic, inGlobal: false));
        Stop(job, isClean: true);
        _ledger.Require(report.SeenBy.Contains(service), Rule.Accounted, "job", $"{service} lacks {report}");
        Restart(job);
    }

    // Brings together all peers that can share a network.
    private void Gather(int round)
    {
        foreach (Application app in Current.Where(app => round < NetworksOf(app).Length && app.Home.Value != NetworksOf(app)[round]))
            Switch(app, NetworksOf(app)[round], share: 0);
        Pass(60);
        Application[][] groups = [.. Current.Where(app => round < NetworksOf(app).Length).GroupBy(app => app.Home, (_, apps) => apps.ToArray())];
        foreach (Application app in groups.SelectMany(members => members))
            Do(() => _workload.Burst(app, share: round == 0 ? 1 : 0.2));
        Pass(130);
        foreach (Application[] members in groups)
        {
            Array.ForEach(members, Check);
            _audit.CheckStored(members);
        }
    }

    private void OnFrame(MemoryLink link, LinkFrame frame)
    {
        if (!System.Text.Unicode.Utf8.IsValid(frame.Payload.Span))
            return;
        string text = Encoding.UTF8.GetString(frame.Payload.Span);
        _ledger.See(text, link.Network, "frame", observer: null);
        foreach (string other in Networks.Where(name => name != link.Network.Value && text.Contains($"\"{name}\"", StringComparison.Ordinal)))
            _ledger.Fail(Rule.Isolated, "frame", $"a link of '{link.Network}' names '{other}': {text}");
    }

    private void Do(Action calls) => _world.Run(() =>
    {
        calls();
        return Task.CompletedTask;
    });

    private void Pass(double seconds) => _world.Advance(TimeSpan.FromSeconds(seconds));

    private T Pick<T>(T[] choices) => choices[_random.Next(choices.Length)];
}
