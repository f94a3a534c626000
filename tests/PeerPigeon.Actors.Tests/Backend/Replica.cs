using System.Globalization;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Backend;

/// <summary>One process of the service. Every message is a number, and the process records those that it gets.</summary>
internal sealed class Replica
{
    private static readonly ReceiveOptions Group = new() { Group = "api" };

    private readonly Dictionary<int, int> _received = [];

    public Replica(TestPeer peer, int slot, BackendPlan plan)
    {
        Peer = peer;
        Slot = slot;
        Name = peer.Mesh.GetStatus().Name!;
        peer.Mesh.PeerConnected += (_, link) => OnLinked(link);
        peer.Mesh.MessageReceived += (_, message) => Record(int.Parse($"{message.Content}", CultureInfo.InvariantCulture));
        peer.Mesh.StreamReceived += (sender, file) => _ = ReceiveAsync(file);
        peer.Mesh.Accept("echo", EchoAsync);
        Handle("quote");
        Handle("task");
        foreach (int topic in Enumerable.Range(0, plan.Topics).Where(topic => plan.Owns(slot, topic)))
        {
            Handle($"room.{topic}.move");
            Read($"user.{topic}", ReceiveOptions.Default);
            Read($"job.{topic}", Group);
        }
    }

    public TestPeer Peer { get; }

    /// <summary>Decides which topics it has. Its successor has the same slot.</summary>
    public int Slot { get; }

    public string Name { get; }

    /// <summary>The processes that start with it. They can link to each other before any has joined the service.</summary>
    public IReadOnlyList<Replica> Siblings { private get; set; } = [];

    public DateTimeOffset? LinkedAt { get; private set; }

    public DateTimeOffset? StoppedAt { get; private set; }

    public bool WasKilled { get; private set; }

    public bool HasLostPower { get; private set; }

    public static async Task<int> ReadNumberAsync(Stream stream)
    {
        using MemoryStream bytes = new();
        await stream.CopyToAsync(bytes);
        return BitConverter.ToInt32(bytes.ToArray());
    }

    /// <summary>Whether it has the name of another process, but a new id.</summary>
    public bool Succeeds(Replica other) => other.Name == Name && other.Peer != Peer;

    public int CountOf(int number) => _received.GetValueOrDefault(number);

    public void Stop()
    {
        StoppedAt = Peer.Time.GetUtcNow();
        Peer.Leave();
    }

    public void Kill(bool isNoticed)
    {
        StoppedAt = Peer.Time.GetUtcNow();
        WasKilled = true;
        HasLostPower = !isNoticed;
        Peer.Crash(isNoticed);
    }

    public override string ToString() => $"{Name} ({LinkedAt:HH:mm:ss.fff} to {StoppedAt:HH:mm:ss.fff}{(WasKilled ? ", killed" : "")})";

    private void OnLinked(PeerLinked link)
    {
        if (Siblings.All(sibling => sibling.Peer.Id != link.PeerId))
            LinkedAt ??= Peer.Time.GetUtcNow();
    }

    private void Record(int number) => _received[number] = CountOf(number) + 1;

    private void Handle(string topic) => Peer.Mesh.Handle<int, int>(topic, async (number, cancel) =>
    {
        await Task.Delay(TimeSpan.FromMilliseconds(20), Peer.Time, cancel);      // virtual time
        Record(number);
        return number;
    });

    private async Task EchoAsync(ServiceStream stream, MeshMember caller, CancellationToken cancel)
    {
        int number = await ReadNumberAsync(stream);
        await Task.Delay(TimeSpan.FromMilliseconds(20), Peer.Time, cancel);      // virtual time
        Record(number);
        await stream.WriteAsync(BitConverter.GetBytes(number), cancel);
    }

    // A file that a stop interrupts is sent again, so it counts only once it has been read to its end.
    private async Task ReceiveAsync(MeshStream file)
    {
        using MemoryStream content = new();
        await file.CopyToAsync(content);
        Record(BitConverter.ToInt32(content.ToArray()));
    }

    private void Read(string topic, ReceiveOptions options) => _ = Peer.Begin(async () =>
    {
        await foreach (TopicMessage<int> message in Peer.Mesh.SubscribeAsync<int>(topic, options))
            Record(message.Value);
    });
}
