using System.Buffers;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Derives the key of each item with HKDF (RFC 5869). The messages of a segment share their salt, and thus its extraction step.</summary>
internal sealed class ItemKeys(NetworkName network, Func<Random> newRandom)
{
    public const int SaltBytes = 16, TagBytes = OneTimeGcm.TagBytes;

    private const int KeyBytes = OneTimeGcm.KeyBytes, KeptExtractions = 8;

    private readonly byte[] _prefix = Encoding.UTF8.GetBytes($"peerpigeon-queue/1\n{network.WireName}\n");
    private readonly ArrayBufferWriter<byte> _context = new();
    private readonly List<Extraction> _recent = [];

    // By the instance of the agreed secret.
    private readonly Dictionary<byte[], (byte[] Salt, long LastSequence)> _segments = [];

    private Random Random => field ??= newRandom();

    /// <summary>Binds a key or a signature to the network, both ends, the id and the kind. It is valid until the next call.</summary>
    public ReadOnlySpan<byte> ContextOf(ItemKey key)
    {
        _context.ResetWrittenCount();
        _context.Write(_prefix);
        key.Write(_context);
        return _context.WrittenSpan;
    }

    /// <summary>The salt for new content. The nonce is constant, so a salt must never meet the same id twice.</summary>
    public byte[] NextSalt(byte[] secret, DurableId id)
    {
        (byte[]? salt, long lastSequence) = _segments.GetValueOrDefault(secret);
        if (salt is null || id.Sequence <= lastSequence)
        {
            salt = new byte[SaltBytes];
            Random.NextBytes(salt);
        }

        _segments[secret] = (salt, id.Sequence);
        return salt;
    }

    /// <summary>Gives later content new salts.</summary>
    public void EndSegment() => _segments.Clear();

    /// <summary>Writes the key of an item to <paramref name="derived"/>.</summary>
    public void Derive(byte[] secret, ReadOnlySpan<byte> salt, ItemKey key, Span<byte> derived)
    {
        // The expansion step for one block. HKDF.Expand would set up a new HMAC each time, which costs more than the encryption.
        IncrementalHash hmac = Extract(secret, salt);
        hmac.AppendData(ContextOf(key));
        hmac.AppendData("\x01"u8);
        hmac.GetHashAndReset(derived);
    }

    private IncrementalHash Extract(byte[] secret, ReadOnlySpan<byte> salt)
    {
        foreach (Extraction known in _recent)
        {
            if (known.Secret == secret && salt.SequenceEqual(known.Salt))
                return known.Hmac;
        }

        if (_recent.Count == KeptExtractions)
        {
            _recent[^1].Hmac.Dispose();
            _recent.RemoveAt(_recent.Count - 1);
        }

        Span<byte> extracted = stackalloc byte[KeyBytes];
        HKDF.Extract(HashAlgorithmName.SHA256, secret, salt, extracted);
        _recent.Insert(0, new Extraction(secret, salt.ToArray(), IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, extracted)));
        return _recent[0].Hmac;
    }

    private sealed record Extraction(byte[] Secret, byte[] Salt, IncrementalHash Hmac);
}
