using System.Buffers.Text;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Documents;

/// <summary>Envelope encryption for private documents: the value is encrypted once, and its key is wrapped for each reader.</summary>
/// <remarks>
/// <c>{"salt":…,"readers":{ID:{"key":…,"secret":…}},"value":…}</c>. Each wrapping key is derived by key agreement between the identity keys of writer
/// and reader. Either can derive it alone, so a document stays readable when the other peer is gone.
/// </remarks>
/// <param name="key">This peer's identity key.</param>
/// <param name="random">Generates keys and salts.</param>
internal sealed class ReaderEncryption(IPeerKey key, Random random)
{
    private static readonly ProtocolLimits Unlimited = new() { MaxMessageBytes = int.MaxValue };      // a setting bounds documents

    private const int KeyBytes = 32, SaltBytes = 16, NonceBytes = 12, TagBytes = 16;

    /// <summary>Encrypts a value for a set of readers that includes this peer.</summary>
    /// <param name="name">The document's stored key, to which the ciphertext is bound.</param>
    /// <exception cref="MeshException">A reader's public key is invalid.</exception>
    public RawJson Seal(string name, RawJson value, Grants grants)
    {
        byte[] secret = new byte[KeyBytes], salt = new byte[SaltBytes];
        random.NextBytes(secret);
        random.NextBytes(salt);
        JObject parts = [];
        foreach ((PeerIdentity reader, string publicKey) in grants.Keys)
        {
            byte[] wrapping = Agree(publicKey, salt, name, key.Id, reader.Id)
                ?? throw new MeshException(MeshErrors.NotEncrypted, $"the key of peer {reader} cannot be used to encrypt");
            // The public key is stored with the document, so that it can be re-encrypted for a reader that is offline.
            parts[reader.ToString()] = new JObject { ["key"] = publicKey, ["secret"] = Base64Url.EncodeToString(Encrypt(wrapping, secret)) };
        }

        JObject encrypted = new()
        {
            ["salt"] = Base64Url.EncodeToString(salt),
            ["readers"] = parts,
            ["value"] = Base64Url.EncodeToString(Encrypt(secret, value.Utf8.Span)),
        };
        if (!grants.Changes.IsEmpty)
            encrypted["changes"] = new JObject(grants.Changes.Select(change => new JProperty(change.Key.ToString(), change.Value)));
        return RawJson.From(encrypted);
    }

    /// <summary>Decrypts a value.</summary>
    /// <param name="name">The document's stored key.</param>
    /// <param name="encrypted">The result of <see cref="Seal"/>.</param>
    /// <param name="writer">The writer's id and public key.</param>
    /// <returns>False if this peer is not a reader or the data was tampered with.</returns>
    public bool TryOpen(string name, RawJson encrypted, (PeerId Id, string Key) writer, out RawJson value)
    {
        value = default;
        if (!TryRead(encrypted, out byte[]? salt, out JObject? readers, out byte[]? content))
            return false;

        (PeerId reader, string otherKey) = ChooseReader(encrypted, readers, writer);
        if (WrappedSecretOf(readers, reader) is not { } wrapped || Agree(otherKey, salt, name, writer.Id, reader) is not { } wrapping)
            return false;
        if (!TryDecrypt(wrapping, wrapped, out byte[]? secret) || secret.Length != KeyBytes)
            return false;
        return TryDecrypt(secret, content, out byte[]? opened) && RawJson.TryParse(opened, Unlimited, out value, out _);
    }

    /// <summary>Returns the readers of an encrypted value and their public keys.</summary>
    public static Grants GrantsOf(RawJson encrypted)
    {
        ImmutableSortedDictionary<PeerIdentity, string>.Builder found = ImmutableSortedDictionary.CreateBuilder<PeerIdentity, string>();
        ImmutableSortedDictionary<PeerIdentity, long>.Builder changes = ImmutableSortedDictionary.CreateBuilder<PeerIdentity, long>();
        foreach (JProperty reader in PropertiesOf("readers"))
        {
            if (PeerId.TryParse(reader.Name, out PeerId id) && reader.Value is JObject part && part["key"] is JValue { Value: string publicKey })
                found[id] = publicKey;
        }

        foreach (JProperty change in PropertiesOf("changes"))
        {
            if (PeerId.TryParse(change.Name, out PeerId id) && change.Value is JValue { Value: long number })
                changes[id] = number;
        }

        return new(found.ToImmutable(), changes.ToImmutable());

        IEnumerable<JProperty> PropertiesOf(string name) =>
            encrypted.Kind == RawJsonKind.Object && encrypted.TryGetMember(name, out RawJson member) && member.ToToken() is JObject json
                ? json.Properties()
                : [];
    }

    private static bool TryRead(
        RawJson encrypted, [NotNullWhen(true)] out byte[]? salt, [NotNullWhen(true)] out JObject? readers, [NotNullWhen(true)] out byte[]? content)
    {
        salt = null;
        readers = null;
        content = null;
        if (!encrypted.TryGetMember("readers", out RawJson list) || list.ToToken() is not JObject parts)
            return false;
        if (encrypted.Base64UrlField("salt") is not { } salted || !encrypted.TryGetMember("value", out RawJson value))
            return false;
        if (value.Kind != RawJsonKind.String || !Base64Url.IsValid(DocumentParts.TextOf(value)))
            return false;
        salt = salted;
        readers = parts;
        content = Base64Url.DecodeFromUtf8(DocumentParts.TextOf(value));
        return true;
    }

    private static byte[]? WrappedSecretOf(JObject readers, PeerId reader) =>
        readers[reader.ToString()] is JObject part && part["secret"] is JValue { Value: string secret } && Base64Url.IsValid(secret)
            ? Base64Url.DecodeFromChars(secret)
            : null;

    private static byte[] Encrypt(byte[] secret, ReadOnlySpan<byte> message)
    {
        byte[] result = new byte[message.Length + TagBytes];
        using AesGcm aes = new(secret, TagBytes);
        aes.Encrypt(new byte[NonceBytes], message, result.AsSpan(..^TagBytes), result.AsSpan(^TagBytes..));      // each secret encrypts once
        return result;
    }

    private static bool TryDecrypt(byte[] secret, byte[] encrypted, [NotNullWhen(true)] out byte[]? message)
    {
        message = null;
        if (encrypted.Length < TagBytes)
            return false;
        byte[] opened = new byte[encrypted.Length - TagBytes];
        using AesGcm aes = new(secret, TagBytes);
        try
        {
            aes.Decrypt(new byte[NonceBytes], encrypted.AsSpan(..^TagBytes), encrypted.AsSpan(^TagBytes..), opened);
        }
        catch (AuthenticationTagMismatchException)
        {
            return false;
        }

        message = opened;
        return true;
    }

    // The writer of a durable message is not among its readers, but can derive the reader's wrapping key.
    private (PeerId Reader, string OtherKey) ChooseReader(RawJson encrypted, JObject readers, (PeerId Id, string Key) writer)
    {
        bool isOnlyWriter = writer.Id.SameBytes(key.Id) && readers[key.Id.ToString()] is null;
        if (isOnlyWriter && GrantsOf(encrypted).Keys.FirstOrDefault() is { Value: not null } other)
            return (other.Key.Id, other.Value);
        return (key.Id, writer.Key);
    }

    private byte[]? Agree(string publicKey, byte[] salt, string name, PeerId from, PeerId to) => key.TryAgree(publicKey, out byte[]? shared)
        ? HKDF.DeriveKey(HashAlgorithmName.SHA256, shared, KeyBytes, salt, Encoding.UTF8.GetBytes($"peerpigeon-document/1\n{from}\n{to}\n{name}"))
        : null;
}
