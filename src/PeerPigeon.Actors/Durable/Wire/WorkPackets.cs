using System.Buffers;
using System.Runtime.InteropServices;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The status that a worker reports for some of its jobs. The values are on the wire.</summary>
internal enum WorkStatus
{
    Started,

    /// <summary>They have not run, because the worker has no receiver or no room for them.</summary>
    Declined,
    Failed,

    /// <summary>They have an outcome.</summary>
    Finished,

    /// <summary>They wait for a receiver that is busy with other work.</summary>
    Queued,

    /// <summary>They have waited too long, and are handed back.</summary>
    Busy,
}

/// <summary>A job in a <see cref="QueuePacket.Run"/>.</summary>
/// <param name="Id">The id under which it travels.</param>
/// <param name="Attempt">The number of this attempt.</param>
/// <param name="IsPrefetched">Whether it exceeds the receiver's slots, so that the worker hands it back unless it starts soon.</param>
/// <param name="TimeLeft">The milliseconds until it expires.</param>
/// <param name="CreatedAt">The time of the call that enqueued it.</param>
/// <param name="Content">Its encoded <see cref="MessageContent"/>.</param>
internal readonly record struct Lease(DurableId Id, int Attempt, bool IsPrefetched, long TimeLeft, long CreatedAt, ReadOnlyMemory<byte> Content);

internal abstract partial record QueuePacket
{
    private static Run ReadRun(ref BinaryFieldReader fields)
    {
        string subscriber = fields.ReadText(Registration.MaxNameBytes);
        string senderKey = fields.ReadText(ItemCipher.MaxPublicKeyBytes);
        var leases = new Lease[fields.ReadNumber(MaxIds)];
        Lease previous = default;
        for (var i = 0; i < leases.Length; i++)
        {
            DurableId id = IdDelta.Read(ref fields, previous.Id);
            bool isLikePrevious = fields.ReadFlag();
            leases[i] = previous = isLikePrevious
                ? previous with { Id = id, Content = fields.ReadBlock() }
                : new(id, fields.ReadCount(), fields.ReadFlag(), fields.ReadNumber(DurableId.MaxField),
                    fields.ReadNumber(DurableId.Never), fields.ReadBlock());
        }

        return new(leases) { Subscriber = subscriber.Length > 0 ? subscriber : null, SenderKey = senderKey };
    }

    private static WorkReport ReadWorkReport(ref BinaryFieldReader fields)
    {
        var status = (WorkStatus)fields.ReadNumber((long)WorkStatus.Busy);
        var ids = new DurableId[fields.ReadNumber(MaxIds)];
        for (var i = 0; i < ids.Length; i++)
            ids[i] = IdDelta.Read(ref fields, i == 0 ? null : ids[i - 1]);
        return new(status, ids, Outcome.Read(ref fields))
        {
            Number = fields.ReadNumber(), RetryAfter = fields.ReadTime(),
            Receiver = new(fields.ReadCount(), fields.ReadCount(), fields.ReadCount()),
        };
    }

    /// <summary>Gives jobs to a worker. Their contents are in clear, because the session encrypts them.</summary>
    public sealed record Run(IReadOnlyList<Lease> Leases) : QueuePacket
    {
        public const byte Type = 16, LoneType = 17;

        /// <summary>For the parts of events, their subscriber. Only a member that announces that subscriber gets them.</summary>
        public string? Subscriber { get; init; }

        /// <summary>The key for which receipts are sealed. It is empty once the worker has answered.</summary>
        public string SenderKey { get; init; } = "";

        protected override int SizeHint => Leases.Sum(lease => lease.Content.Length + 24) + 512;

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(Leases.Count == 1 ? LoneType : Type);
            output.WriteText(Subscriber ?? "");
            output.WriteText(SenderKey);
            output.WriteNumber(Leases.Count);
            Lease previous = default;
            foreach (Lease lease in Leases)
            {
                IdDelta.Write(output, lease.Id, previous.Id);
                bool isLikePrevious = (lease.Attempt, lease.IsPrefetched, lease.TimeLeft, lease.CreatedAt)
                    == (previous.Attempt, previous.IsPrefetched, previous.TimeLeft, previous.CreatedAt);
                output.WriteFlag(isLikePrevious);
                if (!isLikePrevious)
                    WriteTerms(output, lease);
                output.WriteBlock(lease.Content.Span);
                previous = lease;
            }
        }

        private static void WriteTerms(ArrayBufferWriter<byte> output, Lease lease)
        {
            output.WriteNumber(lease.Attempt);
            output.WriteFlag(lease.IsPrefetched);
            output.WriteNumber(lease.TimeLeft);
            output.WriteNumber(lease.CreatedAt);
        }
    }

    /// <summary>From a worker: the same has happened to all of these jobs.</summary>
    /// <param name="Status">What has happened.</param>
    /// <param name="Ids">The ids under which they travel.</param>
    /// <param name="Outcome">Their attempt, and their state or the reason why they have none.</param>
    public sealed record WorkReport(WorkStatus Status, IReadOnlyList<DurableId> Ids, Outcome Outcome) : QueuePacket
    {
        /// <summary>The number for the <see cref="WorkConfirmed"/>; 0 if the worker needs none.</summary>
        public long Number { get; init; }

        public TimeSpan RetryAfter { get; init; }

        /// <summary>Unset if they have not reached a receiver.</summary>
        public ReceiverTerms Receiver { get; init; }

        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(18);
            output.WriteNumber((long)Status);
            output.WriteNumber(Ids.Count);
            for (var i = 0; i < Ids.Count; i++)
                IdDelta.Write(output, Ids[i], i == 0 ? null : Ids[i - 1]);
            Outcome.Write(output);
            output.WriteNumber(Number);
            output.WriteTime(RetryAfter);
            output.WriteNumber(Receiver.Concurrency);
            output.WriteNumber(Receiver.Prefetch);
            output.WriteNumber(Receiver.MaxAttempts);
        }
    }

    /// <summary>Answers a <see cref="WorkReport"/>, once its outcomes are on the sender's disk.</summary>
    public sealed record WorkConfirmed(long Number) : QueuePacket
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(19);
            output.WriteNumber(Number);
        }
    }

    /// <summary>Work from a sender of protocol level 7, which no worker takes.</summary>
    public sealed record OutdatedWork(DurableId Id, int Attempt) : QueuePacket
    {
        public override void Write(ArrayBufferWriter<byte> output) => throw new NotSupportedException("only level 7 sends this packet");
    }

    /// <summary>Declines <see cref="OutdatedWork"/>, so that it loses no attempt, and its sender reports the reason.</summary>
    public sealed record OutdatedWorkDeclined(OutdatedWork Work, string Reason) : QueuePacket
    {
        public override void Write(ArrayBufferWriter<byte> output)
        {
            output.WriteNumber(8);
            Work.Id.Write(output);
            output.WriteNumber(Work.Attempt);
            output.WriteNumber((long)WorkStatus.Declined);
            output.Write<byte>([0, 0, 0, 0]);      // no concurrency, attempt limit, delay or state
            output.WriteText(Reason);
        }
    }
}

/// <summary>What a worker says about the receiver of some jobs.</summary>
/// <param name="Concurrency">How many jobs it runs at once.</param>
/// <param name="Prefetch">How many more it will start within a moment.</param>
/// <param name="MaxAttempts">Its attempt limit, or 0.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct ReceiverTerms(int Concurrency, int Prefetch, int MaxAttempts)
{
    public const int MaxConcurrency = 256, MaxPrefetch = 1024;
}
