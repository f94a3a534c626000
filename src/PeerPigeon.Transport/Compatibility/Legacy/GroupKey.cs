using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>A shared group key in the format of PeerPigeon 1.1.3. Any holder can read and send the group's messages.</summary>
/// <remarks>The application distributes it to the members, including 1.1.3 peers (<c>generateGroupKey</c>, <c>addGroupKey</c>).</remarks>
public sealed class GroupKey : IDisposable
{
    private readonly ECDiffieHellman _pair;
    private readonly JObject _json;

    private GroupKey(string groupId, ECDiffieHellman pair, JObject json)
    {
        GroupId = groupId;
        _pair = pair;
        _json = json;
    }

    /// <summary>The group's name.</summary>
    public string GroupId { get; }

    internal string PublicKey => LegacyKeyFormat.Of(CurvePoint.Of(_pair));

    /// <summary>Generates a new key for a group.</summary>
    public static GroupKey Create(string groupId)
    {
        ArgumentException.ThrowIfNullOrEmpty(groupId);
        using ECDiffieHellman signing = EncryptionKey.NewPair(random: null);
        ECDiffieHellman pair = EncryptionKey.NewPair(random: null);
        return new(groupId, pair, new()
        {
            ["pub"] = LegacyKeyFormat.Of(CurvePoint.Of(signing)), ["priv"] = PrivateOf(signing),
            ["epub"] = LegacyKeyFormat.Of(CurvePoint.Of(pair)), ["epriv"] = PrivateOf(pair),
            ["groupId"] = groupId,
        });
    }

    /// <summary>Parses the output of <see cref="ToJson"/>, or of <c>generateGroupKey</c> in a 1.1.3 peer.</summary>
    /// <exception cref="FormatException">The text is not a valid group key.</exception>
    public static GroupKey Parse(string json)
    {
        ArgumentNullException.ThrowIfNull(json);
        JObject? read = null;
        try
        {
            read = JObject.Parse(json);
        }
        catch (JsonException)
        {
            // Reported below, without quoting the secret input.
        }

        return read?["groupId"] is JValue { Value: string { Length: > 0 } groupId } && TryImport(read, out ECDiffieHellman? pair)
            ? new(groupId, pair, read)
            : throw new FormatException("invalid group key: expected an object with groupId, pub, priv, epub and epriv, as returned by generateGroupKey");
    }

    /// <summary>Serializes the key, including its private part. Keep the result secret.</summary>
    public string ToJson() => _json.ToString(Formatting.None);

    /// <summary>Returns the group's name, without key material.</summary>
    public override string ToString() => $"key of group {GroupId}";

    /// <inheritdoc />
    public void Dispose() => _pair.Dispose();

    /// <summary>Encrypts a message for the group, as the content of a broadcast.</summary>
    /// <param name="message">The plaintext.</param>
    /// <param name="from">This peer's public signing key.</param>
    /// <param name="timestamp">Milliseconds since 1970.</param>
    /// <param name="random">A cryptographically secure random source.</param>
    public RawJson Seal(RawJson message, string from, long timestamp, Random random)
    {
        ArgumentNullException.ThrowIfNull(random);
        return LegacyEnvelope.Seal(PublicKey, message, from, timestamp, random, GroupId)!.Value;
    }

    /// <summary>Decrypts the content of a broadcast.</summary>
    /// <returns>False if it was not encrypted for this group.</returns>
    public bool TryOpen(RawJson content, out RawJson message)
    {
        message = default;
        return content.StringField("groupId") == GroupId && LegacyEnvelope.TryOpen(
            content, point => CurvePoint.TryAgree(_pair, point, out byte[]? secret) ? [secret] : [], out message);
    }

    private static string PrivateOf(ECDiffieHellman pair) => Base64Url.EncodeToString(pair.ExportParameters(includePrivateParameters: true).D);

    private static bool TryImport(JObject json, [NotNullWhen(true)] out ECDiffieHellman? pair)
    {
        pair = null;
        if (json["epub"] is not JValue { Value: string publicKey } || json["epriv"] is not JValue { Value: string privateKey }
            || !LegacyKeyFormat.TryRead(publicKey, out byte[]? point) || !Base64Url.IsValid(privateKey))
            return false;
        try
        {
            pair = ECDiffieHellman.Create(new ECParameters
            {
                Curve = ECCurve.NamedCurves.nistP256,
                D = Base64Url.DecodeFromChars(privateKey),
                Q = CurvePoint.CoordinatesOf(point),
            });
            return true;
        }
        catch (Exception e) when (e is CryptographicException or PlatformNotSupportedException or ArgumentException)
        {
            return false;
        }
    }
}
