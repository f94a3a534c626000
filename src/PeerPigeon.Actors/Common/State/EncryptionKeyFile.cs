using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>Stores a peer's message encryption keys in its state directory.</summary>
/// <remarks><c>{"version":1,"keys":[{"created":MS,"key":"PKCS#8, base64","oldFor":MS}]}</c>, the newest last.</remarks>
internal static class EncryptionKeyFile
{
    public const string FileName = "encryption.json";

    private const int Version = 1, MaxKeys = 16;
    private const long MaxMilliseconds = 253_402_300_799_999;

    /// <summary>Loads the keys into a cipher that also saves new keys to the directory.</summary>
    /// <param name="monotonic">Measures the running time.</param>
    /// <param name="onWriteFailed">Called when a new key cannot be saved. The key is still used, but is lost when the process exits.</param>
    /// <param name="warning">A warning if a damaged file was set aside; otherwise null.</param>
    public static MessageCipher Open(string directory, Func<TimeSpan> monotonic, Action<Exception> onWriteFailed, out string? warning)
    {
        string file = Path.Combine(directory, FileName);
        warning = null;
        EncryptionKey[] keys = [];
        try
        {
            if (File.Exists(file))
                keys = Decode(StateFiles.Read(file));
        }
        catch (Exception error) when (error is FormatException or CryptographicException)
        {
            string aside = StateFiles.SetAside(file);
            warning = $"'{file}' cannot be read ({error.Message}): it was moved to '{aside}', and the peer gets a new key for messages; "
                + "messages in transit to it are encrypted again";
        }

        return new(keys, all =>
        {
            try
            {
                StateFiles.Write(file, Encode(all), replace: true);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                onWriteFailed(error);
            }
        }) { Monotonic = monotonic };
    }

    public static byte[] Encode(IReadOnlyList<EncryptionKey> keys) => Encoding.UTF8.GetBytes(new JObject
    {
        ["version"] = Version,
        ["keys"] = new JArray(keys.TakeLast(MaxKeys).Select(key => new JObject
        {
            ["created"] = key.Created.ToUnixTimeMilliseconds(), ["key"] = Convert.ToBase64String(key.Export()),
            ["oldFor"] = (long?)key.OldFor?.TotalMilliseconds,
        })),
    }.ToString(Formatting.None));

    /// <exception cref="FormatException">The content is invalid.</exception>
    public static EncryptionKey[] Decode(byte[] utf8)
    {
        if (!RawJson.TryParse(utf8, ProtocolLimits.Default, out RawJson json, out Rejection rejection))
            throw new FormatException(rejection.Detail);
        if (json.ToToken() is not JObject file || file["version"] is not JValue { Value: long and Version })
            throw new FormatException($"this build reads version {Version}");
        return file["keys"] is JArray { Count: <= MaxKeys } keys
            ? [.. keys.Select(Read)]
            : throw new FormatException($"keys must be a list of at most {MaxKeys}");
    }

    private static EncryptionKey Read(JToken item)
    {
        if (item is not JObject entry || entry["key"] is not JValue { Value: string text }
            || entry["created"] is not JValue { Value: long at and >= 0 and <= MaxMilliseconds })
            throw new FormatException("each entry must have a creation time and a base64 PKCS#8 key");
        var key = EncryptionKey.Import(Convert.FromBase64String(text), DateTimeOffset.FromUnixTimeMilliseconds(at));
        key.OldFor = entry["oldFor"] is JValue { Value: long time and >= 0 and <= MaxMilliseconds } ? TimeSpan.FromMilliseconds(time) : null;
        return key;
    }
}
