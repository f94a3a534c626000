using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Verifies P-256 signatures and caches parsed keys, because parsing costs about as much as verifying.</summary>
/// <remarks>
/// The cache has two generations of at most half of <c>maxKeys</c> each. A key moves to the young generation when it is used. So unknown
/// peers cannot grow the cache, and a key in use is not evicted.
/// </remarks>
public sealed class EcdsaSignatureVerifier : ISignatureVerifier
{
    // A P-256 SubjectPublicKeyInfo has 91 bytes, or 59 if compressed. Longer texts are rejected without decoding.
    private const int MaxKeyText = 160;
    private const int SignatureLength = 64;

    // Slots for signatures that cover a batch of frames. Each busy origin needs one; a collision costs one more verification.
    private const int SharedSlots = 1024;

    /// <param name="Idle">The instances that no thread is using. An instance is not thread-safe.</param>
    private sealed record ParsedKey(byte[] Info, PeerId Id, ConcurrentStack<ECDsa> Idle);

    private sealed record SharedSignature(string PublicKey, byte[] Data, byte[] Signature);

    private readonly int _keysPerGeneration;
    private readonly Lock _writeGate = new();

    // Read without the lock. A reader that races with a rotation may miss a key, and then parses it again.
    private readonly TwoGenerations<ConcurrentDictionary<string, ParsedKey>, KeyValuePair<string, ParsedKey>> _keys = new();
    private int _youngCount;
    private readonly SharedSignature?[] _shared = new SharedSignature?[SharedSlots];

    /// <summary>Creates a verifier with its own cache. Share one in a process.</summary>
    /// <param name="maxKeys">The maximum number of cached keys, about 2 kB each. At least 2; the default is 4,096.</param>
    public EcdsaSignatureVerifier(int maxKeys = 4096)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxKeys, 2);
        _keysPerGeneration = maxKeys / 2;
    }

    /// <inheritdoc />
    public bool Verify(string publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature)
    {
        if (signature.Length != SignatureLength || !TryGet(publicKey, out ParsedKey? parsed))
            return false;
        ECDsa key = parsed.Idle.TryPop(out ECDsa? idle) ? idle : Import(parsed.Info);
        bool isValid = key.VerifyData(data, signature, HashAlgorithmName.SHA256);
        parsed.Idle.Push(key);
        return isValid;
    }

    /// <inheritdoc />
    public bool VerifyShared(string publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature)
    {
        if (signature.Length != SignatureLength)
            return false;
        ref SharedSignature? slot = ref _shared[BinaryPrimitives.ReadUInt16LittleEndian(signature) % SharedSlots];
        if (Volatile.Read(ref slot) is { } known && known.PublicKey == publicKey
            && signature.SequenceEqual(known.Signature) && data.SequenceEqual(known.Data))
            return true;
        if (!Verify(publicKey, data, signature))
            return false;
        Volatile.Write(ref slot, new(publicKey, data.ToArray(), signature.ToArray()));
        return true;
    }

    /// <inheritdoc />
    public bool TryGetId([NotNullWhen(true)] string? publicKey, out PeerId id)
    {
        bool found = TryGet(publicKey, out ParsedKey? parsed);
        id = found ? parsed!.Id : default;
        return found;
    }

    private bool TryGet(string? publicKey, [NotNullWhen(true)] out ParsedKey? parsed)
    {
        parsed = null;
        if (publicKey is null || publicKey.Length > MaxKeyText)
            return false;
        if (_keys.Young.TryGetValue(publicKey, out parsed))
            return true;
        if (!_keys.Old.TryGetValue(publicKey, out parsed) && !TryParse(publicKey, out parsed))
            return false;
        Cache(publicKey, parsed);
        return true;
    }

    private void Cache(string publicKey, ParsedKey parsed)
    {
        lock (_writeGate)
        {
            if (!_keys.Young.TryAdd(publicKey, parsed) || ++_youngCount < _keysPerGeneration)
                return;
            _youngCount = 0;
            _keys.Rotate();
        }
    }

    private static bool TryParse(string publicKey, [NotNullWhen(true)] out ParsedKey? parsed)
    {
        parsed = null;
        if (!CurvePoint.TryReadKey(publicKey, out byte[]? info))
            return false;
        parsed = new(info, PeerId.FromPublicKey(info), Idle: new([Import(info)]));
        return true;
    }

    private static ECDsa Import(byte[] info)
    {
        var key = ECDsa.Create();
        key.ImportSubjectPublicKeyInfo(info, out _);
        return key;
    }
}
