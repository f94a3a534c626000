using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Reflection;
using System.Runtime.CompilerServices;
using PeerPigeon.Actors;

namespace PeerPigeon.Docs.Tests;

/// <summary>Generates the metrics reference from the instruments that the libraries publish.</summary>
internal static class MetricsPage
{
    private static readonly string[] Libraries = ["PeerPigeon.Actors", "PeerPigeon.Hub", "PeerPigeon.Storage"];

    public static async Task<GeneratedPage> WriteAsync()
    {
        GeneratedPage page = new("Metrics reference", "the instruments in src");
        page.Add("Each metric has its OpenTelemetry name first and its Prometheus name second. The [guide](../operate/telemetry.md) shows how to collect them.");
        foreach (IGrouping<string, Metric> area in (await ReadAsync()).GroupBy(metric => AreaOf(metric.Instrument.Name)))
        {
            page.Add($"## {area.Key}");
            page.AddTable(["Metric", "Kind", "Unit", "Description", "Tags"], area.Select(metric => new[]
            {
                $"`{metric.Instrument.Name}`<br>`{metric.PrometheusName}`", metric.Kind, $"`{metric.Instrument.Unit}`",
                GeneratedPage.Escape(metric.Instrument.Description), string.Join("<br>", metric.Tags.GroupBy(tag => tag.Key, Describe)),
            }));
        }

        return page;
    }

    public static async Task<Metric[]> ReadAsync()
    {
        CreateInstruments();

        // Tags appear only in measurements, which need a running mesh. Only observable instruments are read, because the others
        // would report whatever concurrent tests do.
        await using TwoPeers peers = await TwoPeers.StartAsync(second: mesh =>
        {
            mesh.Name = "office";
            mesh.NodeType = NodeType.Server;
            mesh.IsTemporary = true;
        });
        await Polling.UntilAsync(
            () => Task.FromResult(peers.Second.GetMemberTable() is [var self, ..] ? self : null), TimeSpan.FromMinutes(1), "member table");
        await Polling.UntilAsync(() => MeshProbe.QueueOf(peers.Second)!.Snapshot.Usage is not null, TimeSpan.FromMinutes(1), "loaded queues");
        await using MeshHandle room = await PeerPigeonMesh.OpenAsync(new MeshOptions { NetworkName = "room" });
        await Polling.UntilAsync(
            () => MeshProbe.QueueOf(room.Mesh)!.Snapshot.Usage is not null, TimeSpan.FromMinutes(1), "loaded queues of the room");
        ConcurrentBag<Metric> metrics = [];
        using MeterListener listener = new();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (!instrument.Meter.Name.StartsWith(MeshMeters.Prefix, StringComparison.Ordinal))
                return;
            Metric metric = new(instrument, []);
            metrics.Add(metric);
            if (instrument.IsObservable)
                listener.EnableMeasurementEvents(instrument, metric);
        };
        listener.SetMeasurementEventCallback<long>(static (_, _, tags, metric) => ((Metric)metric!).Tags.AddRange(tags));
        listener.SetMeasurementEventCallback<double>(static (_, _, tags, metric) => ((Metric)metric!).Tags.AddRange(tags));
        listener.Start();
        listener.RecordObservableInstruments();
        return [.. metrics.OrderBy(metric => metric.Instrument.Name, StringComparer.Ordinal)];
    }

    // Static constructors create the instruments, and would otherwise run only on first use.
    private static void CreateInstruments()
    {
        foreach (Type type in Libraries.SelectMany(name => Assembly.Load(name).GetTypes()))
        {
            if (type.GetFields(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
                .Any(field => field.FieldType == typeof(Meter) || field.FieldType.IsAssignableTo(typeof(Instrument))))
                RuntimeHelpers.RunClassConstructor(type.TypeHandle);
        }
    }

    // The names of OpenTelemetry's conventions have no prefix.
    private static string AreaOf(string name) => name.Split('.') is ["peerpigeon", var area, ..] ? area : name.Split('.')[0];

    private static string Describe(string tag, IEnumerable<KeyValuePair<string, object?>> measured) =>
        tag is "network" or "addressee" or "member" or "version" or "room"
            ? tag
            : $"{tag}: {GeneratedPage.CodeList(measured.Select(pair => $"{pair.Value}").Distinct().Order(StringComparer.Ordinal))}";

    internal sealed record Metric(Instrument Instrument, List<KeyValuePair<string, object?>> Tags)
    {
        public string PrometheusName => PrometheusText.Name(Instrument.Name, Instrument.Unit, Kind == "counter");

        public string Kind => Instrument.GetType().Name.Split('`')[0] switch
        {
            "Histogram" => "histogram",
            "Counter" or "ObservableCounter" => "counter",
            "Gauge" or "ObservableGauge" => "gauge",
            _ => "up-down counter",
        };
    }
}
