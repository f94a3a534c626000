using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The pre-shared key with which the members of one network recognise and admit each other in a LAN.</summary>
internal sealed class LanKey
{
    public const int TagBytes = 16;

    private readonly byte[] _key;

    private LanKey(byte[] material, NetworkName network) => _key = HKDF.DeriveKey(
        HashAlgorithmName.SHA256, material, outputLength: 32, "peerpigeon-lan/1"u8.ToArray(), Encoding.UTF8.GetBytes(network.WireName));

    /// <summary>Derives the key from a private network's meeting secret, else the network secret, else the name, which can be guessed.</summary>
    public static LanKey Of(NetworkName network, NetworkCiphers? ciphers, string? secret) =>
        new(network.IsPrivate && ciphers is not null ? ciphers.Meeting : Encoding.UTF8.GetBytes(secret ?? network.WireName), network);

    /// <summary>The truncated HMAC-SHA-256 of some data. The label keeps the purposes apart.</summary>
    public byte[] Tag(string label, ReadOnlySpan<byte> data) =>
        HMACSHA256.HashData(_key, (byte[])[.. Encoding.ASCII.GetBytes(label), 0, .. data])[..TagBytes];

    public bool Matches(string label, ReadOnlySpan<byte> data, ReadOnlySpan<byte> tag) =>
        CryptographicOperations.FixedTimeEquals(Tag(label, data), tag);
}
