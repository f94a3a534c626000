using System.Buffers;
using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The answer to an offered item. The values are on the wire.</summary>
internal enum OfferAnswer
{
    /// <summary>Send its body.</summary>
    Wanted,

    /// <summary>The item is on the disk.</summary>
    Stored,

    /// <summary>From the member to which it is addressed: no copy is needed any more.</summary>
    Done,

    /// <summary>There is no room for it.</summary>
    Full,

    /// <summary>The item is out of order, or is arriving from another member.</summary>
    Later,

    /// <summary>The item has expired by the addressee's clock. The holder keeps it, and continues with the next one.</summary>
    Skipped,

    /// <summary>The topic is blocked at the addressee, which has kept only the message's place. It sends a resend packet when it wants it.</summary>
    Deferred,
}

/// <summary>A packet of durable messaging (docs/internals/protocol.md, "Durable messages").</summary>
internal abstract partial record QueuePacket
{
    public const int MaxIds = 256;

    private const int MaxSharedBodyBytes = DeltaEncoding.MaxBytes / 2;

    private QueuePacket()
    {
    }

    /// <summary>Whether the member's own packets pace it, and the member waits for it. It must not queue behind a backlog.</summary>
    public bool IsAnswer => this is Answer or WorkReport or WorkConfirmed or Handled or Confirmed or OutdatedWorkDeclined;

    /// <summary>False if it is large, or has an application's text in clear: a segment's length would show how similar two texts are.</summary>
    public bool MayShareSegment => this switch
    {
        Offer offer => !offer.IsUnsealed && offer.Body.Length <= MaxSharedBodyBytes,
        WorkReport report => report.Outcome.Reason.Length == 0 && report.Ids.Count <= DeltaEncoding.MaxEntries,
        _ => this is Answer or Release or Handled or Confirmed or WorkConfirmed,
    };

    protected virtual int SizeHint => 128;

    /// <summary>Whether encoded packets may be compressed. The length of several texts together would show how similar they are.</summary>
    public static bool MayCompress(ReadOnlySpan<byte> bytes) => !PacketSegment.IsSegment(bytes) && bytes is not [Run.Type, ..];

    /// <returns>Null if it is malformed or of an unknown type. Fields after the known ones are ignored.</returns>
    public static QueuePacket? Read(ReadOnlyMemory<byte> bytes)
    {
        var fields = new BinaryFieldReader(bytes);
        long type = fields.ReadNumber();
        QueuePacket? packet = type switch
        {
            1 or 10 => new Offer(
                fields.ReadNumber(), fields.ReadNumber(), ItemKey.Read(ref fields), fields.ReadTime(), fields.ReadCount(), fields.ReadBlock())
            {
                IsUnsealed = type == 10, MayDefer = !fields.Remaining.IsEmpty && fields.ReadFlag(),
            },
            2 => new Answer(
                fields.ReadNumber(), fields.ReadNumber(), (OfferAnswer)fields.ReadNumber((long)OfferAnswer.Deferred), ReadState(ref fields)),
            3 => new Release(ItemKey.Read(ref fields)),
            4 => new Progress(DurableId.Read(ref fields), fields.ReadCount(), Outcome.ReadReason(ref fields)),
            5 => new Query(ReadIds(ref fields)) { Addressee = ReadAddressee(ref fields) },
            6 => new Finished(ReadIds(ref fields)) { Addressee = ReadAddressee(ref fields) },
            7 => new OutdatedWork(DurableId.Read(ref fields), fields.ReadCount()),
            9 => new Resend(),
            11 => ReadHandled(ref fields),
            12 => new Confirmed(DurableId.Read(ref fields)),
            14 => new RegistryQuery(fields.ReadNumber(), fields.ReadCount()),
            15 => new RegistryPage(fields.ReadNumber(), fields.ReadCount(), fields.ReadFlag(), ReadRegistrations(ref fields)),
            Run.Type or Run.LoneType => ReadRun(ref fields),
            18 => ReadWorkReport(ref fields) is { Ids.Count: > 0 } report ? report : null,
            19 => new WorkConfirmed(fields.ReadNumber()),
            _ => null,
        };
        return fields.HasFailed ? null : packet;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>(SizeHint);
        Write(output);
        return output.WrittenMemory;
    }

    public abstract void Write(ArrayBufferWriter<byte> output);

    private static QueueState ReadState(ref BinaryFieldReader fields) => (QueueState)fields.ReadNumber((long)QueueState.Dead);

    private static Handled ReadHandled(ref BinaryFieldReader fields)
    {
        DurableId id = DurableId.Read(ref fields);
        return new Handled(id, fields.ReadFlag() ? DurableId.Read(ref fields) : id, fields.ReadCount());
    }

    private static ImmutableArray<DurableId> ReadIds(ref BinaryFieldReader fields)
    {
        var ids = new DurableId[fields.ReadNumber(MaxIds)];
        for (var i = 0; i < ids.Length; i++)
            ids[i] = DurableId.Read(ref fields);
        return [.. ids];
    }

    private static PeerId? ReadAddressee(ref BinaryFieldReader fields) => fields.Remaining.IsEmpty ? null : fields.ReadPeer();

    private static ImmutableArray<Registration> ReadRegistrations(ref BinaryFieldReader fields)
    {
        ImmutableArray<Registration>.Builder entries = ImmutableArray.CreateBuilder<Registration>();
        for (long left = fields.ReadNumber(RegistryPage.MaxEntries); left > 0; left--)
        {
            if (Registration.Read(ref fields) is { } entry)
                entries.Add(entry);
        }

        return entries.DrainToImmutable();
    }

    private static void WriteIds(ArrayBufferWriter<byte> output, int type, ImmutableArray<DurableId> ids, PeerId? addressee)
    {
        output.WriteNumber(type);
        output.WriteNumber(ids.Length);
        foreach (DurableId id in ids)
            id.Write(output);
        if (addressee is { } member)
            output.WritePeer(member);
    }

    /// <summary>Offers an item, with or without its body. The offers of a round are numbered from 0, and are accepted only without gaps.</summary>
    public sealed record Offer(long Round, long Index, ItemKey Key, TimeSpan TimeLeft, int Size, ReadOnlyMemory<byte> Body) : QueuePacket
    {
        /// <summary>Whether the body is in the form of <see cref="ItemCipher.Unseal"/>. Only from an author to its addressee.</summary>
        public bool IsUnsealed { get; init; }

        /// <summary>Whether the addressee may answer with <see cref="OfferAnswer.Deferred"/>.</summary>
        public bool MayDefer { get; init; }

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(IsUnsealed ? 10 : 1);
            output.WriteNumber(Round);
            output.WriteNumber(Index);
            Key.Write(output);
            output.WriteTime(TimeLeft);
            output.WriteNumber(Size);
            output.WriteBlock(Body.Span);
            if (MayDefer)
                output.WriteFlag(true);
        }
    }

    /// <summary>Answers an offer. With <see cref="OfferAnswer.Done"/>, the state is the outcome of the message.</summary>
    public sealed record Answer(long Round, long Index, OfferAnswer Result, QueueState State = QueueState.Waiting) : QueuePacket
    {
        /// <summary>Whether the outcome is likely to follow at once, so that both can share a datagram.</summary>
        public bool MayWait { get; init; }

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(2);
            output.WriteNumber(Round);
            output.WriteNumber(Index);
            output.WriteNumber((long)Result);
            output.WriteNumber((long)State);
        }
    }

    /// <summary>From either end of an item to a custodian: its copy is not needed any more.</summary>
    public sealed record Release(ItemKey Key) : QueuePacket
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(3);
            Key.Write(output);
        }
    }

    /// <summary>To the sender: an attempt has failed, and there will be another.</summary>
    public sealed record Progress(DurableId Id, int Attempts, string Reason) : QueuePacket
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(4);
            Id.Write(output);
            output.WriteNumber(Attempts);
            output.WriteText(Reason);
        }
    }

    /// <summary>To the sender, instead of a receipt: the message has been handled. The second id is the one that applications see.</summary>
    public sealed record Handled(DurableId Id, DurableId MessageId, int Attempts) : QueuePacket
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(11);
            Id.Write(output);
            output.WriteFlag(MessageId != Id);
            if (MessageId != Id)
                MessageId.Write(output);
            output.WriteNumber(Attempts);
        }
    }

    /// <summary>Answers <see cref="Handled"/>, once the outcome is on the sender's disk.</summary>
    public sealed record Confirmed(DurableId Id) : QueuePacket
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(12);
            Id.Write(output);
        }
    }

    /// <summary>Asks a sender which of its messages have finished. Without ids, it checks that a worker is alive.</summary>
    public sealed record Query(ImmutableArray<DurableId> Ids) : QueuePacket
    {
        /// <summary>From a custodian: the addressee of its copies. Senders up to version 0.7.0 ignore it.</summary>
        public PeerId? Addressee { get; init; }

        public override void Write(ArrayBufferWriter<byte> output) => WriteIds(output, 5, Ids, Addressee);
    }

    /// <summary>Answers a <see cref="Query"/>.</summary>
    public sealed record Finished(ImmutableArray<DurableId> Ids) : QueuePacket
    {
        /// <summary>That of the query. With it, the ids are only those whose copies a custodian may drop.</summary>
        public PeerId? Addressee { get; init; }

        public override void Write(ArrayBufferWriter<byte> output) => WriteIds(output, 6, Ids, Addressee);
    }

    /// <summary>To a holder: the addressee has lost a message that it had stored, or wants those that it has deferred.</summary>
    public sealed record Resend : QueuePacket
    {
        public override void Write(ArrayBufferWriter<byte> output) => output.WriteNumber(9);
    }

    /// <summary>Asks for a member's registry of subscribers, from an offset on. The digest is that of the asking peer's own.</summary>
    public sealed record RegistryQuery(long Digest, int Offset) : QueuePacket
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(14);
            output.WriteNumber(Digest);
            output.WriteNumber(Offset);
        }
    }

    /// <summary>Answers a <see cref="RegistryQuery"/>. It has no entries if the two digests are equal.</summary>
    public sealed record RegistryPage(long Digest, int Offset, bool IsLast, ImmutableArray<Registration> Entries) : QueuePacket
    {
        public const int MaxEntries = 64;

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(15);
            output.WriteNumber(Digest);
            output.WriteNumber(Offset);
            output.WriteFlag(IsLast);
            output.WriteNumber(Entries.Length);
            foreach (Registration entry in Entries)
                entry.Write(output);
        }
    }
}
