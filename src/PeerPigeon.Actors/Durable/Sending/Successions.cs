using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Makes this peer's messages follow a name from a removed or replaced machine to its successor.</summary>
/// <remarks>
/// A message keeps its id, and so its place and its expiry, and is sealed again. A backlog moves in several commits. Until it has, new messages
/// for the name join it, so that they cannot overtake it.
/// </remarks>
internal sealed class Successions(QueueContext context, DurableOutbox outbox, AddressBook addresses)
{
    private const int MessagesPerCommit = 256, BytesPerCommit = 4 << 20, GivenUpPerCommit = 4096;

    private static readonly TimeSpan ReadRetry = TimeSpan.FromSeconds(10);

    private readonly List<Move> _moves = [];
    private Roster? _roster;
    private bool _isRunning;

    private OutgoingTable Table => outbox.Table;

    /// <summary>The member that a new message is stored for, and its public key.</summary>
    /// <exception cref="MeshException">See <see cref="AddressBook.Resolve"/>.</exception>
    public (PeerId Id, string Key) Resolve(To to, bool acceptsChange)
    {
        if (to.MemberName is { } name && context.Managed?.Roster.Former.FindAwaiting(name) is { } former)
            return KeyOf(former.Entry);
        return to.MemberName is null ? addresses.Resolve(to, acceptsChange) : Redirect(addresses.Resolve(to, acceptsChange));
    }

    /// <summary>The predecessor of a member while its backlog is moving, and otherwise that member.</summary>
    public (PeerId Id, string Key) Redirect((PeerId Id, string Key) member)
    {
        Review();
        return _moves.FindLast(move => move.To.Id == member.Id)?.From ?? member;
    }

    /// <summary>The other ids under which a message for the same name may be stored, with its deduplication key.</summary>
    public IEnumerable<To> OtherIdsOf(To named, PeerId addressee) => named.MemberName is not { } name || context.Managed?.Roster is not { } roster
        ? []
        : roster.Former.Named(name).Where(former => former.IsReplaced).Select(former => former.Id)
            .Concat(roster.Named(name).Select(member => member.Id)).Where(id => id != addressee).Select(To.Peer);

    /// <summary>Acts on the removals and replacements since the last call.</summary>
    public void Review()
    {
        if (context.Managed?.Roster is not { } roster || roster == _roster)
            return;
        _roster = roster;
        _moves.Clear();
        foreach (PeerId id in Table.Addressees.Where(queue => !queue.Value.Counts.IsIdle).Select(queue => queue.Key.MemberId).OfType<PeerId>()
            .OrderBy(id => roster.RemovalOf(id)?.Rank).ToArray())
        {
            // A member whose removal has been voided is its own successor, and takes the name back from one whose admission is void.
            FormerMember? former = context.FindFormer(id);
            if ((former is null ? roster.Find(id) : roster.Former.SuccessorOf(former)) is { } successor)
                Add(KeyOf(former?.Entry ?? successor), KeyOf(successor));
            else if (roster.Former.Unadmitted.GetValueOrDefault(id) is { } voided && roster.Named(voided.Name).ToArray() is [var holder])
                Add(KeyOf(voided), KeyOf(holder));
            else if (former is not null && roster.Former.FindAwaiting(former.Name) is null)
                GiveUp(id, roster);
        }
    }

    /// <summary>In a network without a roster, sends the waiting messages for a name to the id that the application has accepted for it.</summary>
    /// <returns>Their number.</returns>
    public int Follow(string name)
    {
        if (context.Managed is not null || addresses.FindPinned(name) is not { } successor)
            return 0;
        AddresseeQueue[] queues =
            [.. FindStranded().Where(queue => Labels.NameComparer.Equals(queue.Name, name) && queue.Waiting.Min!.To != successor.Id)];
        foreach (OutgoingMessage first in queues.Select(queue => queue.Waiting.Min!))
            Add((first.Key.To, first.PublicKey), successor);
        return queues.Sum(queue => queue.Counts.Waiting);
    }

    /// <summary>In a network without a roster, the id that the application has accepted for the name of a message's addressee.</summary>
    public (PeerId Id, string Key)? FindAccepted(OutgoingMessage message) =>
        context.Managed is null && message.Name.Length > 0 && message.Terms.HasFlag(DeliveryTerms.ByName) ? addresses.FindPinned(message.Name) : null;

    /// <summary>In a network without a roster, the queues whose name was last seen with another id.</summary>
    public IEnumerable<AddresseeQueue> FindStranded() => context.Managed is not null ? [] : Table.Addressees
        .Where(queue => queue is { Key.MemberId: { } id, Value: { Name.Length: > 0, Waiting.Count: > 0 } } && IsStranded(id, queue.Value))
        .Select(queue => queue.Value);

    private static (PeerId Id, string Key) KeyOf(RosterEntry member) => (member.Id, member.Admission.Statement.SubjectKeyText);

    // Each dead letter stays in memory until its commit. If the roster changes meanwhile, its review decides about the rest.
    private void GiveUp(PeerId removed, Roster roster)
    {
        for (var count = 0; roster == _roster && Table.Addressees.GetValueOrDefault(removed)?.Waiting.Min is { } message; count++)
        {
            if (count == GivenUpPerCommit)
            {
                context.Journal.AfterCommit(() => GiveUp(removed, roster));
                return;
            }

            GiveUp(message);
        }
    }

    private void GiveUp(OutgoingMessage message) =>
        outbox.Finish(message, message.Outcome with { State = QueueState.Dead, Reason = DurableOutbox.AddresseeRemoved });

    private void Add((PeerId Id, string Key) from, (PeerId Id, string Key) to)
    {
        Queue<RowPosition> dead = new(Table.Addressees[from.Id].Counts.Failed == 0
            ? []
            : Table.Reader.SelectFailed(failed => failed.HasLostAddressee && failed.To.MemberId == from.Id));
        if (dead.Count == 0 && from.Id == to.Id)
            return;
        _moves.Add(new Move(from, to, dead));
        if (!_isRunning)
            AwaitReceipts();
        _isRunning = true;
    }

    // Custodians may have receipts of the old machine. A message that moved before its receipt arrived would run twice.
    private void AwaitReceipts()
    {
        OutgoingMessage?[] before = FirstWaiting();
        context.WhenSettled(() => (before.SequenceEqual(FirstWaiting()) ? (Action)MoveSome : AwaitReceipts)());

        OutgoingMessage?[] FirstWaiting() => [.. _moves.Select(move => Table.Addressees.GetValueOrDefault(move.From.Id)?.Waiting.Min)];
    }

    private void MoveSome()
    {
        Review();
        try
        {
            for (int count = 0, bytes = 0; count < MessagesPerCommit && bytes < BytesPerCommit && _moves is [var move, ..]; count++)
            {
                if (move.Dead.TryPeek(out RowPosition position))
                {
                    // The operator may have purged or retried it meanwhile.
                    if (Table.Reader.FindFailed(position) is { } dead && TryMove(dead, move))
                        bytes += dead.BodySize;
                    move.Dead.Dequeue();
                }
                else if (move.From.Id == move.To.Id || Table.Addressees.GetValueOrDefault(move.From.Id)?.Waiting.Min is not { } waiting)
                {
                    _moves.RemoveAt(0);
                }
                else
                {
                    bytes += waiting.BodySize;
                    if (!TryMove(waiting, move))
                        GiveUp(waiting);
                }
            }
        }
        catch (IOException)
        {
            context.Clock.Once(this, ReadRetry, MoveSome);
            return;
        }

        _isRunning = _moves.Count > 0;
        if (_isRunning)
            context.Journal.AfterCommit(() => context.Clock.Next(MoveSome));
    }

    private bool IsStranded(PeerId addressee, AddresseeQueue queue)
    {
        bool isReplaced = addresses.FindLastSeen(queue.Name) is { } seen && seen != addressee && !context.Members.IsPresent(addressee);
        return isReplaced && queue.Waiting.Any(message => !message.Terms.HasFlag(DeliveryTerms.ById));
    }

    private bool TryMove(OutgoingMessage message, Move move)
    {
        if (message.To.MemberId != move.From.Id)
            return false;
        bool changesId = move.From.Id != move.To.Id;
        bool needsMove = message.State == QueueState.Waiting ? changesId : message.State == QueueState.Dead && message.Expires > context.Now;
        if (!needsMove || (changesId && message.Terms.HasFlag(DeliveryTerms.ById)))
            return false;
        if (context.Managed?.Access.Allows(move.To.Id, Permission.Subscribe, message.Topic) == false)
            return false;
        return outbox.TryReaddress(message, move.To);
    }

    /// <summary>The messages for one machine, and the dead letters among them that its removal has caused.</summary>
    private sealed record Move((PeerId Id, string Key) From, (PeerId Id, string Key) To, Queue<RowPosition> Dead);
}
