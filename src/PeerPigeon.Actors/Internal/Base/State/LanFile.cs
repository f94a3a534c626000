using System.Globalization;
using System.Net;
using System.Text;
using System.Threading.Channels;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>Reads and writes <c>lan.json</c> in the state directory. It is only a cache, so one that cannot be read counts as empty.</summary>
/// <remarks><c>{"version":1,"port":41000,"listeners":[{"name":"HEX","rank":1,"port":42000,"addresses":["192.168.1.7"]}]}</c></remarks>
internal sealed class LanFile
{
    public const string FileName = "lan.json";

    private const int Version = 1, MaxListeners = 64;

    private readonly Channel<LanState> _pending =
        Channel.CreateBounded<LanState>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropOldest });

    private readonly string _file;
    private readonly Task _writing;

    /// <param name="directory">The state directory.</param>
    /// <param name="onFailed">Called when a write fails after one that did not.</param>
    public LanFile(string directory, Action<Exception> onFailed)
    {
        _file = Path.Combine(directory, FileName);
        Memory = new(Read(_file), state => _pending.Writer.TryWrite(state));
        _writing = WriteAsync(Encode(Memory.State), onFailed);
    }

    /// <summary>The saved state. Changes are written in the background.</summary>
    public LanMemory Memory { get; }

    /// <summary>Completes when the last change has been written.</summary>
    public Task CloseAsync()
    {
        _pending.Writer.TryComplete();
        return _writing;
    }

    private static LanState Read(string file)
    {
        try
        {
            var saved = JObject.Parse(Encoding.UTF8.GetString(StateFiles.Read(file)).TrimStart('\uFEFF'));
            return (int?)saved["version"] != Version
                ? LanState.Empty
                : new((ushort)saved["port"]!, [.. ((JArray?)saved["listeners"] ?? throw new FormatException()).Take(MaxListeners).Select(Listener)]);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or JsonException or FormatException or OverflowException
            or ArgumentException or InvalidOperationException or InvalidCastException)
        {
            return LanState.Empty;
        }

        static RememberedListener Listener(JToken one) => new(
            new(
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

    private async Task WriteAsync(string written, Action<Exception> onFailed)
    {
        var isFailing = false;
        await foreach (LanState state in _pending.Reader.ReadAllAsync())
        {
            try
            {
                string text = Encode(state);
                if (text != written)
                    StateFiles.Write(_file, Encoding.UTF8.GetBytes(text), replace: true);
                (written, isFailing) = (text, false);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                if (!isFailing)
                    onFailed(error);
                isFailing = true;
            }
        }
    }
}
