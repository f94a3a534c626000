using System.Buffers;
using System.Text;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Durable;

/// <summary>Encrypts items with a key that both identity keys derive, and signs those that go to custodians.</summary>
/// <remarks>
/// A body is: signature (may be empty), the author's public key, salt, ciphertext and tag. The tag proves the author to the other end, so the direct
/// path needs no signature. The signature proves it to a custodian that gets the item from another custodian.
/// </remarks>
internal sealed class ItemCipher(MeshContext mesh, NetworkName network, IPeerKey? ownKey = null)
{
    public const int MaxPublicKeyBytes = 512;

    private const int SaltBytes = ItemKeys.SaltBytes, TagBytes = ItemKeys.TagBytes;

    private readonly TwoGenerationDictionary<string, (PeerId Id, byte[] Secret)> _agreed = new(1024);
    private readonly ItemKeys _keys = new(network, () => mesh.Ports.NewRandom());
    private readonly ArrayBufferWriter<byte> _prefix = new();
    private readonly WeakReference<MessageContent?> _lastOpened = new(null);
    private string _lastAuthor = "";

    private IPeerKey Own => ownKey ?? mesh.Ports.Key!;

    /// <inheritdoc cref="ItemKeys.EndSegment" />
    public void EndSegment() => _keys.EndSegment();

    public string PublicKeyOf(ReadOnlyMemory<byte> body) => Split(body).PublicKey;

    /// <summary>Returns the body with this signature.</summary>
    public byte[] WithSignature(ReadOnlyMemory<byte> body, byte[] signature) =>
        [checked((byte)signature.Length), .. signature, .. Split(body).Signed.Span];

    /// <param name="otherKey">The public key of the other end.</param>
    /// <param name="content">The plaintext.</param>
    /// <exception cref="MeshException">The key is unusable.</exception>
    public byte[] Seal(ItemKey key, string otherKey, ReadOnlySpan<byte> content)
    {
        byte[] secret = Agree(otherKey)?.Secret
            ?? throw new MeshException(MeshErrors.NotEncrypted, $"the key of peer {key.To} cannot be used to encrypt");
        _prefix.ResetWrittenCount();
        _prefix.WriteBlock([]);
        _prefix.WriteText(key.From.SameBytes(Own.Id) ? Own.PublicKey : otherKey);
        var body = new byte[_prefix.WrittenCount + SaltBytes + content.Length + TagBytes];
        _prefix.WrittenSpan.CopyTo(body);
        Span<byte> rest = body.AsSpan(_prefix.WrittenCount);
        _keys.NextSalt(secret, key.Id).CopyTo(rest);
        Encrypt(secret, key, content, rest);
        return body;
    }

    /// <param name="addresseeKey">The public key of the other end, if this peer is the author.</param>
    /// <returns>Null unless its author has sealed it.</returns>
    public byte[]? Open(ItemKey key, ReadOnlyMemory<byte> body, string? addresseeKey = null)
    {
        (_, _, string publicKey, ReadOnlyMemory<byte> encrypted) = Split(body);
        if (encrypted.Length < SaltBytes + TagBytes || Agree(addresseeKey ?? publicKey) is not var (id, secret)
            || !id.SameBytes(addresseeKey is null ? key.From : key.To))
            return null;
        ReadOnlySpan<byte> rest = encrypted.Span;
        var content = new byte[rest.Length - SaltBytes - TagBytes];
        Span<byte> derived = stackalloc byte[OneTimeGcm.KeyBytes];
        _keys.Derive(secret, rest[..SaltBytes], key, derived);
        bool isAuthentic = OneTimeGcm.TryDecrypt(derived, rest[SaltBytes..^TagBytes], rest[^TagBytes..], content);
        return isAuthentic ? content : null;
    }

    /// <summary>
    /// The body of an own item with its content in clear, which the session with the addressee can compress before it encrypts it. The stored
    /// body keeps its format, so that either end can still be rolled back to an earlier version.
    /// </summary>
    /// <returns>Null if it is damaged.</returns>
    public byte[]? Unseal(ItemKey key, byte[] body, string addresseeKey) =>
        Open(key, body, addresseeKey) is { } content ? [.. body.AsSpan(..^(content.Length + TagBytes)), .. content] : null;

    /// <summary>Recreates the body from the result of <see cref="Unseal"/>. The caller must know that it came from the author.</summary>
    /// <returns>Null if it is malformed.</returns>
    public byte[]? Reseal(ItemKey key, ReadOnlyMemory<byte> unsealed)
    {
        (_, _, string publicKey, ReadOnlyMemory<byte> rest) = Split(unsealed);
        if (rest.Length < SaltBytes || Agree(publicKey) is not var (id, secret) || !id.SameBytes(key.From))
            return null;
        byte[] body = [.. unsealed.Span, .. new byte[TagBytes]];
        Encrypt(secret, key, rest.Span[SaltBytes..], body.AsSpan(unsealed.Length - rest.Length));
        return body;
    }

    /// <returns>Null unless it is a well-formed message that its author has sealed for this peer.</returns>
    public OpenedMessage? OpenMessage(ItemKey key, ReadOnlyMemory<byte> body)
    {
        if (MessageContent.Read(Open(key, body), _lastOpened.TryGetTarget(out MessageContent? last) ? last : null) is not { } content)
            return null;
        _lastOpened.SetTarget(content);
        return new OpenedMessage(content, PublicKeyOf(body));
    }

    public byte[] Sign(ItemKey key, ReadOnlyMemory<byte> body) => Own.Sign([.. _keys.ContextOf(key), .. Split(body).Signed.Span]);

    public bool IsSignedByAuthor(ItemKey key, ReadOnlyMemory<byte> body)
    {
        (ReadOnlyMemory<byte> signature, ReadOnlyMemory<byte> signed, string publicKey, _) = Split(body);
        return mesh.Ports.Verifier.TryGetId(publicKey, out PeerId id) && id.SameBytes(key.From)
            && mesh.Ports.Verifier.Verify(publicKey, [.. _keys.ContextOf(key), .. signed.Span], signature.Span);
    }

    private (ReadOnlyMemory<byte> Signature, ReadOnlyMemory<byte> Signed, string PublicKey, ReadOnlyMemory<byte> Encrypted) Split(
        ReadOnlyMemory<byte> body)
    {
        var fields = new BinaryFieldReader(body);
        ReadOnlyMemory<byte> signature = fields.ReadBlock();
        ReadOnlyMemory<byte> signed = fields.Remaining;

        // Consecutive items usually have one author, so they share the string.
        ReadOnlySpan<byte> author = fields.ReadBytes(fields.ReadNumber(MaxPublicKeyBytes)).Span;
        if (!Ascii.Equals(author, _lastAuthor))
            _lastAuthor = Encoding.UTF8.GetString(author);
        return (signature, signed, _lastAuthor, fields.HasFailed ? default : fields.Remaining);
    }

    // The output begins with the salt.
    private void Encrypt(byte[] secret, ItemKey key, ReadOnlySpan<byte> content, Span<byte> output)
    {
        Span<byte> derived = stackalloc byte[OneTimeGcm.KeyBytes];
        _keys.Derive(secret, output[..SaltBytes], key, derived);
        OneTimeGcm.Encrypt(derived, content, output[SaltBytes..^TagBytes], output[^TagBytes..]);
    }

    private (PeerId Id, byte[] Secret)? Agree(string publicKey)
    {
        if (_agreed.TryPromote(publicKey, out (PeerId, byte[]) known))
            return known;
        if (!mesh.Ports.Verifier.TryGetId(publicKey, out PeerId id) || !Own.TryAgree(publicKey, out byte[]? secret))
            return null;
        _agreed.Set(publicKey, (id, secret));
        return (id, secret);
    }
}
