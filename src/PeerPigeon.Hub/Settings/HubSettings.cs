using Akka.Configuration;
using PeerPigeon.Hocon;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub;

/// <summary>The validated settings of the section <c>peerpigeon.hub</c>; <c>reference.conf</c> explains each value.</summary>
internal sealed record HubSettings
{
    /// <summary>The hub's name in <c>connected</c>.</summary>
    public required string Name { get; init; }

    /// <summary>The key that verifies a <see cref="HubProof"/>. If empty, no client can register as a hub.</summary>
    public required string Secret { get; init; }

    /// <summary>How often a silent session is pinged.</summary>
    public required TimeSpan KeepAlive { get; init; }

    /// <summary>Pings without an answer after which a session is dropped.</summary>
    public required int KeepAliveMisses { get; init; }

    /// <summary>How long a second socket with an id in use waits.</summary>
    public required TimeSpan TakeOverWait { get; init; }

    /// <summary>How long a second socket may still prove the id's key after the first has answered the ping.</summary>
    public required TimeSpan ProofWait { get; init; }

    /// <summary>How long an orderly stop waits for clients to close.</summary>
    public required TimeSpan StopWait { get; init; }

    /// <summary>How long a name stays unlisted after the last session that requested it has left.</summary>
    public required TimeSpan UnlistedMemory { get; init; }

    /// <summary>The minimum time between pushes of counts to the members of a network with more than eight peers.</summary>
    public required TimeSpan CountsInterval { get; init; }

    /// <summary>PeerPigeon 1.1.3 hubs to connect to, so that their clients and this hub's can find each other.</summary>
    public IReadOnlyList<Uri> ForeignHubs { get; init; } = [];

    /// <summary>How long an <see cref="IHubAdmission"/> may take to decide.</summary>
    public TimeSpan AdmissionWait { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Whether this hub is run by a member, for newcomers to its network. It then advertises <see cref="Protocol.Capabilities.Newcomers"/>, and
    /// closes any session that is refused admission to a network.
    /// </summary>
    public bool IsForNewcomers { get; init; }

    /// <summary>How peers are introduced to each other.</summary>
    public required IntroductionRules Introductions { get; init; }

    /// <summary>The limits on connections, messages and networks.</summary>
    public required HubLimits Limits { get; init; }

    /// <summary>The ban settings.</summary>
    public BanRules Bans { get; init; } = new();

    /// <summary>Null: the hub does not answer STUN.</summary>
    internal StunSettings? Stun { get; init; }

    /// <summary>Null: the hub does not relay.</summary>
    internal RelaySettings? Relay { get; init; }

    /// <summary>Null if the hub advertises no other STUN or TURN servers.</summary>
    internal IceServerSettings? IceServers { get; init; }

    /// <summary>The hub's version in <c>connected</c>.</summary>
    public static string Version => ProductVersion.Text;

    /// <summary>The default settings.</summary>
    public static HubSettings Default { get; } = From(ConfigurationFactory.Empty);

    /// <summary>Reads the section from a whole configuration; defaults come from <c>reference.conf</c>.</summary>
    /// <exception cref="ConfigurationException">A value, or the relation of two, is out of bounds; the message names it.</exception>
    public static HubSettings From(Config root)
    {
        ArgumentNullException.ThrowIfNull(root);
        HoconSettings all = HoconSettings.Of(root.WithFallback(HubConfig.Reference), "peerpigeon");
        try
        {
            return Parse(Read.Section(all, "peerpigeon.hub"));
        }
        catch (ConfigurationException symptom) when (UnknownHubSettings.Known.FindValueInPlaceOfSection(all) is { } cause)
        {
            throw new ConfigurationException(cause, symptom);
        }
    }

    private static HubSettings Parse(HoconSettings hub)
    {
        HubSettings settings = new()
        {
            Name = hub.GetString("name") ?? "",
            Secret = hub.GetString("secret") ?? "",
            KeepAlive = Read.Time(hub, "keep-alive"),
            KeepAliveMisses = Read.Count(hub, "keep-alive-misses", 1),
            TakeOverWait = Read.Time(hub, "take-over-wait"),
            ProofWait = Read.Time(hub, "proof-wait"),
            StopWait = Read.Time(hub, "stop-wait"),
            UnlistedMemory = Read.Time(hub, "unlisted-memory"),
            CountsInterval = Read.Time(hub, "counts-interval"),
            ForeignHubs = [.. hub.GetStringList("foreign-hubs").Select(ForeignHub)],
            AdmissionWait = Read.Time(hub, "admission-wait"),
            Introductions = IntroductionRules.From(Read.Section(hub, "introductions")),
            Bans = BanRules.From(Read.Section(hub, "bans")),
            Stun = StunSettings.From(hub),
            Relay = RelaySettings.From(hub),
            IceServers = IceServerSettings.From(hub),
            Limits = HubLimits.From(Read.Section(hub, "limits")),
        };
        settings.Check();
        return settings;
    }

    private static Uri ForeignHub(string text) =>
        Uri.TryCreate(text, UriKind.Absolute, out Uri? hub) && hub.Scheme is "ws" or "wss" or "http" or "https"
            ? hub
            : throw new ConfigurationException(
                $"peerpigeon.hub.foreign-hubs contains '{text}', which is not a hub URL; write ws://HOST:PORT, or wss, http or https");

    private void Check()
    {
        if (Name.Length is 0 or > 64)
            throw new ConfigurationException($"peerpigeon.hub.name has {Name.Length} characters and must have 1 to 64");
        if (ProofWait > TakeOverWait)
            throw new ConfigurationException($"peerpigeon.hub.proof-wait ({ProofWait}) must be at most take-over-wait ({TakeOverWait})");
        if (Limits.PendingBytes < Limits.MessageBytes)
            throw new ConfigurationException(
                $"peerpigeon.hub.limits.pending-bytes ({Limits.PendingBytes}) must be at least message-bytes ({Limits.MessageBytes})");
        if (Limits.AnnounceBytes > Limits.MessageBytes)
            throw new ConfigurationException(
                $"peerpigeon.hub.limits.announce-bytes ({Limits.AnnounceBytes}) must be at most message-bytes ({Limits.MessageBytes})");
        if (Limits.MessageBurst < Introductions.Sample)
            throw new ConfigurationException(
                $"peerpigeon.hub.limits.message-burst ({Limits.MessageBurst}) must be at least introductions.sample ({Introductions.Sample})");
    }
}
