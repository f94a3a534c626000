using System.Buffers;
using System.Collections.Immutable;

namespace PeerPigeon.Protocol;

/// <summary>A member's response to a message for its subscription group.</summary>
internal enum GroupOutcome
{
    /// <summary>No subscription matches, or none is old enough.</summary>
    Refused,

    /// <summary>A reader has taken it from its queue.</summary>
    Taken,

    /// <summary>The subscription was closed or withdrawn before a reader took it.</summary>
    HandedBack,
}

internal abstract partial record SessionMessage
{
    /// <summary>
    /// A publication for the subscriptions that were added after profile version <paramref name="After"/> and up to <paramref name="Version"/>, and
    /// that are at least <paramref name="Age"/> old.
    /// </summary>
    public sealed record Publish(long After, long Version, TimeSpan Age, TopicPayload Payload) : SessionMessage
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            WriteType(output, 1, Payload);
            output.WriteNumber(After);
            output.WriteNumber(Version);
            output.WriteTime(Age);
            Payload.Write(output);
        }
    }

    /// <summary>The client dropped publications for the server. The topic is empty if there were too many to name.</summary>
    public sealed record Skipped(string Topic, long Count) : SessionMessage
    {
        /// <summary>The subscriptions and the ages of the publications, as in <see cref="Publish"/>.</summary>
        public (long After, long Version, TimeSpan OldestAge, TimeSpan NewestAge)? Scope { get; init; }

        public static Skipped Read(ref BinaryFieldReader fields) => new(fields.ReadText(Topics.MaxBytes), fields.ReadNumber(int.MaxValue))
        {
            Scope = fields.Remaining.IsEmpty ? null : (fields.ReadNumber(), fields.ReadNumber(), fields.ReadTime(), fields.ReadTime()),
        };

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(2);
            output.WriteText(Topic);
            output.WriteNumber(Math.Min(Count, int.MaxValue));
            if (Scope is not var (after, version, oldest, newest))
                return;
            output.WriteNumber(after);
            output.WriteNumber(version);
            output.WriteTime(oldest);
            output.WriteTime(newest);
        }
    }

    /// <summary>Asks for the subscriptions that were added after profile version <paramref name="After"/> and up to <paramref name="Version"/>.</summary>
    public sealed record ListSubscriptions(long After, long Version) : SessionMessage
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(12);
            output.WriteNumber(After);
            output.WriteNumber(Version);
        }
    }

    /// <summary>The answer to <see cref="ListSubscriptions"/>.</summary>
    public sealed record SubscriptionList(IReadOnlyList<(string Pattern, long Version, TimeSpan Age)> Entries) : SessionMessage
    {
        /// <summary>As many entries of the greatest length as fit into a message.</summary>
        public const int MaxEntries = 3800;

        public static SubscriptionList Read(ref BinaryFieldReader fields)
        {
            List<(string, long, TimeSpan)> entries = [];
            for (long count = fields.ReadNumber(MaxEntries); count > 0 && !fields.HasFailed; count--)
                entries.Add((fields.ReadText(Topics.MaxBytes), fields.ReadNumber(), fields.ReadTime()));
            return new(entries);
        }

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(13);
            output.WriteNumber(Entries.Count);
            foreach ((string pattern, long version, TimeSpan age) in Entries)
            {
                output.WriteText(pattern);
                output.WriteNumber(version);
                output.WriteTime(age);
            }
        }
    }

    /// <summary>
    /// For each entry of the last <see cref="SubscriptionList"/>: the number of matching publications that precede the next one that it will get,
    /// and how many of those were published after it was opened.
    /// </summary>
    public sealed record Positions(IReadOnlyList<(long Sequence, long SinceOpened)> Entries) : SessionMessage
    {
        public static Positions Read(ref BinaryFieldReader fields)
        {
            List<(long, long)> entries = [];
            for (long count = fields.ReadNumber(SubscriptionList.MaxEntries); count > 0 && !fields.HasFailed; count--)
                entries.Add((fields.ReadNumber(), fields.ReadNumber()));
            return new(entries);
        }

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(14);
            output.WriteNumber(Entries.Count);
            foreach ((long sequence, long sinceOpened) in Entries)
            {
                output.WriteNumber(sequence);
                output.WriteNumber(sinceOpened);
            }
        }
    }

    /// <summary>A publication for one subscription of a group that is at least <paramref name="Age"/> old.</summary>
    /// <remarks><paramref name="Missed"/> counts the publications that the client has dropped for the group since its last message.</remarks>
    public sealed record GroupMessage(long Id, string Group, long Missed, TimeSpan Age, TopicPayload Payload) : SessionMessage
    {
        /// <summary>If the client only passes the message on, the <see cref="GroupProof"/> of its publisher; otherwise empty.</summary>
        public ReadOnlyMemory<byte> Proof { get; init; }

        public static GroupMessage Read(
            ref BinaryFieldReader fields, ReadOnlyMemory<byte> proof, ImmutableSortedDictionary<string, string> headers) =>
            new(fields.ReadNumber(), fields.ReadText(Topics.MaxBytes), fields.ReadNumber(int.MaxValue), fields.ReadTime(),
                TopicPayload.Read(ref fields).With(headers)) { Proof = proof };

        public override void Write(ArrayBufferWriter<byte> output)
        {
            WriteType(output, Proof.IsEmpty ? 15 : 24, Payload);
            if (!Proof.IsEmpty)
                output.WriteBlock(Proof.Span);
            output.WriteNumber(Id);
            output.WriteText(Group);
            output.WriteNumber(Missed);
            output.WriteTime(Age);
            Payload.Write(output);
        }
    }

    /// <summary>The client's signature of an unread <see cref="GroupMessage"/>, with which the server can pass it to another member.</summary>
    /// <remarks>An empty proof means that the client is leaving, and takes no earlier message back.</remarks>
    public sealed record GroupProof(long Id, ReadOnlyMemory<byte> Proof) : SessionMessage
    {
        public const int MaxProofBytes = 1024;

        public static byte[] ReadProof(ref BinaryFieldReader fields) => fields.ReadBytes(fields.ReadNumber(MaxProofBytes)).ToArray();

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(23);
            output.WriteNumber(Id);
            output.WriteBlock(Proof.Span);
        }
    }

    /// <summary>The outcome of a <see cref="GroupMessage"/>.</summary>
    /// <remarks><paramref name="Subscription"/> has the age and capacity of the oldest matching subscription, if there is one.</remarks>
    public sealed record GroupReceipt(long Id, GroupOutcome Outcome, (TimeSpan Age, long Capacity)? Subscription) : SessionMessage
    {
        public static GroupReceipt Read(ref BinaryFieldReader fields) => new(
            fields.ReadNumber(), (GroupOutcome)fields.ReadNumber(byte.MaxValue),
            fields.Remaining.IsEmpty ? null : (fields.ReadTime(), fields.ReadNumber()));

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(16);
            output.WriteNumber(Id);
            output.WriteNumber((long)Outcome);
            if (Subscription is not var (age, capacity))
                return;
            output.WriteTime(age);
            output.WriteNumber(capacity);
        }
    }
}
