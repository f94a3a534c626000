using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>A network's time-limited permission for one bridge to relay messages in one direction.</summary>
/// <remarks>
/// <code>
/// text = "pbg1." base64url(terms) "." base64url(tag)
/// terms = by ":" from ":" to ":" reader ":" writer ":" expires      names have no ":"; expires in seconds since 1970
/// tag = HMAC-SHA-256(bridge secret of the network "by", "peerpigeon-bridge/1" LF terms)
/// </code>
/// A bridge holds two grants, one from each network. The destination network's grant is attached to each message. Other peers cannot reuse it,
/// because it names the id that must have signed the frame.
/// </remarks>
/// <param name="By">The network that grants: <paramref name="From"/> or <paramref name="To"/>.</param>
/// <param name="From">The source network.</param>
/// <param name="To">The destination network.</param>
/// <param name="Reader">The bridge's id in <paramref name="From"/>.</param>
/// <param name="Writer">The bridge's id in <paramref name="To"/>.</param>
/// <param name="Expires">The expiry time, in whole seconds.</param>
internal sealed record BridgeGrant(NetworkName By, NetworkName From, NetworkName To, PeerId Reader, PeerId Writer, DateTimeOffset Expires)
{
    /// <summary>The maximum length of a grant's text, in characters.</summary>
    public const int MaxLength = ProtocolLimits.MaxTextLength;

    /// <summary>The minimum length of a bridge secret, in characters.</summary>
    public const int MinSecretLength = 16;

    private const string Prefix = "pbg1.";

    /// <summary>The HMAC tag in base64url; empty until <see cref="Sign"/> is called.</summary>
    public string Tag { get; private init; } = "";

    private string Terms => string.Create(
        CultureInfo.InvariantCulture, $"{By.WireName}:{From.WireName}:{To.WireName}:{Reader}:{Writer}:{Expires.ToUnixTimeSeconds()}");

    /// <summary>Returns a copy of the grant, signed with the granting network's bridge secret.</summary>
    public BridgeGrant Sign(string secret)
    {
        ArgumentException.ThrowIfNullOrEmpty(secret);
        return this with { Tag = Base64Url.EncodeToString(Hash(secret)) };
    }

    /// <summary>Whether the tag was made with this secret.</summary>
    public bool IsSignedWith(string secret)
    {
        ArgumentNullException.ThrowIfNull(secret);
        return TryBytes(Tag, out byte[] tag) && CryptographicOperations.FixedTimeEquals(tag, Hash(secret));
    }

    /// <summary>Returns the grant's text form, which consists of letters, digits, <c>-</c>, <c>_</c> and <c>.</c>.</summary>
    public override string ToString() => $"{Prefix}{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(Terms))}.{Tag}";

    /// <summary>Parses the output of <see cref="ToString"/>. The tag is not verified.</summary>
    public static bool TryParse(string text, [NotNullWhen(true)] out BridgeGrant? grant)
    {
        ArgumentNullException.ThrowIfNull(text);
        grant = null;
        if (text.Length > MaxLength || !text.StartsWith(Prefix, StringComparison.Ordinal))
            return false;
        string[] parts = text[Prefix.Length..].Split('.');
        if (parts.Length != 2 || !TryBytes(parts[0], out byte[] terms) || !TryBytes(parts[1], out byte[] tag) || tag.Length != SHA256.HashSizeInBytes)
            return false;
        string[] fields = Encoding.UTF8.GetString(terms).Split(':');
        if (fields.Length != 6
            || !NetworkName.TryParse(fields[0], out NetworkName by, out _)
            || !NetworkName.TryParse(fields[1], out NetworkName from, out _)
            || !NetworkName.TryParse(fields[2], out NetworkName to, out _)
            || !PeerId.TryParse(fields[3], out PeerId reader)
            || !PeerId.TryParse(fields[4], out PeerId writer)
            || !long.TryParse(fields[5], NumberStyles.None, CultureInfo.InvariantCulture, out long expires)
            || expires > DateTimeOffset.MaxValue.ToUnixTimeSeconds()
            || from == to || (by != from && by != to))
            return false;
        grant = new(by, from, to, reader, writer, DateTimeOffset.FromUnixTimeSeconds(expires)) { Tag = parts[1] };
        return true;
    }

    private byte[] Hash(string secret) =>
        HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), Encoding.UTF8.GetBytes($"peerpigeon-bridge/1\n{Terms}"));

    private static bool TryBytes(string base64Url, out byte[] bytes)
    {
        bytes = Base64Url.IsValid(base64Url) ? Base64Url.DecodeFromChars(base64Url) : [];
        return bytes.Length > 0;
    }
}
