using System.Buffers.Text;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>The shared secret of a private network. Only its holders can join the network, and each of them can read all of its traffic.</summary>
/// <remarks>
/// As text, one line for each part:
/// <code>
/// meeting SECRET                 derives the name by which hubs know the network
/// message SECRET                 all message keys decrypt; the first whose start time has passed encrypts
/// message SECRET from TIME
/// check   DIGITS                 checksum of the lines above, to detect a damaged copy
/// </code>
/// Empty lines and lines that begin with <c>#</c> are ignored. A secret is 32 random bytes as base64url.
/// </remarks>
public sealed class NetworkKey
{
    /// <summary>The maximum number of message keys.</summary>
    public const int MaxMessageKeys = 8;

    /// <summary>The maximum length of the text form, in characters.</summary>
    public const int MaxLength = 4_096;

    private const int SecretBytes = 32, CheckDigits = 8;
    private const string WirePrefix = "pk1-";

    private NetworkKey(byte[] meeting, ImmutableArray<MessageSecret> messages)
    {
        Meeting = meeting;
        Messages = messages;
    }

    /// <summary>The number of message keys.</summary>
    public int MessageKeyCount => Messages.Length;

    internal byte[] Meeting { get; }

    internal ImmutableArray<MessageSecret> Messages { get; }

    /// <summary>Generates a new key.</summary>
    /// <param name="random">For simulations; null uses a cryptographically secure source.</param>
    public static NetworkKey Create(Random? random = null) => new(NewSecret(random), [new(NewSecret(random), DateTimeOffset.MinValue)]);

    /// <summary>The start time of the next message key that is not active yet; null if there is none.</summary>
    public DateTimeOffset? PendingFrom(DateTimeOffset now) => Messages.LastOrDefault(message => message.From > now)?.From;

    /// <summary>Returns a copy with a new message key.</summary>
    /// <param name="from">When the new key becomes active. Every member should have it by then.</param>
    /// <param name="random">For simulations; null uses a cryptographically secure source.</param>
    /// <exception cref="InvalidOperationException">It has <see cref="MaxMessageKeys"/> message keys already.</exception>
    public NetworkKey Rotate(DateTimeOffset from, Random? random = null)
    {
        if (Messages.Length >= MaxMessageKeys)
        {
            throw new InvalidOperationException(
                $"the network key has {Messages.Length} message keys, which is the limit, and stored data may still need the oldest; "
                + "re-encrypt the documents on every member, and then make room with WithoutOld");
        }

        return new(Meeting, [new(NewSecret(random), TruncateToSeconds(from)), .. Messages]);
    }

    /// <summary>Returns a copy without the superseded message keys. Data stored under those keys can no longer be read.</summary>
    public NetworkKey WithoutOld(DateTimeOffset now)
    {
        int current = Messages.IndexOf(Messages.FirstOrDefault(message => message.From <= now)!);
        return current < 0 ? this : new(Meeting, Messages[..(current + 1)]);
    }

    /// <summary>Derives the name by which hubs and other peers know a network. It cannot be computed without this key.</summary>
    /// <param name="chosen">The user-chosen name.</param>
    public NetworkName NameOf(NetworkName chosen)
    {
        byte[] hash = HMACSHA256.HashData(Meeting, Encoding.UTF8.GetBytes($"peerpigeon-network/1 name\n{chosen.Value}"));
        return chosen.KnownAs(WirePrefix + Base64Url.EncodeToString(hash.AsSpan(0, 24)));
    }

    /// <summary>Tries to parse a key from its text form.</summary>
    /// <param name="text">What <see cref="ToText"/> wrote.</param>
    /// <param name="key">The key.</param>
    /// <param name="error">Null, or a description of the problem. It never quotes the text.</param>
    public static bool TryParse(string? text, [NotNullWhen(true)] out NetworkKey? key, [NotNullWhen(false)] out string? error)
    {
        key = null;
        if (text is null || text.Length > MaxLength)
        {
            error = $"a network key has at most {MaxLength} characters, this text has {text?.Length ?? 0}; {Remedy}";
            return false;
        }

        byte[]? meeting = null;
        ImmutableArray<MessageSecret>.Builder messages = ImmutableArray.CreateBuilder<MessageSecret>();
        string? check = null;
        var number = 0;
        var isPart = false;
        foreach (ReadOnlySpan<char> raw in text.AsSpan().TrimStart('\uFEFF').EnumerateLines())
        {
            number++;
            string line = raw.Trim().ToString();
            if (line.Length == 0 || line[0] == '#')
                continue;
            string[] words = line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
            isPart |= words[0] is "meeting" or "message" or "check";
            switch (words)
            {
                case ["meeting", var secret] when meeting is null && TryDecode(secret, out meeting):
                    break;
                case ["message", var secret] when TryDecode(secret, out byte[]? bytes):
                    messages.Add(new(bytes, DateTimeOffset.MinValue));
                    break;
                case ["message", var secret, "from", var time] when TryDecode(secret, out byte[]? bytes) && TryTime(time, out DateTimeOffset from):
                    messages.Add(new(bytes, from));
                    break;
                case ["check", var digits] when check is null:
                    check = digits;
                    break;
                default:
                    error = isPart ? $"line {number} of the network key is malformed; {CopyAgain}" : $"line {number} is not part of a network key; {Remedy}";
                    return false;
            }
        }

        error = meeting is null || messages.Count == 0 || check is null
            ? isPart ? $"the network key is incomplete; {CopyAgain}" : $"the text is not a network key; {Remedy}"
            : messages.Count > MaxMessageKeys
                ? $"the network key has {messages.Count} message keys, and the limit is {MaxMessageKeys}; {CopyAgain}"
                : null;
        if (error is not null)
            return false;
        var read = new NetworkKey(meeting!, messages.ToImmutable());
        if (!string.Equals(read.Checksum(), check, StringComparison.Ordinal))
        {
            error = $"the network key was changed, or is incomplete; {CopyAgain}";
            return false;
        }

        key = read;
        return true;
    }

    /// <summary>Parses a key from its text form.</summary>
    /// <exception cref="FormatException">The text is not a valid key. The message gives the reason and never quotes the text.</exception>
    public static NetworkKey Parse(string? text) => TryParse(text, out NetworkKey? key, out string? error) ? key : throw new FormatException(error);

    /// <summary>A key with these secrets, of which the first encrypts.</summary>
    internal static NetworkKey Of(ReadOnlyMemory<byte> meeting, params IEnumerable<ReadOnlyMemory<byte>> messages) =>
        new(meeting.ToArray(), [.. messages.Select(secret => new MessageSecret(secret.ToArray(), DateTimeOffset.MinValue))]);

    /// <summary>The key of a managed network's signals and link handshakes, which needs only the meeting secret.</summary>
    internal static NetworkKey ForRoster(ReadOnlyMemory<byte> meeting) =>
        Of(meeting, HKDF.DeriveKey(HashAlgorithmName.SHA256, meeting.ToArray(), SecretBytes, [], "peerpigeon-roster/1 links"u8.ToArray()));

    /// <summary>A copy for link handshakes that encrypts with the oldest message key, which members without the latest key file also have.</summary>
    internal NetworkKey ForHandshakes() => new(Meeting, [.. Messages.Reverse().Select(message => message with { From = DateTimeOffset.MinValue })]);

    /// <summary>Whether both keys derive the same network names, as a key does before and after a rotation.</summary>
    internal bool HasSameNetworks(NetworkKey other) => CryptographicOperations.FixedTimeEquals(Meeting, other.Meeting);

    internal bool Has(MessageSecret message) => Messages.Any(own => CryptographicOperations.FixedTimeEquals(own.Secret, message.Secret));

    /// <summary>The text form of the key. Keep it secret: it grants membership.</summary>
    public string ToText() => $"{Lines()}check {Checksum()}\n";

    /// <summary>A description without key material.</summary>
    public override string ToString() => $"network key with {Messages.Length} message keys";

    private const string CopyAgain = "copy the whole file again from another member";
    private const string Remedy = "make one with `pigeon key new`. Passphrases are not accepted, because they can be guessed";

    private string Lines()
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"meeting {Base64Url.EncodeToString(Meeting)}\n");
        foreach (MessageSecret message in Messages)
        {
            text.Append(CultureInfo.InvariantCulture, $"message {Base64Url.EncodeToString(message.Secret)}");
            if (message.From > DateTimeOffset.MinValue)
                text.Append(CultureInfo.InvariantCulture, $" from {message.From.UtcDateTime:yyyy-MM-ddTHH:mm:ssZ}");
            text.Append('\n');
        }

        return text.ToString();
    }

    private string Checksum() => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Lines())))[..CheckDigits];

    private static byte[] NewSecret(Random? random)
    {
        byte[] secret = new byte[SecretBytes];
        if (random is null)
            RandomNumberGenerator.Fill(secret);
        else
            random.NextBytes(secret);
        return secret;
    }

    private static DateTimeOffset TruncateToSeconds(DateTimeOffset time) => DateTimeOffset.FromUnixTimeSeconds(time.ToUnixTimeSeconds());

    private static bool TryDecode(string text, [NotNullWhen(true)] out byte[]? secret)
    {
        secret = Base64Url.IsValid(text, out int length) && length == SecretBytes ? Base64Url.DecodeFromChars(text) : null;
        return secret is not null;
    }

    private static bool TryTime(string text, out DateTimeOffset time) => DateTimeOffset.TryParseExact(
        text, "yyyy-MM-ddTHH:mm:ssZ", CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out time);
}

/// <summary>One message key of a network.</summary>
/// <param name="Secret">32 random bytes.</param>
/// <param name="From">The time from which it encrypts.</param>
internal sealed record MessageSecret(byte[] Secret, DateTimeOffset From)
{
    /// <summary>A description without the secret.</summary>
    public override string ToString() => $"message key from {From}";
}
