using System.Text;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Isolation;

/// <summary>One run of a peer's process. It receives in every way, and shows the <see cref="Ledger"/> what arrives.</summary>
internal sealed class Application
{
    public const string Topic = "news", GroupTopic = "jobs", Request = "ask", PublicRequest = "ask-anywhere", Durable = "sales", Service = "echo";

    private readonly Ledger _ledger;

    public Application(TestWorld world, TestPeer peer, string name, Ledger ledger)
    {
        (Peer, Mesh, Name, _ledger) = (peer, peer.Mesh, name, ledger);
        Prohibition = Mesh.GetStatus().AllowGlobalFallback ? null : new();
        Stays = [new(Home, ledger.Now)];
        Watchers = new(world, this, ledger);

        Mesh.StatusChanged += (_, change) => ledger.Trace($"  {this}: {change.Message}");
        Mesh.MessageReceived += (_, message) => Receive(message.Content.ToString(), message.NetworkName, "message", inGlobal: true);
        Mesh.BinaryReceived += (_, binary) => Receive(Encoding.UTF8.GetString(binary.Data.Span), binary.NetworkName, "binary", inGlobal: true);
        Mesh.StreamReceived += (sender, file) => _ = ReadAsync(file);
        Mesh.MessagesMissed += (_, _) => ReportedMissedAt = ledger.Now;
        _ = world.Begin(() => SubscribeAsync(Topic, new()));
        _ = world.Begin(() => SubscribeAsync(Topic, new() { InGlobal = true }));
        _ = world.Begin(() => SubscribeAsync(GroupTopic, new() { Group = "workers" }));
        Handle(Request, inGlobal: false);
        Handle(PublicRequest, inGlobal: true);
        Handle(Durable, inGlobal: false);
        if (!Home.IsGlobal)
            Mesh.Accept(Service, EchoAsync);
    }

    public TestPeer Peer { get; }

    public IPeerPigeonMesh Mesh { get; }

    public string Name { get; }

    public Watchers Watchers { get; }

    public NetworkName Home => Mesh.OriginalNetworkName;

    /// <summary>Identifies the present period in which fallback is forbidden; null while it is allowed.</summary>
    public object? Prohibition { get; private set; }

    /// <summary>Its home networks so far.</summary>
    public List<Stay> Stays { get; }

    /// <summary>False from the moment at which it begins to disconnect, stop or crash.</summary>
    public bool IsConnected => Stays[^1].Until is null;

    public DateTimeOffset? CrashedAt { get; set; }

    public DateTimeOffset? ReportedMissedAt { get; private set; }

    public void AllowFallback(bool allow)
    {
        Mesh.SetAllowGlobalFallback(allow);
        Prohibition = allow ? null : Prohibition ?? new();
    }

    public void EndStay() => Stays[^1] = Stays[^1] with { Until = _ledger.Now };

    /// <summary>Checks the network that a value is labelled with, and then the value.</summary>
    public void Receive(string text, NetworkName network, string place, bool inGlobal)
    {
        // A loop may still read what arrived just before a switch.
        bool isHome = network == Home || (Stays is [.., var former, var last] && former.Home == network && last.From == _ledger.Now);
        _ledger.Require(isHome || (network.IsGlobal && inGlobal), Rule.Isolated, place, $"{this} in '{Home}' received {text} of '{network}'");
        _ledger.See(text, network, place, this);
    }

    public override string ToString() => Name;

    private void Handle(string topic, bool inGlobal) => Mesh.Handle<string, string>(
        topic,
        (text, message, _) =>
        {
            Receive(text, message.NetworkName, $"handler of {topic}", inGlobal);
            return Task.FromResult(text);
        },
        new() { InGlobal = inGlobal });

    private async Task SubscribeAsync(string topic, ReceiveOptions options)
    {
        await foreach (TopicMessage<string> message in Mesh.SubscribeAsync<string>(topic, options))
        {
            Receive(message.Value, message.NetworkName, $"subscription to {topic}", options.InGlobal);
            ReportedMissedAt = message.Missed > 0 ? _ledger.Now : ReportedMissedAt;
        }

        _ledger.Require(!IsConnected, Rule.Watched, "subscription ended", this);
    }

    private async Task ReadAsync(MeshStream file)
    {
        using MemoryStream content = new();
        await file.CopyToAsync(content);
        Receive(Encoding.UTF8.GetString(content.ToArray()), file.NetworkName, "file", inGlobal: true);
    }

    private async Task EchoAsync(ServiceStream stream, MeshMember member, CancellationToken cancel)
    {
        byte[] buffer = new byte[64];
        int length = await stream.ReadAsync(buffer, cancel);
        Receive(Encoding.UTF8.GetString(buffer, 0, length), member.NetworkName, "byte stream", inGlobal: false);
        await stream.WriteAsync(buffer.AsMemory(0, length), cancel);
    }

    public sealed record Stay(NetworkName Home, DateTimeOffset From, DateTimeOffset? Until = null);
}
