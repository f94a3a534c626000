using System.Diagnostics.Metrics;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>The status and the metrics of a hosted mesh lead its operator to the cause of a fault.</summary>
public sealed class HostedDiagnosticsTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-diagnostics-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Failed_document_write_raises_the_failing_store_gauge()
    {
        const string Home = "full-document-file";
        await using HostedNetwork network = await HostedNetwork.StartAsync();
        network.Settings = "dht.store.file-bytes = 256 KiB";
        IPeerPigeonMesh mesh = HostedNetwork.Of(await network.HostAsync(options => (options.NetworkName, options.StatePath) = (Home, _directory)));
        await mesh.Storage.StoreAsync("small", 1);
        Assert.Equal(0, FailingStores(Home));

        MeshException full = await Assert.ThrowsAsync<MeshException>(async () =>
        {
            for (var i = 0; i < 40; i++)
                await mesh.Storage.StoreAsync($"large-{i}", new string('v', 20_000), new() { Space = DocumentSpace.Shared });
        });

        Assert.Equal(MeshErrors.StoreFull, full.Code);
        Assert.Equal(1, FailingStores(Home));
    }

    [Fact]
    public async Task Peer_with_an_outdated_network_key_is_advised_to_replace_its_key_file()
    {
        NetworkKey outdated = NetworkKey.Create(), current = outdated.Rotate(DateTimeOffset.UnixEpoch).WithoutOld(DateTimeOffset.UnixEpoch);
        await using HostedNetwork network = await HostedNetwork.StartAsync();
        network.Settings = "topology { attempt-timeout = 200 ms, offer-patience = 10 ms, tick = 50 ms }";
        IPeerPigeonMesh stale = HostedNetwork.Of(await network.HostAsync(options => options.NetworkKey = outdated.ToText()));
        TaskCompletionSource<MeshStatus> reported = new(TaskCreationOptions.RunContinuationsAsynchronously);
        stale.StatusChanged += (_, change) => _ = change.ErrorCode == MeshErrors.PeerUnreachable && reported.TrySetResult(change.Status);

        await network.HostAsync(options => options.NetworkKey = current.ToText());

        UnreachablePeer peer = Assert.Single((await reported.Task.WaitAsync(HostedNetwork.HangGuard)).UnreachablePeers);
        Assert.Contains("outdated network key", peer.Cause, StringComparison.Ordinal);
        Assert.Contains("current key file", peer.Remedy, StringComparison.Ordinal);
    }

    private static long? FailingStores(string network)
    {
        long? failing = null;
        using MeterListener listener = new();
        listener.InstrumentPublished = static (instrument, subscriber) =>
        {
            if (instrument.Name == "peerpigeon.dht.store.failing")
                subscriber.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, value, tags, _) => failing = Equals(tags[0].Value, network) ? value : failing);
        listener.Start();
        listener.RecordObservableInstruments();
        return failing;
    }
}
