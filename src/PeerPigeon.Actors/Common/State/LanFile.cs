using System.Globalization;
using System.Net;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>Reads and writes <c>lan.json</c> in the state directory. It is only a cache, so one that cannot be read counts as empty.</summary>
/// <remarks><c>{"version":1,"port":41000,"listeners":[{"name":"HEX","rank":1,"port":42000,"addresses":["192.168.1.7"]}]}</c></remarks>
internal static class LanFile
{
    public const string FileName = "lan.json";

    private const int Version = 1, MaxListeners = 64;

    /// <summary>Loads the state, and saves its changes to the same file.</summary>
    public static LanMemory Open(BackgroundFile file) => new(Read(file.Content ?? ""), state => file.Write(Encode(state)));

    private static LanState Read(string text)
    {
        try
        {
            var saved = JObject.Parse(text);
            return (int?)saved["version"] != Version
                ? LanState.Empty
                : new((ushort)saved["port"]!, [.. ((JArray?)saved["listeners"] ?? throw new FormatException()).Take(MaxListeners).Select(Listener)]);
        }
        catch (Exception error) when (error is JsonException or FormatException or OverflowException
            or ArgumentException or InvalidOperationException or InvalidCastException)
        {
            return LanState.Empty;
        }

        static RememberedListener Listener(JToken one) => new(
            new LanInstance(
                ulong.Parse((string)one["name"]!, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture),
                Math.Clamp((int)one["rank"]!, 0, LanInstance.MaxRank), (ushort)one["port"]!),
            [.. ((JArray?)one["addresses"] ?? throw new FormatException()).Select(address => IPAddress.Parse((string)address!))]);
    }

    // Without the scopes of link-local addresses, which change when the machine restarts.
    private static string Encode(LanState state) => new JObject
    {
        ["version"] = Version,
        ["port"] = state.Port,
        ["listeners"] = new JArray(state.Listeners.Select(one => new JObject
        {
            ["name"] = one.Instance.Name.ToString("x16", CultureInfo.InvariantCulture),
            ["rank"] = one.Instance.Rank,
            ["port"] = one.Instance.Port,
            ["addresses"] = new JArray(one.Addresses.Select(address => new IPAddress(address.GetAddressBytes()).ToString())),
        })),
    }.ToString(Formatting.None);
}
