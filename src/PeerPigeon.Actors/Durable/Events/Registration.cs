using System.Buffers;
using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>One topic or pattern of one durable subscriber, both in normalized form.</summary>
internal readonly record struct SubscriberTopic(string Subscriber, string Pattern)
{
    public static Comparer<SubscriberTopic> ByName { get; } = Comparer<SubscriberTopic>.Create(static (left, right) =>
        string.CompareOrdinal(left.Subscriber, right.Subscriber) is not 0 and int order ? order : string.CompareOrdinal(left.Pattern, right.Pattern));

    public bool IsValid => TopicInterest.ValidateSubscriber(Subscriber) is null && Topics.Validate(Pattern, allowsWildcards: true) is null;
}

/// <summary>An entry of the registry. The higher version wins, and a deletion beats only the registration that it has seen.</summary>
/// <param name="Version">Odd while the topic is registered, and even after a deletion.</param>
/// <param name="Author">The member that has made this version.</param>
/// <param name="Signature">The author's, of <see cref="SignedBytes"/>. Only a managed network checks it.</param>
internal sealed record Registration(SubscriberTopic Topic, long Version, PeerId Author, ReadOnlyMemory<byte> Signature)
{
    public const int MaxNameBytes = 4 * Labels.MaxNameLength;

    /// <summary>The highest version. It is odd, so that no deletion can be final.</summary>
    public const long MaxVersion = (1L << 52) + 1;

    private const int MaxSignatureBytes = 128;

    public bool IsDeleted => Version % 2 == 0;

    /// <summary>Its share of a digest, which has 52 bits to fit into a JSON number. The author does not count.</summary>
    public long Hash => (long)(BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(Text))) >> 12);

    private string Text => FormattableString.Invariant($"{Topic.Subscriber}\n{Topic.Pattern}\n{Version}");

    /// <returns>Null if it is malformed.</returns>
    public static Registration? Read(ref BinaryFieldReader fields)
    {
        SubscriberTopic topic = new(fields.ReadText(MaxNameBytes), fields.ReadText(Topics.MaxBytes));
        Registration entry = new(topic, fields.ReadNumber(MaxVersion), fields.ReadPeer(), fields.ReadBlock().ToArray());
        return topic.IsValid && !fields.HasFailed && entry is { Version: > 0, Signature.Length: <= MaxSignatureBytes } ? entry : null;
    }

    public byte[] SignedBytes(NetworkName network) => Encoding.UTF8.GetBytes($"peerpigeon-subscriber/1\n{network.WireName}\n{Text}");

    public void Write(ArrayBufferWriter<byte> output)
    {
        output.WriteText(Topic.Subscriber);
        output.WriteText(Topic.Pattern);
        output.WriteNumber(Version);
        output.WritePeer(Author);
        output.WriteBlock(Signature.Span);
    }
}

/// <summary>The registrations of one member at one time. It is immutable.</summary>
/// <param name="Digest">Equal for equal sets, and 0 for the empty one.</param>
internal sealed record RegistrationSet(ImmutableSortedDictionary<SubscriberTopic, Registration> Entries, long Digest)
{
    /// <summary>The limit of entries, including deletions. It bounds what every member stores and fetches.</summary>
    public const int MaxEntries = 4096;

    public static RegistrationSet Empty { get; } = new(ImmutableSortedDictionary.Create<SubscriberTopic, Registration>(SubscriberTopic.ByName), 0);

    public IEnumerable<Registration> Registered => Entries.Values.Where(entry => !entry.IsDeleted);

    public Registration? Find(SubscriberTopic topic) => Entries.GetValueOrDefault(topic);

    /// <summary>Whether it has this version of an entry, or a later one.</summary>
    public bool Includes(Registration entry) => Find(entry.Topic)?.Version >= entry.Version;

    public RegistrationSet With(Registration entry) =>
        new(Entries.SetItem(entry.Topic, entry), Digest ^ (Find(entry.Topic)?.Hash ?? 0) ^ entry.Hash);

    public RegistrationSet Without(Registration entry) => new(Entries.Remove(entry.Topic), Digest ^ entry.Hash);
}
