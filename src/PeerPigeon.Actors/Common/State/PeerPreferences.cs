using System.Collections.Immutable;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>A network that this directory's peer was in.</summary>
/// <param name="Name">The home network.</param>
/// <param name="LastUsed">When the network was last chosen, or a hub accepted the peer there.</param>
internal sealed record PreferredNetwork(NetworkName Name, DateTimeOffset LastUsed);

/// <summary>
/// The preferences saved in a state directory besides the key. Each list is ordered newest first and drops its oldest items at its limit.
/// </summary>
internal sealed record PeerPreferences
{
    /// <summary>Ids remembered besides the one in use.</summary>
    public const int MostFormerIds = 16;

    /// <summary>Networks remembered.</summary>
    public const int MostNetworks = 32;

    /// <summary>Hubs remembered.</summary>
    public const int MostHubs = 8;

    /// <summary>The file format version that this build writes and reads.</summary>
    public const int Version = 2;

    /// <summary>Empty preferences.</summary>
    public static PeerPreferences Empty { get; } = new();

    /// <summary>The ids under which this directory was used; the one in use is the first.</summary>
    public ImmutableArray<PeerId> Ids { get; private init; } = [];

    /// <summary>The home networks.</summary>
    public ImmutableArray<PreferredNetwork> Networks { get; private init; } = [];

    /// <summary>The hubs that accepted the peer.</summary>
    public ImmutableArray<Uri> Hubs { get; private init; } = [];

    /// <summary>The value last passed to <see cref="IPeerPigeonMesh.SetAllowGlobalFallback"/>; null if it was never called.</summary>
    public bool? AllowGlobalFallback { get; private init; }

    /// <summary>Whether a run has created the record file, so that its absence is a loss.</summary>
    internal bool HasRecords { get; init; }

    /// <summary>For a room from the application's list, the name by which hubs know its network.</summary>
    internal string? RoomNetwork { get; init; }

    /// <summary>The strongest protection that the directory has been used with.</summary>
    internal NetworkProtection Protection { get; init; }

    /// <summary>Records the id that the directory is used with from now on.</summary>
    public PeerPreferences WithId(PeerId id) => this with { Ids = Newest(id, Ids.Where(old => !old.SameBytes(id)), MostFormerIds + 1) };

    /// <summary>Records whether fallback to the global network is allowed.</summary>
    public PeerPreferences WithFallback(bool allow) => this with { AllowGlobalFallback = allow };

    /// <summary>The peer has chosen a network, or a hub has accepted it.</summary>
    /// <param name="network">Its home network.</param>
    /// <param name="hub">The hub, if any.</param>
    /// <param name="now">The time.</param>
    public PeerPreferences WithUse(NetworkName network, Uri? hub, DateTimeOffset now) => this with
    {
        // The directory must not reveal the name of a private network, which cannot be joined without its key anyway.
        Networks = network.IsPrivate
            ? [.. Networks.Where(old => old.Name.Value != network.Value)]
            : Newest(new PreferredNetwork(network, now), Networks.Where(old => old.Name != network), MostNetworks),
        Hubs = hub is null ? Hubs : Newest(hub, Hubs.Where(old => old != hub), MostHubs),
    };

    /// <summary>The peer's own ids besides the one in use: the saved ones, and that of its key.</summary>
    internal ImmutableSortedSet<PeerId> FormerIds(PeerId self, PeerId ofKey) => [.. Ids.Append(ofKey).Where(id => !id.SameBytes(self))];

    /// <summary>The content of the file.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        var file = new JObject
        {
            ["version"] = Version,
            ["ids"] = new JArray(Ids.Select(id => id.ToString())),
            ["networks"] = new JArray(Networks.Select(network => new JObject
            {
                ["name"] = network.Name.Value,
                ["lastUsed"] = network.LastUsed.ToUnixTimeMilliseconds(),
            })),
            ["hubs"] = new JArray(Hubs.Select(hub => hub.OriginalString)),
        };
        if (HasRecords)
            file["hasRecords"] = true;
        if (RoomNetwork is not null)
            file["roomNetwork"] = RoomNetwork;
        if (Protection != NetworkProtection.None)
            file["protection"] = Protection == NetworkProtection.Key ? "key" : "secret";
        if (AllowGlobalFallback is { } allow)
            file["allowGlobalFallback"] = allow;
        return RawJson.From(file).Utf8;
    }

    /// <summary>Reads what <see cref="Encode"/> wrote.</summary>
    /// <exception cref="FormatException">The content is invalid.</exception>
    public static PeerPreferences Decode(ReadOnlyMemory<byte> utf8)
    {
        if (!RawJson.TryParse(utf8, ProtocolLimits.Default, out RawJson json, out Rejection rejection))
            throw new FormatException(rejection.Detail);
        if (json.ToToken() is not JObject file)
            throw new FormatException("it is not a JSON object");
        if (file["version"] is not JValue { Value: long and Version })
            throw new FormatException(
                $"it has version {file["version"]?.ToString(Newtonsoft.Json.Formatting.None) ?? "none"}, this build reads {Version}");
        return new()
        {
            Ids = List(file, "ids", MostFormerIds + 1, item => PeerId.Parse(Text(item, "ids"))),
            Networks = List(file, "networks", MostNetworks, ReadNetwork),
            Hubs = List(file, "hubs", MostHubs, ReadHub),
            HasRecords = file["hasRecords"] is JValue { Value: true },
            RoomNetwork = (file["roomNetwork"] as JValue)?.Value as string,
            Protection = file["protection"] switch
            {
                null => NetworkProtection.None,
                JValue { Value: "secret" } => NetworkProtection.Secret,
                _ => NetworkProtection.Key,      // also for a damaged value, which must not open the network
            },
            AllowGlobalFallback = file["allowGlobalFallback"] switch
            {
                // A changed byte in the field's name leaves valid JSON, which must not enable fallback.
                null when file.PropertyValues().Any(value => value is JValue { Value: false }) =>
                    throw new FormatException("the name of the field allowGlobalFallback is misspelled"),
                null => null,
                JValue { Value: bool allow } => allow,
                _ => throw new FormatException("allowGlobalFallback must be true or false"),
            },
        };
    }

    private static PreferredNetwork ReadNetwork(JToken item)
    {
        if (!NetworkName.TryParse(Text(item is JObject network ? network["name"] : null, "name"), out NetworkName name, out string? error))
            throw new FormatException(error);
        return item["lastUsed"] is JValue { Value: long at and >= 0 and <= 253_402_300_799_999 }
            ? new(name, DateTimeOffset.FromUnixTimeMilliseconds(at))
            : throw new FormatException("lastUsed must be milliseconds since 1970");
    }

    private static Uri ReadHub(JToken item) => Uri.TryCreate(Text(item, "hubs"), UriKind.Absolute, out Uri? hub) && IsHub(hub)
        ? hub
        : throw new FormatException("hubs must hold URLs that begin with ws, wss, http or https, without user and password");

    // Credentials in the URL would be displayed, logged and saved, and are never sent to a hub.
    internal static bool IsHub(Uri url) => url.IsAbsoluteUri && url.Scheme is "ws" or "wss" or "http" or "https" && url.UserInfo.Length == 0;

    /// <summary>Explains why a URL is not a valid hub URL, without revealing a password in it.</summary>
    internal static string DescribeInvalidHub(Uri url) => url.IsAbsoluteUri && url.UserInfo.Length > 0
        ? $"the URL of {url.Host} contains a user name and password, which hubs do not accept; omit them"
        : $"'{Transport.HubAddress.Redact(url)}' must begin with ws, wss, http or https";

    private static ImmutableArray<T> List<T>(JObject file, string name, int maxCount, Func<JToken, T> read) =>
        file[name] is JArray items && items.Count <= maxCount
        ? [.. items.Select(read)]
        : throw new FormatException($"{name} must be a list of at most {maxCount}");

    private static string Text(JToken? token, string name) =>
        token is JValue { Value: string text } ? text : throw new FormatException($"{name} must hold text");

    private static ImmutableArray<T> Newest<T>(T first, IEnumerable<T> older, int maxCount) => [first, .. older.Take(maxCount - 1)];
}
