using System.Buffers.Binary;
using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Legacy;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Documents;

/// <summary>Encrypts documents for the wire and the disk: names and values in a private network, and the values of private documents.</summary>
internal sealed class DocumentEncryption
{
    private const int NameOverheadBytes = 4096;

    private readonly NetworkName _network;
    private readonly NetworkCipher? _cipher;
    private readonly ReaderEncryption? _readers;
    private readonly PeerId? _self;

    /// <param name="network">The network of the documents.</param>
    public DocumentEncryption(MeshContext mesh, NetworkName network)
    {
        _network = network;
        _cipher = mesh.Ports.Networks?.Find(network);
        _readers = mesh.Ports.Key is { } key ? new(key, mesh.Ports.NewRandom()) : null;
        _self = mesh.Ports.Key?.Id;
        MayGetKeys = mesh.Ports.Managed is not null;
        KeysId = BinaryPrimitives.ReadUInt64BigEndian(
            SHA256.HashData([.. Encoding.UTF8.GetBytes($"{_self}"), .. _cipher?.Prove("document index"u8) ?? []]));
    }

    /// <summary>Null in a network without a key, whose links compress whole messages instead.</summary>
    public PackedEntries? Packing => _cipher is null ? null : new(_cipher, ContextOf);

    /// <summary>Changes when this peer's key or the network's keys do, because they determine which entries are readable.</summary>
    public ulong KeysId { get; }

    /// <summary>Whether keys arrive without a change of <see cref="KeysId"/>, so that an unreadable entry has to be tried again.</summary>
    public bool MayGetKeys { get; }

    /// <inheritdoc cref="NetworkCipher.NewestKeyDue" />
    public DateTimeOffset? NewestKeyDue => _cipher?.NewestKeyDue;

    /// <summary>Whether an entry is encrypted with an earlier network key than the one that would be used now.</summary>
    public bool UsesOldKey(DocumentEntry entry) =>
        _cipher is { NewestKeyDue: null } && !IsExempt(entry.Key) && !_cipher.UsesNewestKey(entry.Value);

    /// <summary>Whether an unreadable version was written late enough to use a key that is newer than this peer's key file.</summary>
    public bool MayUseNewerKey(EntryHead head) => !MayGetKeys && head.Time >= _cipher?.NewestKeyFrom.ToUnixTimeMilliseconds();

    /// <summary>Encrypts an entry's listing metadata for the index on disk.</summary>
    public byte[] SealIndex(byte[] description) => _cipher?.Seal(description, ContextOf("index")) ?? description;

    /// <returns>Null if it was encrypted with another key.</returns>
    public byte[]? OpenIndex(byte[] encrypted)
    {
        if (_cipher is null)
            return encrypted;
        return _cipher.TryOpen(encrypted, ContextOf("index"), out byte[]? opened) ? opened : null;
    }

    /// <summary>Extracts an entry's listing metadata, without decrypting a private value.</summary>
    /// <inheritdoc cref="Open" path="/param" />
    public EntryDescription Describe(DocumentEntry entry, Func<DocumentEntry, RawJson, RawJson> join)
    {
        if (OpenForMembers(entry) is not { } opened)
            return default;
        if (entry.Kind != DocumentKind.Document)
        {
            long amount = 0;
            if (entry.Kind is DocumentKind.Counter or DocumentKind.Cleared)
                _ = long.TryParse(opened.Value.Utf8.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out amount);
            return new(opened.Label, Math.Clamp(amount, -JsonNumber.MaxSafeInteger, JsonNumber.MaxSafeInteger), IsReadable: true);
        }

        RawJson value = entry.Parts > 0 ? join(entry, opened.Value) : opened.Value;
        Grants? grants = entry.IsPrivate ? ReaderEncryption.GrantsOf(value) : null;
        bool isReadable = grants is null
            ? !value.IsAbsent && !(LegacyDocument.TryRead(value, out LegacyDocument? legacy) && legacy.IsEncrypted)
            : _self is { } self && grants.Keys.ContainsKey(self);
        long length = entry.Parts > 0 ? DocumentParts.LengthOf(opened.Value) : entry.Value.Utf8.Length;
        return new(opened.Label, length, isReadable, HasOtherReaders: grants?.Keys.Count > 1) { Audience = grants?.Audience };
    }

    /// <summary>Returns the label as it is stored and sent; in a private network, an opaque name derived from it.</summary>
    public string Hide(string label) => _cipher is null ? label : Base64Url.EncodeToString(_cipher.NameOf(ContextOf(label)));

    /// <summary>Returns the item name as it is stored and sent.</summary>
    public string HideItem(string item) => _cipher is null ? item : Base64Url.EncodeToString(_cipher.NameOf(ContextOf($"item\n{item}")));

    /// <summary>The largest value size that fits into an entry of the given size after encryption.</summary>
    public int MaxValueBytes(long bytes) => (int)(_cipher is null ? bytes : (bytes / 4 * 3) - NameOverheadBytes);

    /// <summary>Encrypts a value for specific readers.</summary>
    /// <param name="key">The document's key, with its label hidden.</param>
    /// <param name="readers">The readers; null leaves the value readable by every member.</param>
    /// <exception cref="MeshException">This peer has no key.</exception>
    public RawJson SealFor(DhtKey key, RawJson value, Grants? readers)
    {
        if (readers is null)
            return value;
        return _readers?.Seal(key.Stored, value, readers) ?? throw new MeshException(
            MeshErrors.NotEncrypted,
            "this peer has no key, because it has an explicit id (PeerId, --peer-id), so it cannot store private documents; omit the id");
    }

    /// <summary>Encrypts an entry's content with the network key, if the network has one.</summary>
    /// <param name="key">The document's key, with its label hidden.</param>
    /// <param name="opened">The content as members see it.</param>
    public RawJson Seal(DhtKey key, OpenedEntry opened)
    {
        if (_cipher is null || IsExempt(key))
            return opened.Value;
        var output = new JsonOutput(opened.Value.Utf8.Length + NameOverheadBytes);
        output.Open('{');
        output.Name("name"u8);
        output.Text(opened.Label);
        output.Name("item"u8);
        output.Text(opened.Item);
        if (!opened.Value.IsAbsent)
        {
            output.Name("value"u8);
            output.Raw(opened.Value.Utf8.Span);
        }

        output.Close('}');
        return _cipher.Seal(JsonNormalizer.Normalize(new RawJson(output.ToArray())), ContextOf(key.Stored));
    }

    /// <summary>Decrypts an entry.</summary>
    /// <param name="join">Reassembles a value from its parts; returns an absent value while parts are missing.</param>
    /// <returns>Null if this peer cannot decrypt the entry.</returns>
    public OpenedEntry? Open(DocumentEntry entry, Func<DocumentEntry, RawJson, RawJson> join)
    {
        if (OpenForMembers(entry) is not { } opened)
            return null;
        RawJson value = opened.Value;
        if (entry.Parts > 0)
        {
            value = join(entry, value);
            if (value.IsAbsent)
                return opened with { Value = default, IsArriving = true };
        }

        if (!entry.IsPrivate || entry.IsDeleted)
            return opened with { Value = value };
        Grants grants = ReaderEncryption.GrantsOf(value);
        bool isForUs = _readers is not null && entry.Signature is { } signature
            && _readers.TryOpen(entry.Key.Stored, value, (entry.Writer, signature.Key), out value);
        return opened with { Value = isForUs ? value : default, Grants = grants };
    }

    /// <summary>Removes only the network key's encryption. A private value stays encrypted, and parts are not reassembled.</summary>
    /// <returns>Null if this peer cannot decrypt the entry.</returns>
    public OpenedEntry? OpenForMembers(DocumentEntry entry)
    {
        if (_cipher is null || IsExempt(entry.Key))
            return new(entry.Key.Label, entry.Item, entry.Value);
        if (entry.IsDeleted || !_cipher.TryOpen(entry.Value, ContextOf(entry.Key.Stored), out RawJson json))
            return null;
        if (json.StringField("name") is not { } name || json.StringField("item") is not { } item)
            return null;
        return json.TryGetMember("value", out RawJson value) ? new(name, item, JsonNormalizer.Normalize(value)) : null;
    }

    /// <summary>Returns the full display name: the owner prefix and the plaintext label.</summary>
    public static string DisplayName(DhtKey key, string label) => key.Name[..^key.Label.Length] + label;

    // Durable messages are encrypted for their addressee instead, so they stay readable when a network key is dropped while their sender is away.
    private static bool IsExempt(DhtKey key) => QueueKey.IsReserved(key.Label);

    private string ContextOf(string text) => $"document\n{_network.WireName}\n{text}";
}

/// <summary>The decrypted content of an entry.</summary>
/// <param name="Label">The name of the document without owner.</param>
/// <param name="Item">The item within the document.</param>
/// <param name="Value">The value; absent if it is deleted, encrypted for other readers, or still arriving.</param>
internal sealed record OpenedEntry(string Label, string Item, RawJson Value)
{
    /// <summary>Whether parts of the value are still missing.</summary>
    public bool IsArriving { get; init; }

    /// <summary>The readers of a private value.</summary>
    public Grants? Grants { get; init; }
}
