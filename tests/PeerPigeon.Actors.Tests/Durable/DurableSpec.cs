using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>A fixture with a sender, an addressee and a carrier that have disks and know each other.</summary>
public abstract class DurableSpec : MessagingSpec
{
    protected DurableSpec(string settings = "") : base(settings)
    {
        (Office, Edge, Carrier) = (AddWithDisk("office"), AddWithDisk("edge"), AddWithDisk("carrier"));
        Pass(15);
    }

    protected TestPeer Office { get; }

    protected TestPeer Edge { get; }

    protected TestPeer Carrier { get; }

    protected TestPeer AddWithDisk(string name, Action<MeshOptions>? configure = null) => Add(name, mesh =>
    {
        mesh.StatePath = name;
        mesh.EnableDetailedErrors = true;
        configure?.Invoke(mesh);
    });

    protected EnqueuedMessage Enqueue<T>(T value, string topic = "work", double seconds = 3600, To? to = null, CallOptions? options = null) =>
        World.Run(() => Office.Mesh.EnqueueAsync(to ?? To.Name("edge"), topic, value, TimeSpan.FromSeconds(seconds), options));

    /// <summary>Adds a handler that cannot be cancelled, and returns the messages that it starts.</summary>
    protected List<int> ServeIgnoringToken(TestPeer peer, double seconds, string topic = "work", ReceiveOptions? options = null)
    {
        List<int> started = [];
        peer.Mesh.Handle<int, int>(topic, async (value, _) =>
        {
            started.Add(value);
            await Delay(seconds, CancellationToken.None);
            return 0;
        }, options);
        return started;
    }

    protected void Cancel(EnqueuedMessage message) => World.Run(() => Office.Mesh.Queue.CancelAsync(message.MessageId));

    protected void AwaitReceipt(EnqueuedMessage message) => World.Run(() => Office.Mesh.WaitForReceiptAsync(message.MessageId));

    protected static void Restart(TestPeer peer)
    {
        peer.Crash();
        peer.Start();
    }

    /// <summary>Moves the office to another home network.</summary>
    protected void Switch(string network)
    {
        World.Run(async () =>
        {
            await Office.Mesh.DisconnectAsync();
            Office.Mesh.SetNetworkName(network);
            await Office.Mesh.ConnectAsync();
        });
        Pass(10);
    }

    protected QueuedMessage Describe(EnqueuedMessage message) => World.Run(() => Office.Mesh.Queue.GetAsync(message.MessageId));

    protected QueueUsage UsageOf(TestPeer peer) => World.Run(() => peer.Mesh.Queue.GetUsageAsync());

    protected static IEnumerable<string> WarningsOf(TestPeer peer) =>
        ((PeerPigeonMesh)peer.Mesh).View.Queue.Snapshot.Warnings.Select(one => $"{one}");

    protected void AwaitCopies(int members) => World.Run(() => Office.Mesh.Storage.WaitForCopiesAsync(members, TimeSpan.FromSeconds(30)));

    /// <summary>The number of messages whose content is on a peer's disk.</summary>
    protected static int Bodies(TestPeer peer) => peer.State!.Disk.QueueBodies;
}
