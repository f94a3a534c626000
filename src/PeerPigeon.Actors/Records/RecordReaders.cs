using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Encrypts records for selected readers: the value is encrypted once, and its key is wrapped for each reader with HPKE.</summary>
/// <remarks><c>{"readers":{ID:{"sealed":…},…},"value":…}</c>. The value has a key of its own, so that its nonce is never used twice.</remarks>
/// <param name="mesh">Has the keys that other peers have announced.</param>
internal sealed class RecordReaders(MeshContext mesh, IMeshClock clock)
{
    private const int KeyBytes = 32, NonceBytes = 12, TagBytes = 16;

    private readonly Random _random = mesh.Ports.NewRandom();

    /// <summary>Encrypts a value into its stored form.</summary>
    /// <param name="label">The record's name without owner.</param>
    /// <param name="value">The clear-text value.</param>
    /// <param name="readers">The readers, in addition to this peer.</param>
    /// <exception cref="MeshException">This peer or a reader has no known encryption key.</exception>
    public RawJson Seal(string label, RawJson value, IEnumerable<PeerId> readers)
    {
        if (mesh.Ports.Cipher is null)
            throw new MeshException(MeshErrors.NotEncrypted, "this peer has no key, because it has an explicit id (PeerId, --peer-id); omit the id");
        byte[] key = new byte[KeyBytes];
        byte[] encrypted = new byte[value.Utf8.Length + TagBytes];
        lock (_random)
            _random.NextBytes(key);
        DateTimeOffset now = clock.UtcNow;
        JObject keys = [];
        foreach (PeerId reader in readers.Append(mesh.Self).Select(id => id.ToLowerCase()).Distinct())
        {
            if (Wrap(mesh, reader, key, label, now) is not { } shared)
            {
                throw new MeshException(
                    MeshErrors.NotEncrypted,
                    $"peer {reader} has announced no key, so the record cannot be encrypted for it; try again when it is online");
            }

            keys[reader.ToString()] = shared.Encode().ToToken();
        }

        using AesGcm aes = new(key, TagBytes);
        aes.Encrypt(new byte[NonceBytes], value.Utf8.Span, encrypted.AsSpan(..^TagBytes), encrypted.AsSpan(^TagBytes..));
        return RawJson.From(new JObject { ["readers"] = keys, ["value"] = Base64Url.EncodeToString(encrypted) });
    }

    /// <summary>Decrypts a stored value, or returns it unchanged if it is not encrypted.</summary>
    /// <param name="found">What is stored.</param>
    /// <param name="label">The record's name without owner.</param>
    /// <exception cref="MeshException">This peer cannot decrypt the value.</exception>
    public DhtValue Open(DhtValue found, string label)
    {
        if (found.Json.Raw is JRaw { Value: RawJson raw } && !raw.TryGetMember("readers", out _))
            return found;

        // The writer is always among the readers. A value that only resembles this form is returned unchanged.
        if (found.Value is not JObject { Count: 2 } json || json["readers"] is not JObject keys || json["value"] is not JValue { Value: string text })
            return found;
        if (EntryOf(keys, found.Publisher) is null)
            return found;
        if (!Base64Url.IsValid(text) || Base64Url.DecodeFromChars(text) is not { Length: >= TagBytes } encrypted)
            return found;

        if (TryUnwrap(mesh, keys, found.Publisher, label, out byte[]? key) && TryDecrypt(key, encrypted, out RawJson value))
            return found with { Value = RawTokens.Of(value) };
        throw new MeshException(
            MeshErrors.NotReadable,
            keys.ContainsKey(mesh.Self.ToString())
                ? $"record '{found.Key}' was encrypted for a key that this peer no longer has; wait until its publisher renews it, or write it again"
                : $"record '{found.Key}' is encrypted for other peers; ask its publisher, {found.Publisher}, to add this peer as a reader");
    }

    /// <summary>The ids in a stored value's list of readers; none if it has no such list.</summary>
    public static IEnumerable<PeerId> ReadersOf(RawJson stored)
    {
        if (stored.Kind != RawJsonKind.Object || !stored.TryGetMember("readers", out RawJson keys) || keys.Kind != RawJsonKind.Object)
            yield break;
        foreach (string name in JsonChildren.FieldsOf(keys).Keys)
        {
            if (PeerId.TryParse(name, out PeerId reader))
                yield return reader;
        }
    }

    /// <summary>Wraps the key of a value that this peer has written for the current keys of its readers.</summary>
    /// <remarks>A reader whose key is unknown keeps its entry.</remarks>
    /// <returns>Null if nothing has changed.</returns>
    public static RawJson? Rewrap(MeshContext mesh, RawJson stored, string label, DateTimeOffset now)
    {
        PeerId[] readers = [.. ReadersOf(stored)];
        if (readers.Length == 0 || stored.ToToken() is not JObject json || json["readers"] is not JObject keys)
            return null;
        if (!TryUnwrap(mesh, keys, mesh.Self, label, out byte[]? key))
            return null;

        var hasChanged = false;
        foreach (PeerId reader in readers)
        {
            if (Wrap(mesh, reader, key, label, now) is not { } current || current.Key == EntryOf(keys, reader)?.Key)
                continue;
            keys[reader.ToString()] = current.Encode().ToToken();
            hasChanged = true;
        }

        return hasChanged ? RawJson.From(json) : null;
    }

    private static SealedContent? Wrap(MeshContext mesh, PeerId reader, byte[] key, string label, DateTimeOffset now) =>
        (reader.SameBytes(mesh.Self) ? mesh.Ports.Cipher!.KeyAt(now).PublicKey : mesh.Ports.PeerKeys.Encryption.Use(reader)) is { } recipient
            ? mesh.Ports.Cipher!.Seal(recipient, Info(mesh.Self, reader), key, Encoding.UTF8.GetBytes(label), now)
            : null;

    private static bool TryUnwrap(MeshContext mesh, JObject keys, PeerId writer, string label, [NotNullWhen(true)] out byte[]? key)
    {
        key = null;
        if (mesh.Ports.Cipher is not { } cipher || EntryOf(keys, mesh.Self) is not { } own)
            return false;

        return cipher.TryOpen(own, Info(writer, mesh.Self), Encoding.UTF8.GetBytes(label), out key) && key.Length == KeyBytes;
    }

    private static SealedContent? EntryOf(JObject keys, PeerId reader) =>
        keys[reader.ToString()] is JObject entry && SealedContent.TryRead(RawJson.From(entry), out SealedContent? read) ? read : null;

    private static bool TryDecrypt(byte[] key, byte[] encrypted, out RawJson value)
    {
        byte[] opened = new byte[encrypted.Length - TagBytes];
        using AesGcm aes = new(key, TagBytes);
        try
        {
            aes.Decrypt(new byte[NonceBytes], encrypted.AsSpan(..^TagBytes), encrypted.AsSpan(^TagBytes..), opened);
            return RawJson.TryParse(opened, ProtocolLimits.Default, out value, out _);
        }
        catch (AuthenticationTagMismatchException)
        {
            value = default;
            return false;
        }
    }

    private static string Info(PeerId from, PeerId to) => $"peerpigeon-record/1\n{from}\n{to}";
}
