using System.Buffers;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>
/// Remembers the outcome of every finished message until its retention ends, so that a late copy is not delivered again and a sender can still ask.
/// </summary>
/// <remarks>The ids of a stream are consecutive, so one run-length encoded row of a few dozen bytes usually covers 4,096 messages.</remarks>
internal sealed class OutcomeLedger(QueueJournal journal, Deadlines deadlines)
{
    private const int PageSize = OutcomeRuns.Length, MaxPages = 1 << 18;

    private readonly Dictionary<PeerIdentity, Dictionary<(ulong Stream, long Number), Page>> _senders = [];
    private int _pages;

    /// <summary>Stands for the sender in the entries of this peer's own messages, which an addressee's entries must not share.</summary>
    public static PeerId Own => default;

    /// <returns><see cref="QueueState.Waiting"/> if no outcome is known.</returns>
    public QueueState Get(PeerId sender, DurableId id) => Find(sender, id.Origin)?.Runs[(int)(id.Origin.Number % PageSize)] ?? QueueState.Waiting;

    /// <summary>Whether an own message is known to have been addressed to this member.</summary>
    public bool WasSentTo(DurableId id, PeerId member) => Find(Own, id.Origin)?.Addressee == member;

    public void Set(PeerId sender, PeerId addressee, Dot id, QueueState state, long keepUntil)
    {
        Page page = Find(sender, id) ?? Add(new Page(journal.NewRow(), sender, KeyOf(id)) { Addressee = addressee, KeepUntil = keepUntil });
        page.Runs[(int)(id.Number % PageSize)] = state;
        page.Addressee = page.Addressee == addressee ? addressee : default;
        page.KeepUntil = Math.Max(page.KeepUntil, keepUntil);
        journal.Save(page);
    }

    public bool Load(long row, ref BinaryFieldReader fields)
    {
        Page page = new(row, fields.ReadPeer(), (fields.ReadFixed(), fields.ReadNumber()))
        {
            Addressee = fields.ReadPeer(), KeepUntil = fields.ReadNumber(), Runs = OutcomeRuns.Read(fields.ReadBlock()),
        };
        if (!fields.HasFailed)
            Add(page);
        return !fields.HasFailed;
    }

    private static (ulong, long) KeyOf(Dot id) => (id.Replica, id.Number / PageSize);

    private Page? Find(PeerId sender, Dot id) => _senders.GetValueOrDefault(sender)?.GetValueOrDefault(KeyOf(id));

    private Page Add(Page page)
    {
        // Only a member that invents streams gets this far. Its own messages may then be delivered twice.
        if (_pages >= MaxPages)
            Array.ForEach([.. _senders.Values.MaxBy(pages => pages.Count)!.Values.OrderBy(old => old.KeepUntil).Take(MaxPages / 64)], Remove);
        _senders.TryAdd(page.Sender, []);
        _senders[page.Sender][page.Key] = page;
        _pages++;
        Schedule(page);
        return page;
    }

    private void Schedule(Page page) => page.Timer = deadlines.Add(page.KeepUntil, () =>
    {
        if (page.KeepUntil > page.Timer!.At)
            Schedule(page);
        else
            Remove(page);
    });

    private void Remove(Page page)
    {
        Dictionary<(ulong, long), Page> pages = _senders[page.Sender];
        if (pages.Remove(page.Key) && pages.Count == 0)
            _senders.Remove(page.Sender);
        _pages--;
        deadlines.Cancel(page.Timer);
        journal.Delete(page.Row, hasBody: false);
    }

    private sealed class Page(long row, PeerId sender, (ulong Stream, long Number) key) : IJournaled
    {
        public long Row => row;

        public RowKind Kind => RowKind.Outcomes;

        public PeerId Sender => sender;

        public (ulong Stream, long Number) Key => key;

        /// <summary>The addressee of all its messages; the default id if there are several.</summary>
        public PeerId Addressee { get; set; }

        public long KeepUntil { get; set; }

        public OutcomeRuns Runs { get; init; } = new();

        public Deadline? Timer { get; set; }

        public void Write(ArrayBufferWriter<byte> output)
        {
            output.WritePeer(sender);
            output.WriteFixed(key.Stream);
            output.WriteNumber(key.Number);
            output.WritePeer(Addressee);
            output.WriteNumber(KeepUntil);
            output.WriteBlock(Runs.Encode());
        }
    }
}
