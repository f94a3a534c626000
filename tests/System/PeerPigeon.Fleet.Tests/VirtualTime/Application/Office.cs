using System.Collections.Concurrent;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;

namespace Fleet.VirtualTime;

/// <summary>Collects the readings and sales of the edges, and controls them by name.</summary>
internal sealed class Office(IPeerPigeonMesh mesh, Ledger ledger) : BackgroundService
{
    private static readonly To AllEdges = To.Tag("role", "edge");

    private readonly ConcurrentDictionary<string, Reading> _readings = new(StringComparer.Ordinal);

    /// <summary>The latest reading of each edge.</summary>
    public IReadOnlyDictionary<string, Reading> Readings => _readings;

    public IEnumerable<string?> OnlineEdges => mesh.FindMembers(AllEdges).Select(edge => edge.Name).Order(StringComparer.Ordinal);

    public async Task RunAsync(CancellationToken stop)
    {
        await using IAsyncDisposable sales = mesh.Handle<Sale, bool>(
            "sales.*", (sale, message, _) => Task.FromResult(ledger.Record(message.FromName ?? message.From.ToString(), sale)));
        await foreach (TopicMessage<Reading> reading in mesh.SubscribeAsync<Reading>("telemetry.*", stop))
            _readings[reading.FromName ?? reading.From.ToString()] = reading.Value;
    }

    public Task<EdgeStatus> AskAsync(string edge, CancellationToken cancel = default) =>
        mesh.AskAsync<EdgeStatus>(To.Name(edge), "status", request: null, cancel);

    /// <summary>Asks every online edge. The status of one that does not answer is null.</summary>
    public async Task<IReadOnlyDictionary<string, EdgeStatus?>> AskAllAsync(CancellationToken cancel = default)
    {
        SortedDictionary<string, EdgeStatus?> statuses = new(StringComparer.Ordinal);
        await foreach (MemberReply<EdgeStatus> reply in mesh.AskAllAsync<EdgeStatus>(AllEdges, "status", request: null, cancel))
            statuses[reply.FromName ?? reply.From.ToString()] = reply.Error is null ? reply.Value : null;
        return statuses;
    }

    /// <summary>Queues a command, which waits for up to a day if the edge is offline.</summary>
    public Task<EnqueuedMessage> CommandAsync(string edge, ShowText command, CancellationToken cancel = default) =>
        mesh.EnqueueAsync(To.Name(edge), "commands", command, expiresIn: TimeSpan.FromDays(1), cancellationToken: cancel);

    public Task ConfigureAsync(FleetSettings settings, CancellationToken cancel = default) =>
        mesh.Storage.StoreAsync("settings", settings, new StoreOptions { Space = DocumentSpace.Shared }, cancel);

    /// <summary>Completes when the edge has installed the image.</summary>
    public Task SendFirmwareAsync(string edge, Stream image, CancellationToken cancel = default) =>
        mesh.SendStreamAsync(To.Name(edge), image, cancellationToken: cancel);

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => RunAsync(stoppingToken);
}
