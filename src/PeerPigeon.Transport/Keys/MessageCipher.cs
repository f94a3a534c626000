using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.IO.Compression;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>End-to-end encryption of messages to and from other peers, using HPKE. Thread-safe.</summary>
/// <remarks>
/// Messages to one peer share an ephemeral key for up to an hour, and each has its own sequence number. The curve operations therefore run once, and
/// messages can still be decrypted independently, in any order. Local keys are rotated weekly and erased two weeks later; messages encrypted for them
/// can then no longer be decrypted.
/// </remarks>
internal sealed class MessageCipher : IDisposable
{
    /// <summary>How long a key is announced. It can decrypt messages for twice as long after that.</summary>
    public static readonly TimeSpan KeyLifetime = TimeSpan.FromDays(7);

    private const int MaxCachedContexts = 256;
    private const long MessagesPerShare = 1L << 20;

    // Larger messages are compressed, because a frame may have no room for the 33% overhead of base64.
    private const int CompressionThreshold = 128 * 1024;

    private static readonly TimeSpan ShareLifetime = TimeSpan.FromHours(1);

    // A record lasts a day, so within that time it has either been renewed for a newer key, or has expired.
    private static readonly TimeSpan MinOldFor = TimeSpan.FromMilliseconds(DhtRecord.LifetimeMs);

    private readonly Lock _gate = new();
    private readonly Action<IReadOnlyList<EncryptionKey>>? _save;
    private readonly Random? _random;
    private readonly List<EncryptionKey> _keys;
    private readonly Dictionary<string, SenderContext> _sending = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HpkeContext> _receiving = new(StringComparer.Ordinal);
    private TimeSpan? _countedAt;
    private bool _disposed;

    /// <summary>Creates a cipher with previously saved keys.</summary>
    /// <param name="keys">The keys, newest last. If empty, the first is generated on demand.</param>
    /// <param name="save">Persists all keys before a new one is announced. It must not throw. Null keeps them in memory only.</param>
    /// <param name="random">As for <see cref="EncryptionKey.Create"/>.</param>
    public MessageCipher(IEnumerable<EncryptionKey> keys, Action<IReadOnlyList<EncryptionKey>>? save = null, Random? random = null)
    {
        _keys = [.. keys];
        _save = save;
        _random = random;
    }

    /// <summary>The monotonic clock, which keeps a wall clock that is ahead from erasing keys. Without it, the caller's time is trusted.</summary>
    internal Func<TimeSpan>? Monotonic { get; init; }

    /// <summary>The key that is to be announced now.</summary>
    public EncryptionKey KeyAt(DateTimeOffset now)
    {
        lock (_gate)
        {
            EraseExpired(now);
            if (_keys.Count > 0 && now - _keys[^1].Created < KeyLifetime)
                return _keys[^1];
            _keys.Add(EncryptionKey.Create(now, _random));
            Save();
            return _keys[^1];
        }
    }

    /// <summary>Erases the keys that are three weeks old. A peer without links uses none, so its host calls this regularly.</summary>
    internal void EraseExpired(DateTimeOffset now)
    {
        lock (_gate)
        {
            if (CountRunningTime(key => now - key.Created >= 2 * KeyLifetime))
                Save();
            EncryptionKey[] expired = [.. _keys.Where(key => now - key.Created >= 3 * KeyLifetime && (Monotonic is null || key.OldFor >= MinOldFor))];
            if (expired.Length == 0)
                return;
            _keys.RemoveAll(expired.Contains);
            Array.ForEach(expired, key => key.Dispose());
            DisposeAndClear(_receiving);
            Save();
        }
    }

    /// <summary>Encrypts a message.</summary>
    /// <param name="recipient">The recipient's <see cref="EncryptionKey.PublicKey"/>, as it was received.</param>
    /// <param name="info">The HPKE info string, which identifies sender and recipient.</param>
    /// <param name="message">The plaintext.</param>
    /// <param name="bound">Associated data: authenticated but not encrypted.</param>
    /// <param name="now">The time.</param>
    /// <returns>Null if <paramref name="recipient"/> is not a valid key.</returns>
    public SealedContent? Seal(string recipient, string info, ReadOnlySpan<byte> message, ReadOnlySpan<byte> bound, DateTimeOffset now)
    {
        bool isPacked = message.Length >= CompressionThreshold;
        if (isPacked)
            message = Compress(message);
        lock (_gate)
        {
            string name = $"{recipient}\n{info}";
            if (!_sending.TryGetValue(name, out SenderContext? to) || now - to.Since >= ShareLifetime || to.Count == MessagesPerShare)
            {
                if (CreateSenderContext(recipient, info, now) is not { } begun)
                    return null;
                to?.Context.Dispose();
                if (_sending.Count >= MaxCachedContexts)
                    DisposeAndClear(_sending);
                _sending[name] = to = begun;
            }

            long number = to.Count++;
            return new(to.Key, to.Share, number, to.Context.Seal((ulong)number, message, bound)) { IsPacked = isPacked };
        }
    }

    /// <summary>Decrypts a message.</summary>
    /// <returns>False if its key was erased, or it was encrypted for another peer or context, or modified.</returns>
    public bool TryOpen(SealedContent message, string info, ReadOnlySpan<byte> bound, [NotNullWhen(true)] out byte[]? opened)
    {
        opened = null;
        lock (_gate)
        {
            if (_keys.Find(key => key.Name == message.Key) is not { } key)
                return false;
            string name = $"{key.Name}\n{Base64Url.EncodeToString(message.Share.Span)}\n{info}";
            if (!_receiving.TryGetValue(name, out HpkeContext? context))
            {
                if (!HpkeContext.TryCreateRecipient(key.Pair, message.Share.Span, Encoding.UTF8.GetBytes(info), out context))
                    return false;
                if (_receiving.Count >= MaxCachedContexts)
                    DisposeAndClear(_receiving);
                _receiving[name] = context;
            }

            return context.TryOpen((ulong)message.Number, message.Data.Span, bound, out opened) && (!message.IsPacked || TryDecompress(ref opened));
        }
    }

    /// <summary>The ECDH shared secret of each local key with a remote key, newest first. Each takes about 0.1 ms.</summary>
    /// <param name="remotePoint">A public key: <see cref="CurvePoint"/>.</param>
    internal IEnumerable<byte[]> Agree(byte[] remotePoint)
    {
        for (var age = 1; ; age++)
        {
            byte[]? secret;
            lock (_gate)
            {
                if (age > _keys.Count || !CurvePoint.TryAgree(_keys[^age].Pair, remotePoint, out secret))
                    yield break;
            }

            yield return secret;
        }
    }

    /// <inheritdoc />
    public void Dispose()
    {
        lock (_gate)
        {
            if (_keys.Exists(key => key.OldFor < MinOldFor))
            {
                CountRunningTime(key => key.OldFor is not null);
                Save();
            }

            DisposeAndClear(_sending);
            DisposeAndClear(_receiving);
            _keys.ForEach(key => key.Dispose());
            _keys.Clear();
            _disposed = true;
        }
    }

    // Counting begins a week early, so that with a correct clock it does not delay the erasure. Returns whether a count is due to be saved.
    private bool CountRunningTime(Func<EncryptionKey, bool> isOld)
    {
        if (Monotonic?.Invoke() is not { } time)
            return false;
        TimeSpan elapsed = time - (_countedAt ?? time);
        _countedAt = time;
        var isDue = false;
        foreach (EncryptionKey key in _keys)
        {
            TimeSpan? before = key.OldFor;
            if (!isOld(key))
                key.OldFor = null;
            else if (before is null || before < MinOldFor)
                key.OldFor = (before + elapsed) ?? TimeSpan.Zero;
            isDue |= (long?)before?.TotalHours != (long?)key.OldFor?.TotalHours;
        }

        return isDue;
    }

    private void Save()
    {
        if (!_disposed)
            _save?.Invoke(_keys);
    }

    private SenderContext? CreateSenderContext(string recipient, string info, DateTimeOffset now)
    {
        if (recipient.Length > ProtocolLimits.MaxKeyLength || !Base64Url.IsValid(recipient))
            return null;
        byte[] point = Base64Url.DecodeFromChars(recipient);
        return HpkeContext.TryCreateSender(
            point, Encoding.UTF8.GetBytes(info), out byte[]? share, out HpkeContext? context, EncryptionKey.NewPair(_random))
            ? new(EncryptionKey.NameOf(point), share, context, now)
            : null;
    }

    private static byte[] Compress(ReadOnlySpan<byte> message)
    {
        var packed = new MemoryStream();
        using (var stream = new DeflateStream(packed, CompressionLevel.Optimal))
            stream.Write(message);
        return packed.ToArray();
    }

    private static bool TryDecompress(ref byte[]? message)
    {
        // Limit the decompressed size to that of a frame.
        byte[] buffer = new byte[ProtocolLimits.Default.MaxFrameBytes + 1];
        try
        {
            using var stream = new DeflateStream(new MemoryStream(message!), CompressionMode.Decompress);
            int length = stream.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);
            message = length < buffer.Length ? buffer[..length] : null;
        }
        catch (InvalidDataException)
        {
            message = null;
        }

        return message is not null;
    }

    private static void DisposeAndClear<T>(Dictionary<string, T> contexts) where T : IDisposable
    {
        foreach (T context in contexts.Values)
            context.Dispose();
        contexts.Clear();
    }

    private sealed class SenderContext(string key, byte[] share, HpkeContext context, DateTimeOffset since) : IDisposable
    {
        public string Key => key;

        public byte[] Share => share;

        public HpkeContext Context => context;

        public DateTimeOffset Since => since;

        public long Count { get; set; }

        public void Dispose() => context.Dispose();
    }
}
