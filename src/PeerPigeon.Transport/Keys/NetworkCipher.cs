using System.Buffers.Binary;
using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Encrypts the messages of one private network for all of its members, and creates and verifies membership proofs.</summary>
/// <remarks>
/// Safe for use from any thread.
/// Every instance encrypts with its own keys, derived from the network's message key and a random salt, so a key and nonce pair is never reused
/// across peers or restarts. The ciphertext layout is:
/// <code>
/// salt 16 · commitment 16 · number 8 · AES-256-GCM(message) · tag 16
/// </code>
/// The key commitment is derived from the message key too. It tells the recipient which key was used, and ensures that only that key decrypts.
/// </remarks>
internal sealed class NetworkCipher : IDisposable
{
    private const int SaltBytes = 16, CommitmentBytes = 16, KeyBytes = 32, NumberBytes = 8, TagBytes = 16, NonceBytes = 12, ProofBytes = 16;
    private const int HeadBytes = SaltBytes + CommitmentBytes + NumberBytes;

    // Derived keys of recent senders; deriving one again takes microseconds.
    private const int MaxCachedKeys = 1_024;

    private static readonly ProtocolLimits Unlimited = new() { MaxMessageBytes = int.MaxValue };

    private readonly Lock _gate = new();
    private readonly Random _random;
    private readonly TimeProvider _time;
    private readonly byte[] _recordNameKey;
    private readonly Dictionary<UInt128, DerivedKey> _decryptionKeys = [];
    private readonly byte[] _networkSalt;
    private volatile MessageSecret[] _secrets;      // replaced as a whole, and never changed
    private ReadOnlyMemory<byte> _current;
    private DerivedKey? _encryptionKey;
    private long _number;
    private bool _disposed;

    private static ReadOnlySpan<byte> Head => "{\"sealed\":\""u8;

    private static ReadOnlySpan<byte> Tail => "\"}"u8;

    /// <summary>Creates a cipher for one network.</summary>
    /// <param name="key">The network's key.</param>
    /// <param name="network">Its name, from <see cref="NetworkKey.NameOf"/>.</param>
    /// <param name="random">A cryptographically secure random source.</param>
    /// <param name="time">The clock that selects the current message key.</param>
    public NetworkCipher(NetworkKey key, NetworkName network, Random random, TimeProvider time)
    {
        ArgumentNullException.ThrowIfNull(key);
        ArgumentNullException.ThrowIfNull(random);
        _random = random;
        _time = time;
        _networkSalt = Encoding.UTF8.GetBytes($"peerpigeon-network/1\n{network.WireName}");
        _secrets = SecretsOf(key);
        // Independent of the network name, so that subscriptions survive a change of the home network.
        _recordNameKey = HKDF.DeriveKey(HashAlgorithmName.SHA256, key.Meeting, KeyBytes, "peerpigeon-network/1"u8.ToArray(), "record names"u8.ToArray());
    }

    /// <summary>The encryption overhead of a message, in bytes.</summary>
    public static int Overhead => HeadBytes + TagBytes;

    /// <summary>In a managed network, the keys that encrypt and decrypt. Those of the network key then serve only for proofs.</summary>
    internal IMessageKeys? Ring { private get; init; }

    /// <summary>The time at which the newest key of the key file takes effect.</summary>
    internal DateTimeOffset NewestKeyFrom => _secrets[0].From;

    /// <summary>Encrypts a message.</summary>
    /// <param name="message">The plaintext.</param>
    /// <param name="bound">Associated data, authenticated but not encrypted: the sender, location and purpose of the message.</param>
    public byte[] Seal(ReadOnlySpan<byte> message, string bound)
    {
        DateTimeOffset now = _time.GetUtcNow();
        (uint Hint, ReadOnlyMemory<byte> Secret)? managed = Ring?.Current();
        MessageSecret[] secrets = _secrets;
        ReadOnlyMemory<byte> secret = managed?.Secret ?? (Array.Find(secrets, one => one.From <= now) ?? secrets[^1]).Secret;
        byte[] result = new byte[HeadBytes + message.Length + TagBytes];
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_disposed, this);
            if (_encryptionKey is null || !secret.Equals(_current))
            {
                Span<byte> salt = stackalloc byte[SaltBytes];
                _random.NextBytes(salt);
                if (managed is { Hint: var hint })
                    BinaryPrimitives.WriteUInt32BigEndian(salt, hint);
                _encryptionKey?.Dispose();
                _encryptionKey = new DerivedKey(managed is null ? secret.ToArray() : Extract(secret), salt);
                _current = secret;
                _number = 0;
            }

            Span<byte> head = result.AsSpan(0, HeadBytes);
            _encryptionKey.Head.CopyTo(head);
            BinaryPrimitives.WriteInt64BigEndian(head[^NumberBytes..], _number++);
            _encryptionKey.Cipher.Encrypt(
                Nonce(head), message, result.AsSpan(HeadBytes, message.Length), result.AsSpan(^TagBytes..), Encoding.UTF8.GetBytes(bound));
        }

        return result;
    }

    /// <summary>Decrypts a message.</summary>
    /// <returns>False if it was encrypted with an unknown key or other associated data, or modified.</returns>
    public bool TryOpen(ReadOnlySpan<byte> encrypted, string bound, [NotNullWhen(true)] out byte[]? message)
    {
        message = encrypted.Length < Overhead
            ? null
            : TryDecrypt(encrypted[..HeadBytes], Nonce(encrypted[..HeadBytes]), encrypted[HeadBytes..], bound);
        return message is not null;
    }

    /// <summary>Encrypts JSON as JSON: <c>{"sealed":…}</c>, in base64url.</summary>
    /// <inheritdoc cref="Seal(ReadOnlySpan{byte}, string)" path="/param" />
    public RawJson Seal(RawJson message, string bound)
    {
        byte[] encrypted = Seal(message.Utf8.Span, bound);
        byte[] json = new byte[Head.Length + Base64Url.GetEncodedLength(encrypted.Length) + Tail.Length];
        Head.CopyTo(json);
        Base64Url.EncodeToUtf8(encrypted, json.AsSpan(Head.Length));
        Tail.CopyTo(json.AsSpan(^Tail.Length..));
        // No size limit here: the sender enforces the frame limit.
        return RawJson.TryParse(json, Unlimited, out RawJson result, out Rejection rejection)
            ? result
            : throw new ArgumentException($"the message cannot be encrypted: {rejection.Detail}", nameof(message));
    }

    /// <summary>Decrypts JSON that <see cref="Seal(RawJson, string)"/> produced.</summary>
    /// <returns>False if it is plaintext, was encrypted with an unknown key or other associated data, or was modified.</returns>
    public bool TryOpen(RawJson encrypted, string bound, out RawJson message)
    {
        message = default;
        return encrypted.Base64UrlField("sealed") is { } bytes && TryOpen(bytes, bound, out byte[]? opened)
            && RawJson.TryParse(opened, ProtocolLimits.Default, out message, out _);
    }

    /// <summary>
    /// Encrypts another form of a message with that message's key. The result has the same head, and a random nonce after it that no message uses.
    /// </summary>
    /// <returns>Null if the message cannot be decrypted.</returns>
    internal byte[]? TryRepack(ReadOnlySpan<byte> encrypted, string bound, Func<byte[], byte[]> pack)
    {
        if (!TryOpen(encrypted, bound, out byte[]? message))
            return null;
        byte[] nonce = new byte[NonceBytes];
        lock (_gate)
            _random.NextBytes(nonce);
        nonce[0] |= 0x80;
        return TryEncrypt([.. encrypted[..HeadBytes], .. nonce], nonce, pack(message), bound);
    }

    /// <summary>Recreates the encrypted message from the result of <see cref="TryRepack"/>.</summary>
    /// <returns>Null if it cannot be decrypted or unpacked.</returns>
    internal byte[]? TryRestore(ReadOnlySpan<byte> repacked, string bound, Func<byte[], byte[]?> unpack)
    {
        if (repacked.Length < Overhead + NonceBytes)
            return null;
        ReadOnlySpan<byte> head = repacked[..HeadBytes], nonce = repacked.Slice(HeadBytes, NonceBytes);
        return TryDecrypt(head, nonce, repacked[(HeadBytes + NonceBytes)..], bound) is { } packed && unpack(packed) is { } message
            ? TryEncrypt(head, Nonce(head), message, bound)
            : null;
    }

    /// <summary>The start time of the newest message key, if it is in the future.</summary>
    internal DateTimeOffset? NewestKeyDue => _secrets is [var newest, _, ..] && newest.From > _time.GetUtcNow() ? newest.From : null;

    /// <summary>Whether JSON was encrypted with the newest message key, and so stays readable when the others are dropped.</summary>
    internal bool UsesNewestKey(RawJson encrypted)
    {
        if (Ring is not null)
            return true;      // a managed network drops no key
        if (encrypted.Base64UrlField("sealed") is not { } bytes || bytes.Length < Overhead)
            return false;
        using DerivedKey derived = new(_secrets[0].Secret, bytes.AsSpan(0, SaltBytes));
        return bytes.AsSpan().StartsWith(derived.Head);
    }

    /// <summary>The keyed hash that hides a record's name. Without the network key, a name can be neither recovered nor tested.</summary>
    public byte[] NameOf(string record) => HMACSHA256.HashData(_recordNameKey, Encoding.UTF8.GetBytes(record));

    /// <summary>Creates a membership proof with one MAC per message key; the verifier needs only one to match.</summary>
    /// <param name="transcript">The data that the proof is bound to.</param>
    public byte[] Prove(ReadOnlySpan<byte> transcript)
    {
        MessageSecret[] secrets = _secrets;
        byte[] proofs = new byte[secrets.Length * ProofBytes];
        for (var i = 0; i < secrets.Length; i++)
            Prove(secrets[i], transcript).CopyTo(proofs.AsSpan(i * ProofBytes));
        return proofs;
    }

    /// <summary>Verifies that a remote peer holds one of the local message keys.</summary>
    /// <param name="transcript">The data that the proof must be bound to.</param>
    /// <param name="proofs">The remote peer's result of <see cref="Prove(ReadOnlySpan{byte})"/>.</param>
    public bool IsProven(ReadOnlySpan<byte> transcript, ReadOnlySpan<byte> proofs)
    {
        var isProven = false;
        if (proofs.Length % ProofBytes != 0 || proofs.Length > ProofBytes * NetworkKey.MaxMessageKeys)
            return false;
        foreach (MessageSecret secret in _secrets)
        {
            ReadOnlySpan<byte> expected = Prove(secret, transcript);
            for (int i = 0; i < proofs.Length; i += ProofBytes)
                isProven |= CryptographicOperations.FixedTimeEquals(expected, proofs.Slice(i, ProofBytes));
        }

        return isProven;
    }

    /// <summary>Replaces the message keys with those of a rotated key of the same network.</summary>
    internal void Rekey(NetworkKey key)
    {
        lock (_gate)
        {
            _secrets = SecretsOf(key);
            ClearCache();
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        lock (_gate)
        {
            _disposed = true;
            _encryptionKey?.Dispose();
            ClearCache();
        }
    }

    private static ReadOnlySpan<byte> Prove(MessageSecret secret, ReadOnlySpan<byte> transcript) =>
        HMACSHA256.HashData(HKDF.Expand(HashAlgorithmName.SHA256, secret.Secret, KeyBytes, "link"u8.ToArray()), transcript).AsSpan(0, ProofBytes);

    // The prefix of the result begins with the head that selects the key.
    private byte[]? TryEncrypt(ReadOnlySpan<byte> prefix, ReadOnlySpan<byte> nonce, byte[] message, string bound)
    {
        byte[] result = new byte[prefix.Length + message.Length + TagBytes];
        prefix.CopyTo(result);
        lock (_gate)
        {
            if (_disposed || Find(prefix[..HeadBytes]) is not { } derived)
                return null;
            derived.Cipher.Encrypt(
                nonce, message, result.AsSpan(prefix.Length..^TagBytes), result.AsSpan(^TagBytes..), Encoding.UTF8.GetBytes(bound));
        }

        return result;
    }

    private byte[]? TryDecrypt(ReadOnlySpan<byte> head, ReadOnlySpan<byte> nonce, ReadOnlySpan<byte> ciphertext, string bound)
    {
        byte[] opened = new byte[ciphertext.Length - TagBytes];
        lock (_gate)
        {
            if (_disposed || Find(head) is not { } derived)
                return null;
            try
            {
                derived.Cipher.Decrypt(nonce, ciphertext[..^TagBytes], ciphertext[^TagBytes..], opened, Encoding.UTF8.GetBytes(bound));
                return opened;
            }
            catch (AuthenticationTagMismatchException)
            {
                return null;
            }
        }
    }

    // The commitment is derived from the salt, so it is enough as the cache key.
    private DerivedKey? Find(ReadOnlySpan<byte> head)
    {
        ReadOnlySpan<byte> salt = head[..SaltBytes], commitment = head.Slice(SaltBytes, CommitmentBytes);
        UInt128 name = BinaryPrimitives.ReadUInt128BigEndian(commitment);
        if (_decryptionKeys.TryGetValue(name, out DerivedKey? known))
            return CryptographicOperations.FixedTimeEquals(known.Head, head[..^NumberBytes]) ? known : null;
        foreach (byte[] secret in Ring?.Candidates(BinaryPrimitives.ReadUInt32BigEndian(salt)).Select(Extract) ?? _secrets.Select(one => one.Secret))
        {
            var derived = new DerivedKey(secret, salt);
            if (!CryptographicOperations.FixedTimeEquals(derived.Head, head[..^NumberBytes]))
            {
                derived.Dispose();
                continue;
            }

            if (_decryptionKeys.Count >= MaxCachedKeys)
                ClearCache();
            return _decryptionKeys[name] = derived;
        }

        return null;
    }

    private MessageSecret[] SecretsOf(NetworkKey key) => [.. key.Messages.Select(message => message with { Secret = Extract(message.Secret) })];

    private byte[] Extract(ReadOnlyMemory<byte> secret) => HKDF.Extract(HashAlgorithmName.SHA256, secret.ToArray(), _networkSalt);

    private void ClearCache()
    {
        foreach (DerivedKey derived in _decryptionKeys.Values)
            derived.Dispose();
        _decryptionKeys.Clear();
    }

    private static byte[] Nonce(ReadOnlySpan<byte> head)
    {
        byte[] nonce = new byte[NonceBytes];
        head[^NumberBytes..].CopyTo(nonce.AsSpan(NonceBytes - NumberBytes));
        return nonce;
    }

    private sealed class DerivedKey : IDisposable
    {
        public DerivedKey(byte[] secret, ReadOnlySpan<byte> salt)
        {
            byte[] derived = HKDF.Expand(HashAlgorithmName.SHA256, secret, KeyBytes + CommitmentBytes, [.. "message"u8, .. salt]);
            Cipher = new(derived.AsSpan(0, KeyBytes), TagBytes);
            Head = [.. salt, .. derived.AsSpan(KeyBytes)];
        }

        public AesGcm Cipher { get; }

        /// <summary>Salt and commitment.</summary>
        public byte[] Head { get; }

        public void Dispose() => Cipher.Dispose();
    }
}
