using System.Buffers;
using PeerPigeon.Actors.Internal.Base.Queues;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

/// <summary>
/// Remembers the outcome of every finished message until its retention ends, so that a late copy is not delivered again and a sender can still ask.
/// </summary>
/// <remarks>The ids of a stream are consecutive, so one run-length encoded row of a few dozen bytes usually covers 4,096 messages.</remarks>
internal sealed class OutcomeLedger(QueueJournal journal, Deadlines deadlines)
{
    private const int PageSize = 4096, MaxPages = 1 << 18;

    private readonly Dictionary<PeerIdentity, Dictionary<(ulong Stream, long Number), Page>> _senders = [];
    private int _pages;

    /// <summary>Stands for the sender in the entries of this peer's own messages, which an addressee's entries must not share.</summary>
    public static PeerId Own => default;

    /// <returns><see cref="QueueState.Waiting"/> if no outcome is known.</returns>
    public QueueState Get(PeerId sender, DurableId id) => Find(sender, id)?.Get((int)(id.Origin.Number % PageSize)) ?? QueueState.Waiting;

    /// <summary>Whether an own message is known to have been addressed to this member.</summary>
    public bool WasSentTo(DurableId id, PeerId member) => Find(Own, id)?.Addressee == member;

    public void Set(PeerId sender, PeerId addressee, DurableId id, QueueState state, long keepUntil)
    {
        Page page = Find(sender, id) ?? Add(new(journal.NewRow(), sender, KeyOf(id)) { Addressee = addressee, KeepUntil = keepUntil });
        page.Set((int)(id.Origin.Number % PageSize), state);
        (page.Addressee, page.KeepUntil) = (page.Addressee == addressee ? addressee : default, Math.Max(page.KeepUntil, keepUntil));
        journal.Save(page);
    }

    public bool Load(long row, ref BinaryFieldReader fields)
    {
        Page page = new(row, fields.ReadPeer(), (fields.ReadFixed(), fields.ReadNumber()))
        {
            Addressee = fields.ReadPeer(), KeepUntil = fields.ReadNumber(), Runs = fields.ReadBlock().ToArray(),
        };
        if (!fields.HasFailed)
            Add(page);
        return !fields.HasFailed;
    }

    private static (ulong, long) KeyOf(DurableId id) => (id.Origin.Replica, id.Origin.Number / PageSize);

    private Page? Find(PeerId sender, DurableId id) => _senders.GetValueOrDefault(sender)?.GetValueOrDefault(KeyOf(id));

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
        private const int StateBits = 3, StateMask = (1 << StateBits) - 1;

        public long Row => row;

        public RowKind Kind => RowKind.Outcomes;

        public PeerId Sender => sender;

        public (ulong Stream, long Number) Key => key;

        /// <summary>The addressee of all its messages; the default id if there are several.</summary>
        public PeerId Addressee { get; set; }

        public long KeepUntil { get; set; }

        /// <summary>One number for each run of equal states: its length times 8, plus the state.</summary>
        public byte[] Runs { get; set; } = [];

        public Deadline? Timer { get; set; }

        public QueueState Get(int index)
        {
            for (var runs = new BinaryFieldReader(Runs); !runs.Remaining.IsEmpty;)
            {
                int run = runs.ReadCount();
                if ((index -= run >> StateBits) < 0)
                    return (QueueState)(run & StateMask);
            }

            return QueueState.Waiting;
        }

        public void Set(int index, QueueState state)
        {
            Span<byte> states = stackalloc byte[PageSize];
            Span<byte> rest = states;
            for (var runs = new BinaryFieldReader(Runs); !runs.Remaining.IsEmpty;)
            {
                int run = runs.ReadCount();
                rest[..(run >> StateBits)].Fill((byte)(run & StateMask));
                rest = rest[(run >> StateBits)..];
            }

            states[index] = (byte)state;
            var output = new ArrayBufferWriter<byte>(Runs.Length + (3 * BinaryFieldReader.MaxNumberBytes));
            for (rest = states; !rest.IsEmpty;)
            {
                int length = rest.IndexOfAnyExcept(rest[0]) is >= 0 and var end ? end : rest.Length;
                output.WriteNumber((length << StateBits) | rest[0]);
                rest = rest[length..];
            }

            Runs = output.WrittenSpan.ToArray();
        }

        public void Write(ArrayBufferWriter<byte> output)
        {
            output.WritePeer(sender);
            output.WriteFixed(key.Stream);
            output.WriteNumber(key.Number);
            output.WritePeer(Addressee);
            output.WriteNumber(KeepUntil);
            output.WriteBlock(Runs);
        }
    }
}
