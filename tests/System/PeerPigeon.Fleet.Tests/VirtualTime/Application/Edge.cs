using System.Security.Cryptography;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;

namespace Fleet.VirtualTime;

/// <summary>The computer in a shop, with a till, a thermostat and a display. It reports to the office, and follows its commands.</summary>
internal sealed class Edge(IPeerPigeonMesh mesh, TimeProvider time) : BackgroundService
{
    private const int DisplayLines = 4;
    private static readonly To AnyOffice = To.Tag("role", "office");

    private volatile FleetSettings _settings = new(TargetCelsius: 20);
    private volatile string[] _display = [];
    private volatile string? _firmware;

    /// <summary>Raised for each command, where a real device would drive its display.</summary>
    public event EventHandler<ShowText>? Shown;

    /// <summary>Completes when the sale is on this edge's disk. It waits there until any office instance has recorded it.</summary>
    /// <exception cref="MeshException">The sale has no receipt number, or the disk is full.</exception>
    public Task<EnqueuedMessage> SellAsync(Sale sale, CancellationToken cancel = default) => SellAsync(sale, AnyOffice, cancel);

    /// <summary>Sends a sale to one office instance, and completes when another member has a copy, so that it outlasts this edge's disk.</summary>
    public async Task SellWithCopyAsync(Sale sale, string office, CancellationToken cancel = default)
    {
        await SellAsync(sale, To.Name(office), cancel);
        await mesh.Storage.WaitForCopiesAsync(1, TimeSpan.FromMinutes(2), cancel);
    }

    public async Task RunAsync(CancellationToken stop)
    {
        mesh.StreamReceived += (_, stream) => _ = InstallAsync(stream, stop);
        await using IAsyncDisposable status =
            mesh.Handle<object?, EdgeStatus>("status", (_, _) => Task.FromResult(new EdgeStatus(_settings, _display, _firmware)));
        await await Task.WhenAny(ReportAsync(stop), RunCommandsAsync(stop), WatchSettingsAsync(stop));
    }

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => RunAsync(stoppingToken);

    private Task<EnqueuedMessage> SellAsync(Sale sale, To office, CancellationToken cancel)
    {
        // The ledger would treat all sales without a number as repetitions of the first.
        if (string.IsNullOrWhiteSpace(sale.Receipt))
            throw new MeshException(MeshErrors.BadContent, "the sale has no receipt number; set \"receipt\" to one that is unique in this shop");
        var options = new CallOptions { DeduplicationKey = sale.Receipt };
        return mesh.EnqueueAsync(office, $"sales.{mesh.GetStatus().Name}", sale, TimeSpan.FromDays(365), options, cancel);
    }

    private async Task ReportAsync(CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(TimeSpan.FromSeconds(Math.Clamp(_settings.ReportSeconds, 1, 86_400)), time, stop);
            try
            {
                await mesh.PublishAsync($"telemetry.{mesh.GetStatus().Name}", new Reading(_settings.TargetCelsius, time.GetUtcNow()), stop);
            }
            catch (MeshException error) when (error.Code is MeshErrors.HomeAway or MeshErrors.NotConnected)
            {
                // The next reading replaces this one.
            }
        }
    }

    private async Task RunCommandsAsync(CancellationToken stop)
    {
        await foreach (TopicMessage<ShowText> command in mesh.SubscribeAsync<ShowText>("commands", new() { AcceptDurable = true }, stop))
        {
            _display = [.. _display.TakeLast(DisplayLines - 1), command.Value.Text];
            Shown?.Invoke(this, command.Value);
        }
    }

    private async Task WatchSettingsAsync(CancellationToken stop)
    {
        await foreach (DocumentChange change in mesh.Storage.WatchAsync("settings", stop))
            _settings = change.Document?.GetValue<FleetSettings>() ?? _settings;
    }

    // A real device would copy the stream to a file. If the transfer fails, the sender gets the error and the old firmware stays.
    private async Task InstallAsync(MeshStream stream, CancellationToken stop)
    {
        // Unlike topics and requests, streams can also come from strangers during a fallback.
        if (stream.NetworkName != mesh.OriginalNetworkName)
        {
            stream.Abort("firmware must come from the fleet");
            return;
        }

        stream.ConfirmsManually = true;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await foreach (ReadOnlyMemory<byte> chunk in stream.ReadAllAsync(stop))
            hash.AppendData(chunk.Span);
        _firmware = Convert.ToHexStringLower(hash.GetCurrentHash());
        stream.Confirm();
    }
}
