using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Records;

/// <summary>Encrypts the DHT records of a private network, so that a holder learns neither their names nor their values.</summary>
/// <remarks>
/// The name is replaced by its HMAC. The owner stays visible, because every holder checks it. The encrypted value is bound to the name, and cannot be
/// decrypted under another.
/// </remarks>
/// <param name="network">The network's display name.</param>
internal sealed class HiddenRecords(NetworkCipher cipher, NetworkName network)
{
    /// <summary>Returns the hashed key under which other peers store the record.</summary>
    /// <exception cref="MeshException">The key is invalid.</exception>
    public string Hide(string key)
    {
        if (!DhtKey.TryName(network, key, out DhtKey? read, out string? error))
            throw new MeshException(MeshErrors.BadKey, error);
        return Prefix(read.Name, read.Label) + Hidden(read.Label);
    }

    /// <summary>Returns the full clear-text key.</summary>
    /// <param name="hidden">The result of <see cref="Hide"/>, possibly with an owner prefix added.</param>
    /// <param name="key">The key that was asked for.</param>
    public string Reveal(string hidden, string key) => Prefix(hidden, LabelOf(hidden)) + LabelOf(key);

    /// <summary>Encrypts a value.</summary>
    public RawJson Seal(string hidden, RawJson value) => cipher.Seal(value, ContextOf(LabelOf(hidden)));

    /// <summary>Decrypts the value of a stored record.</summary>
    public bool TryOpen(DhtRecord record, out RawJson value) => cipher.TryOpen(record.Value, ContextOf(record.Key.Label), out value);

    /// <summary>Decrypts a value that a lookup returned.</summary>
    /// <returns>False if no member wrote it, or it was encrypted with a key that this peer does not have.</returns>
    public bool TryOpen(DhtValue found, string key, [NotNullWhen(true)] out DhtValue? opened)
    {
        opened = cipher.TryOpen(RawTokens.ToJson(found.Json.Raw), ContextOf(LabelOf(found.Key)), out RawJson value)
            ? found with { Key = Reveal(found.Key, key), Value = RawTokens.Of(value), NetworkName = network }
            : null;
        return opened is not null;
    }

    private static string ContextOf(string label) => $"record\n{label}";

    private static string Prefix(string name, string label) => name[..^label.Length];

    private string Hidden(string label) => Base64Url.EncodeToString(cipher.NameOf(label));

    private string LabelOf(string name) => DhtKey.TryName(network, name, out DhtKey? read, out _) ? read.Label : name;
}
