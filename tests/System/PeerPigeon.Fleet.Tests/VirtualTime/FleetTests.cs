using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using Microsoft.Extensions.Configuration;
using PeerPigeon.Actors;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace Fleet.VirtualTime;

public sealed class FleetTests : IDisposable
{
    private static readonly string[] Names = ["edge-1", "edge-2", "edge-3", "edge-4", "edge-5"];
    private static readonly string Key = NetworkKey.Create(new Random(1)).ToText();

    private readonly TestWorld _world = new(seed: 7);
    private readonly Ledger _ledger = new();
    private readonly TestPeer _officePeer;
    private readonly Dictionary<string, TestPeer> _edges;
    private Office _office;

    public FleetTests()
    {
        _officePeer = AddPeer("office", "office");
        _edges = Names.ToDictionary(name => name, name => AddPeer(name, "edge"), StringComparer.Ordinal);
        _office = StartOffice();
        Array.ForEach(Names, StartEdge);
        _world.WaitUntil(() => _office.Readings.Count == Names.Length);
    }

    public void Dispose()
    {
        _office.Dispose();
        _world.Dispose();
    }

    [Fact]
    public void Office_lists_and_asks_the_edges_that_are_online()
    {
        Assert.Equal(Names, _office.OnlineEdges);

        _edges["edge-1"].Leave();
        _world.Advance(TimeSpan.FromSeconds(30));

        IReadOnlyDictionary<string, EdgeStatus?> statuses = _world.Run(() => _office.AskAllAsync());
        Assert.Equal(Names[1..], statuses.Keys);
        Assert.All(statuses.Values, Assert.NotNull);
        Assert.Equal(MeshErrors.UnknownPeer, Assert.Throws<MeshException>(() => StatusOf("edge-1")).Code);
    }

    [Fact]
    public void Settings_reach_every_edge_and_come_back_in_the_readings_with_all_digits()
    {
        const decimal Target = 21.123456789012345678m;
        _edges["edge-1"].Crash();

        _world.Run(() => _office.ConfigureAsync(new(Target)));
        StartEdge("edge-1");

        _world.WaitUntil(() => _office.Readings.Values.All(reading => reading.Celsius == Target));
    }

    [Fact]
    public void Commands_arrive_in_order_after_ten_minutes_although_the_office_is_offline_by_then()
    {
        _edges["edge-2"].Crash();
        _world.Run(() => _office.CommandAsync("edge-2", new("first")));
        EnqueuedMessage last = _world.Run(() => _office.CommandAsync("edge-2", new("second")));
        _world.Advance(TimeSpan.FromMinutes(10));
        _officePeer.Crash();

        StartEdge("edge-2");
        _world.Advance(TimeSpan.FromMinutes(1));

        using var technician = new Office(_edges["edge-1"].Mesh, _ledger);
        Assert.Equal(["first", "second"], _world.Run(() => technician.AskAsync("edge-2")).Display);
        _office = StartOffice();
        _world.Run(() => _officePeer.Mesh.WaitForReceiptAsync(last.MessageId));
    }

    [Fact]
    public void Sale_waits_for_the_office_and_counts_once()
    {
        using var till = new Edge(_edges["edge-1"].Mesh, _world.Time);
        _officePeer.Crash();
        _world.Run(() => till.SellAsync(new("1041", 9.99m)));
        EnqueuedMessage repeated = _world.Run(() => till.SellAsync(new("1041", 9.99m)));

        _office = StartOffice();
        _world.Run(() => _edges["edge-1"].Mesh.WaitForReceiptAsync(repeated.MessageId));

        Assert.Equal((true, 9.99m), (repeated.IsDuplicate, _ledger.Totals["edge-1"]));
    }

    [Fact]
    public void Sale_without_a_receipt_number_is_refused()
    {
        using var till = new Edge(_edges["edge-1"].Mesh, _world.Time);

        Assert.Equal(MeshErrors.BadContent, Assert.Throws<MeshException>(() => _world.Run(() => till.SellAsync(new(null!, 1)))).Code);
    }

    [Fact]
    public void Firmware_reaches_an_edge_that_is_not_a_neighbour()
    {
        string distant = Names.First(name => _officePeer.Mesh.GetPeers().All(neighbour => neighbour.PeerId != _edges[name].Id));
        var image = new byte[8_000_000];
        new Random(1).NextBytes(image);

        _world.Run(() => _office.SendFirmwareAsync(distant, new MemoryStream(image)));

        Assert.Equal(Convert.ToHexStringLower(SHA256.HashData(image)), StatusOf(distant).Firmware);
    }

    [Fact]
    public void Trace_of_a_request_continues_at_the_edge()
    {
        // A listener receives the spans of the whole process, including those of tests that run at the same time.
        using Activity test = new Activity("test").Start();
        ConcurrentQueue<Activity> spans = [];
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name is "PeerPigeon",
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStarted = span =>
            {
                if (span.TraceId == test.TraceId)
                    spans.Enqueue(span);
            },
        };
        ActivitySource.AddActivityListener(listener);

        StatusOf("edge-3");

        Activity request = Assert.Single(spans, span => span.Kind == ActivityKind.Client);
        Assert.Contains(spans, span => span.Kind == ActivityKind.Consumer && span.HasRemoteParent && span.ParentSpanId == request.SpanId);
    }

    [Fact]
    public void Edge_that_falls_back_ignores_strangers_and_reports_again_after_its_return()
    {
        TestPeer edge = _edges["edge-1"];
        edge.Mesh.SetAllowGlobalFallback(true);
        foreach (TestPeer other in _world.Peers.Where(peer => peer != edge))
            other.Leave();
        IPeerPigeonMesh stranger = _world.AddPeer("global").Mesh;
        _world.WaitUntil(() => edge.Mesh.IsUsingGlobalFallback);
        _world.Advance(TimeSpan.FromSeconds(30));

        MeshException request = Assert.Throws<MeshException>(() => _world.Run(() => stranger.AskAsync<EdgeStatus>(edge.Id, "status", request: null)));
        MeshException firmware = Assert.Throws<MeshException>(
            () => _world.Run(() => stranger.SendStreamAsync(edge.Id, new MemoryStream([1]))));
        Assert.Equal((MeshErrors.NoHandler, MeshErrors.StreamAborted), (request.Code, firmware.Code));

        _office = StartOffice();
        _world.WaitUntil(() => _office.Readings.ContainsKey("edge-1"));
        Assert.Null(StatusOf("edge-1").Firmware);
    }

    private EdgeStatus StatusOf(string edge) => _world.Run(() => _office.AskAsync(edge));

    private TestPeer AddPeer(string name, string role) => _world.AddPeer(mesh =>
    {
        new ConfigurationBuilder().AddJsonFile("edge-settings.json").Build().GetSection("PeerPigeon").Bind(mesh);
        (mesh.Name, mesh.Tags["role"], mesh.StatePath, mesh.NetworkKey) = (name, role, $"state/{name}", Key);
        mesh.SignalingUrl = null;       // the world's hub
    });

    // RunAsync instead of StartAsync, which would leave virtual time for the thread pool.
    private Office StartOffice()
    {
        _officePeer.Start();
        var office = new Office(_officePeer.Mesh, _ledger);
        _ = _world.Begin(() => office.RunAsync(CancellationToken.None));
        return office;
    }

    private void StartEdge(string name)
    {
        _edges[name].Start();
        _ = _world.Begin(() => new Edge(_edges[name].Mesh, _world.Time).RunAsync(CancellationToken.None));
    }
}
