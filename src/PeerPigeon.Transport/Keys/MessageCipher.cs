using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;
using System.IO.Compression;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Encrypts messages for other peers, and opens those that others encrypted for this one. Safe for use from any thread.</summary>
/// <remarks>
/// What is said to one peer within an hour has one ephemeral key, and each message its own number: the curve operations are paid once, and each
/// message still opens by itself, in any order. Own keys are renewed every week and erased two weeks later, with all that was said under them.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class MessageCipher : IDisposable
{
    /// <summary>How long a key is announced. It opens messages for twice as long after that.</summary>
    public static readonly TimeSpan KeyLifetime = TimeSpan.FromDays(7);

    private const int RememberedContexts = 256;
    private const long MessagesPerShare = 1L << 20;

    // Beyond this a frame may have no room for the third more that base64 takes.
    private const int PackedFrom = 128 * 1024;

    private static readonly TimeSpan ShareLifetime = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();
    private readonly Action<IReadOnlyList<EncryptionKey>>? _save;
    private readonly Random? _random;
    private readonly List<EncryptionKey> _keys;
    private readonly Dictionary<string, Sending> _sending = new(StringComparer.Ordinal);
    private readonly Dictionary<string, HpkeContext> _receiving = new(StringComparer.Ordinal);
    private bool _hasEnded;

    /// <summary>Starts with the keys of before.</summary>
    /// <param name="keys">The newest last; none: the first is made when it is to be announced.</param>
    /// <param name="save">Keeps all keys, before a new one is announced. It must not throw. Null: they end with the process.</param>
    /// <param name="random">As for <see cref="EncryptionKey.Create"/>.</param>
    public MessageCipher(IEnumerable<EncryptionKey> keys, Action<IReadOnlyList<EncryptionKey>>? save = null, Random? random = null) =>
        (_keys, _save, _random) = ([.. keys], save, random);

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
            EncryptionKey[] expired = [.. _keys.Where(key => now - key.Created >= 3 * KeyLifetime)];
            if (expired.Length == 0)
                return;
            _keys.RemoveAll(expired.Contains);
            Array.ForEach(expired, key => key.Dispose());
            Forget(_receiving);
            Save();
        }
    }

    /// <summary>Encrypts a message.</summary>
    /// <param name="recipient">The recipient's <see cref="EncryptionKey.PublicKey"/>, as it was heard.</param>
    /// <param name="info">What both sides know of who speaks to whom.</param>
    /// <param name="message">What only the recipient may read.</param>
    /// <param name="bound">What is sent beside it and has to stay as it is.</param>
    /// <param name="now">The time.</param>
    /// <returns>Null: <paramref name="recipient"/> is no key.</returns>
    public SealedContent? Seal(string recipient, string info, ReadOnlySpan<byte> message, ReadOnlySpan<byte> bound, DateTimeOffset now)
    {
        bool isPacked = message.Length >= PackedFrom;
        if (isPacked)
            message = Pack(message);
        lock (_gate)
        {
            string name = $"{recipient}\n{info}";
            if (!_sending.TryGetValue(name, out Sending? to) || now - to.Since >= ShareLifetime || to.Count == MessagesPerShare)
            {
                if (Begin(recipient, info, now) is not { } begun)
                    return null;
                to?.Context.Dispose();
                if (_sending.Count >= RememberedContexts)
                    Forget(_sending);
                _sending[name] = to = begun;
            }

            long number = to.Count++;
            return new(to.Key, to.Share, number, to.Context.Seal((ulong)number, message, bound)) { IsPacked = isPacked };
        }
    }

    /// <summary>Opens a message.</summary>
    /// <returns>False: its key is gone, or it was made for somebody else, said elsewhere, or changed.</returns>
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
                if (!HpkeContext.TryReceive(key.Pair, message.Share.Span, Encoding.UTF8.GetBytes(info), out context))
                    return false;
                if (_receiving.Count >= RememberedContexts)
                    Forget(_receiving);
                _receiving[name] = context;
            }

            return context.TryOpen((ulong)message.Number, message.Data.Span, bound, out opened) && (!message.IsPacked || TryUnpack(ref opened));
        }
    }

    /// <summary>What each key of ours has in common with another one, the newest first. Each costs a tenth of a millisecond.</summary>
    /// <param name="theirs">A public key: <see cref="CurvePoint"/>.</param>
    internal IEnumerable<byte[]> Agree(byte[] theirs)
    {
        for (var age = 1; ; age++)
        {
            byte[]? secret;
            lock (_gate)
            {
                if (age > _keys.Count || !CurvePoint.TryAgree(_keys[^age].Pair, theirs, out secret))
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
            Forget(_sending);
            Forget(_receiving);
            _keys.ForEach(key => key.Dispose());
            _keys.Clear();
            _hasEnded = true;
        }
    }

    private void Save()
    {
        if (!_hasEnded)
            _save?.Invoke(_keys);
    }

    private Sending? Begin(string recipient, string info, DateTimeOffset now)
    {
        if (recipient.Length > ProtocolLimits.MaxKeyLength || !Base64Url.IsValid(recipient))
            return null;
        byte[] point = Base64Url.DecodeFromChars(recipient);
        return HpkeContext.TrySend(
            point, Encoding.UTF8.GetBytes(info), out byte[]? share, out HpkeContext? context, EncryptionKey.NewPair(_random))
            ? new(EncryptionKey.NameOf(point), share, context, now)
            : null;
    }

    private static byte[] Pack(ReadOnlySpan<byte> message)
    {
        var packed = new MemoryStream();
        using (var stream = new DeflateStream(packed, CompressionLevel.Optimal))
            stream.Write(message);
        return packed.ToArray();
    }

    private static bool TryUnpack(ref byte[]? message)
    {
        // No more than a frame could have held.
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

    private static void Forget<T>(Dictionary<string, T> contexts) where T : IDisposable
    {
        foreach (T context in contexts.Values)
            context.Dispose();
        contexts.Clear();
    }

    private sealed class Sending(string key, byte[] share, HpkeContext context, DateTimeOffset since) : IDisposable
    {
        public string Key => key;

        public byte[] Share => share;

        public HpkeContext Context => context;

        public DateTimeOffset Since => since;

        public long Count { get; set; }

        public void Dispose() => context.Dispose();
    }
}
