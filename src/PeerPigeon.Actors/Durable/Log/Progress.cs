using System.Buffers;
using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>How far one consumer has got with the entries of a <see cref="LogSegment"/>. Each mask is a set of those entries.</summary>
/// <param name="segment">The segment in whose head it is.</param>
/// <param name="ordinal">Its index there, from which the ids of its parts follow.</param>
/// <param name="to">The selection of work, one subscriber, or <see cref="To.Subscribers"/> for the open parts of events.</param>
internal sealed class Progress(LogSegment segment, int ordinal, To to)
{
    private readonly List<(PeerId Worker, ulong Given)> _workers = [];
    private Mark?[]? _marks;

    public LogSegment Segment => segment;

    public int Ordinal => ordinal;

    public To To => to;

    public bool IsOpen { get; } = to == To.Subscribers;

    /// <summary>The entries that have a job for this consumer. One that is in no other set and has no mark is handled.</summary>
    public ulong Members { get; set; }

    public ulong Waiting { get; set; }

    /// <summary>Those of the waiting jobs that are not due yet.</summary>
    public ulong Scheduled { get; set; }

    /// <summary>The jobs that have failed, and are kept to be retried or purged.</summary>
    public ulong Failed { get; set; }

    /// <summary>The jobs of which only the outcome is kept, for the state of their event.</summary>
    public ulong Unlisted { get; set; }

    public ulong Marked { get; private set; }

    /// <summary>The waiting jobs that must not be assigned before the next commit. It is not stored.</summary>
    public ulong Unstored { get; set; }

    /// <summary>The waiting jobs that no worker has been given.</summary>
    public ulong Backlog
    {
        get
        {
            ulong backlog = Waiting;
            foreach ((_, ulong given) in _workers)
                backlog &= ~given;
            return backlog;
        }
    }

    /// <summary>Its entry in the <see cref="ConsumerTable"/>, once that has been looked up.</summary>
    public Consumer? Consumer { get; set; }

    public Mark? FindMark(int index) => _marks?[index];

    public void SetMark(int index, Mark? mark)
    {
        if (mark is null && _marks is null)
            return;
        _marks ??= new Mark?[LogSegment.MaxEntries];
        _marks[index] = mark;
        Marked = mark is null ? Marked & ~Bits.Of(index) : Marked | Bits.Of(index);
    }

    public PeerId? FindWorker(int index)
    {
        foreach (ref readonly (PeerId Worker, ulong Given) one in CollectionsMarshal.AsSpan(_workers))
        {
            if (Bits.Has(one.Given, index))
                return one.Worker;
        }

        return null;
    }

    public void SetWorker(int index, PeerId? worker)
    {
        bool isListed = worker is null;
        foreach (ref (PeerId Worker, ulong Given) one in CollectionsMarshal.AsSpan(_workers))
        {
            bool isSame = one.Worker == worker;
            one.Given = isSame ? one.Given | Bits.Of(index) : one.Given & ~Bits.Of(index);
            isListed |= isSame;
        }

        if (isListed)
            return;
        _workers.RemoveAll(static one => one.Given == 0);
        _workers.Add((worker!.Value, Bits.Of(index)));
    }

    public void AddWaiting(int index, bool isScheduled)
    {
        Members |= Bits.Of(index);
        Waiting |= Bits.Of(index);
        Scheduled |= isScheduled ? Bits.Of(index) : 0;
    }

    public void Remove(int index)
    {
        ulong others = ~Bits.Of(index);
        Members &= others;
        Waiting &= others;
        Scheduled &= others;
        Failed &= others;
        Unlisted &= others;
        Unstored &= others;
        SetMark(index, null);
        SetWorker(index, null);
    }

    /// <summary>Reads what <see cref="Write"/> has written.</summary>
    public void Read(ref BinaryFieldReader fields)
    {
        Members = fields.ReadMask() & segment.Present;
        Waiting = fields.ReadMask() & Members;
        Scheduled = fields.ReadMask() & Waiting;
        Failed = fields.ReadMask() & Members;
        Unlisted = fields.ReadMask() & Members;
        for (int left = fields.ReadCount(); left > 0 && !fields.HasFailed; left--)
            _workers.Add((fields.ReadPeer(), fields.ReadMask()));
        foreach (int index in Bits.In(fields.ReadMask()))
            SetMark(index, Mark.Read(ref fields));
    }

    public void Write(ArrayBufferWriter<byte> output)
    {
        output.WriteMask(Members);
        output.WriteMask(Waiting);
        output.WriteMask(Scheduled);
        output.WriteMask(Failed);
        output.WriteMask(Unlisted);
        output.WriteNumber(_workers.Count);
        foreach ((PeerId worker, ulong given) in _workers)
        {
            output.WritePeer(worker);
            output.WriteMask(given);
        }

        output.WriteMask(Marked);
        foreach (int index in Bits.In(Marked))
            _marks![index]!.Write(output);
    }
}
