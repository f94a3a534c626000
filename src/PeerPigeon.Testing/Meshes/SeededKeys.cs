using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.TestKit;

/// <summary>
/// Creates and verifies peer keys with deterministic signatures. ECDSA uses random nonces, so two runs would differ; here a signature is an HMAC with
/// a secret that only this instance knows, so simulated peers cannot forge it either.
/// </summary>
internal sealed class SeededKeys : ISignatureVerifier
{
    // Size of the cache of verified frames. Without it, each of a thousand peers would hash the same frame again.
    private const int MaxVerified = 1024;

    private readonly Random _random;
    private readonly Dictionary<string, Key> _keys;
    private readonly Dictionary<FrameId, GossipFrame> _verified = [];

    public SeededKeys(Random random)
        : this(random, new Dictionary<string, Key>(StringComparer.Ordinal))
    {
    }

    private SeededKeys(Random random, Dictionary<string, Key> keys)
    {
        _random = random;
        _keys = keys;
    }

    /// <summary>A verifier for the same keys, for use on another thread. No key may be created while it is in use.</summary>
    public ISignatureVerifier Share() => new SeededKeys(_random, _keys);

    public IPeerKey Create()
    {
        var secret = new byte[32];
        _random.NextBytes(secret);
        var key = new Key(secret, _keys);
        _keys.Add(key.PublicKey, key);
        return key;
    }

    public bool Verify(string publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature) =>
        _keys.TryGetValue(publicKey, out Key? key) && key.Sign(data).AsSpan().SequenceEqual(signature);

    /// <summary>Verifies a frame, unless it is a copy of a verified one: then key, signature and signed bytes are identical.</summary>
    public bool VerifyFrame(GossipFrame frame, string publicKey, ReadOnlySpan<byte> signature)
    {
        if (_verified.TryGetValue(frame.Id, out GossipFrame? known) && frame.IsCopyOf(known))
            return true;
        if (!Verify(publicKey, frame.SignedBytes(), signature))
            return false;
        if (_verified.Count >= MaxVerified)
            _verified.Clear();
        _verified[frame.Id] = frame;
        return true;
    }

    public bool TryGetId(string? publicKey, out PeerId id)
    {
        bool known = _keys.TryGetValue(publicKey ?? "", out Key? key);
        id = known ? key!.Id : default;
        return known;
    }

    private sealed class Key : IPeerKey
    {
        private readonly byte[] _secret;
        private readonly IReadOnlyDictionary<string, Key> _others;

        public Key(byte[] secret, IReadOnlyDictionary<string, Key> others)
        {
            _secret = secret;
            _others = others;
            byte[] spki = SHA256.HashData(secret);
            PublicKey = Base64Url.EncodeToString(spki);
            Id = PeerId.FromPublicKey(spki);
        }

        public PeerId Id { get; }

        public string PublicKey { get; }

        public byte[] Sign(ReadOnlySpan<byte> data) => HMACSHA512.HashData(_secret, data);

        // Both sides derive the same secret, as with ECDH.
        public bool TryAgree(string publicKey, [NotNullWhen(true)] out byte[]? secret)
        {
            secret = !_others.TryGetValue(publicKey, out Key? other) ? null
                : _secret.AsSpan().SequenceCompareTo(other._secret) < 0 ? HMACSHA256.HashData(_secret, other._secret)
                : HMACSHA256.HashData(other._secret, _secret);
            return secret is not null;
        }
    }
}
