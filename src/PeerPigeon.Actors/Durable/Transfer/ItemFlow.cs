using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The items that this peer holds from one member to another. It decides who is sent them: their addressee, and custodians.</summary>
/// <remarks>
/// The author gives custodians what the addressee does not take in time. A custodian passes items to other custodians only to replace a lost one
/// while the author is away, or to hand them to members that have become a better choice than itself.
/// </remarks>
internal sealed class ItemFlow(QueueContext context, Forwarder forwarder, FlowKey key)
{
    // Copies of more items are worth their cost only if the addressee has failed or left, and not if it is merely late.
    private const int SmallBacklog = 16;

    private static readonly TimeSpan TakeTimeout = TimeSpan.FromSeconds(2);

    // A custodian that only restarts is not replaced.
    private static readonly TimeSpan ReplaceAfter = TimeSpan.FromMinutes(1);

    // The head start of an author that is present, so that the addressee gets each item once.
    private static readonly TimeSpan HandOverDelay = TimeSpan.FromSeconds(5);

    private readonly SortedSet<QueueItem> _items = new(QueueItem.InOrder);

    // Own items that custodians have not been given: those that the addressee has not taken yet, and those that it has.
    private readonly SortedSet<QueueItem> _untaken = new(QueueItem.InOrder), _taken = new(QueueItem.InOrder);

    private readonly List<Transfer> _custodians = [];
    private readonly List<PeerId> _avoided = [];
    private readonly object _replaceTimer = new();
    private PeerId[]? _chosen;      // at a custodian, null if the others are unknown
    private Transfer? _direct;
    private OutcomeQueries? _queries;      // only for the messages of others
    private bool _isDepositDue, _isReplaceDue, _isReplicating, _isAwaited, _wasAwaited;

    // Whether the custodians are given the tail of an own flow. They have been given its whole window then.
    private bool _depositsTail;

    public FlowKey Key => key;

    public bool IsEmpty => _items.Count == 0;

    /// <summary>The number of items in its window.</summary>
    public int Count => _items.Count;

    public QueueItem LastInWindow => _items.Max!;

    public QueueItem Last => Tail is { Rows.Last: { } last } tail ? tail.Read(last) : LastInWindow;

    public FlowTail? Tail => forwarder.TailOf(key);

    /// <summary>The last spilled item that any transfer has read.</summary>
    public RowPosition SentUpTo { get; set; }

    /// <summary>How long custodians have to wait. They would only take the line from an addressee that is getting the items itself.</summary>
    public TimeSpan CustodianDelay
    {
        get
        {
            if (_wasAwaited)
                return TimeSpan.Zero;
            if (DefersCopies)
                return TakeTimeout;
            return _direct?.TakingUntil + TakeTimeout - Now ?? TimeSpan.Zero;
        }
    }

    private bool IsOwn => key.From == context.Self;

    // The author encrypts its messages again for the successor of a removed machine. A custodian can only pass its copies on as they are.
    private PeerId Addressee
    {
        get
        {
            if (IsOwn || key.IsNotices)
                return key.To;
            return context.SuccessorOf(key.To) is { } next && next != context.Self ? next : key.To;
        }
    }

    private bool SharesTail => !IsOwn || _depositsTail;

    private bool DefersCopies
    {
        get
        {
            bool hasBacklog = _items.Count > SmallBacklog;
            if (_direct is null)
                return hasBacklog && context.Members.IsJoining;
            return context.Members.IsCongested || (hasBacklog && _direct is { IsComplete: false, IsFailing: false });
        }
    }

    private bool HasDeposits => _items.Count > _untaken.Count + _taken.Count;

    private IEnumerable<QueueItem> Deposits => _items.Where(IsDeposited);

    private MonotonicTime Now => context.Clock.Now;

    public void Add(QueueItem item)
    {
        item.AddedAt = Now;
        if (IsEmpty)
        {
            _chosen = IsOwn || item.IsOld ? null : context.Members.ChooseCustodians(key, _avoided);
            _items.Add(item);
            if (IsOwn)
                _untaken.Add(item);
            Review();
            return;
        }

        _items.Add(item);
        _direct?.Add(item);
        if (IsOwn)
            _untaken.Add(item);
        else
            _custodians.ForEach(custodian => custodian.Add(item));
        ScheduleDeposit();
    }

    /// <summary>Moves the first item of the tail into the window. Transfers that have read it already do not send it again.</summary>
    public void Promote(QueueItem item)
    {
        item.AddedAt = Now;
        item.WasSent = item.WasSent || !(item.Position > SentUpTo);
        _items.Add(item);
        _direct?.OnPromoted(item);
        if (SharesTail)
            _custodians.ForEach(custodian => custodian.OnPromoted(item));
        else
            (_direct?.Has(item) == true ? _taken : _untaken).Add(item);
        ScheduleDeposit();
    }

    public void OnSpilled(QueueItem item)
    {
        _depositsTail &= Tail!.Rows.Count > 1;
        _direct?.OnSpilled(item);
        if (SharesTail)
            _custodians.ForEach(custodian => custodian.OnSpilled(item));
        ScheduleDeposit();
    }

    /// <summary>The tail, if a transfer has to send it.</summary>
    public FlowTail? TailFor(Transfer transfer) => transfer.IsDirect || SharesTail ? Tail : null;

    /// <param name="releases">Whether to notify the custodians that they can drop it.</param>
    public void Remove(QueueItem item, bool releases)
    {
        bool wasDeposited = item.IsSpilled ? SharesTail : !_untaken.Remove(item) && !_taken.Remove(item);
        _items.Remove(item);
        _direct?.Remove(item);
        foreach (Transfer custodian in _custodians)
        {
            custodian.Remove(item);
            if (releases && wasDeposited)
                context.Send(custodian.Target, new QueuePacket.Release(item.Key));
        }

        if (!IsEmpty)
        {
            _direct?.Resume();
            return;
        }

        _direct?.Stop();
        _queries?.Stop();
        _custodians.ForEach(custodian => custodian.Stop());
        context.Clock.Cancel(this);
        context.Clock.Cancel(_replaceTimer);
    }

    public bool StartsAfter(QueueItem item) => QueueItem.InOrder.Compare(_items.Min, item) > 0;

    /// <summary>How many other members have confirmed an item.</summary>
    public int CopiesOf(QueueItem item)
    {
        int atAddressee = key.To != context.Self && _direct?.Has(item) == true ? 1 : 0;
        int atCustodians = IsDeposited(item) ? _custodians.Count(custodian => custodian.Has(item) && !custodian.HasExpired(item)) : 0;
        return atAddressee + atCustodians;
    }

    /// <summary>How many other members have confirmed every item up to this one, after <see cref="DepositAll"/>.</summary>
    public int CopiesUpTo(QueueItem last) =>
        _custodians.Append(key.To == context.Self ? null : _direct)
            .Count(transfer => transfer?.HasAllUpTo(last) == true && !transfer.HasExpiredUpTo(last));

    public bool HasExpiredCopies(QueueItem last) => _custodians.Exists(custodian => custodian.HasExpiredUpTo(last));

    /// <summary>Asks the custodians with expired copies again, because their clocks may have been corrected.</summary>
    public void RecheckExpiredCopies(QueueItem last) => _custodians.FindAll(custodian => custodian.HasExpiredUpTo(last)).ForEach(Resend);

    /// <summary>Gives the custodians all items now, because the application waits for copies.</summary>
    public void DepositAll()
    {
        _wasAwaited = true;
        _isAwaited = true;
        DepositWithTail();
        ReviewCustodians(isUrgent: true);
        _isAwaited = false;
        EndBurst();
        _custodians.ForEach(custodian => custodian.OnDelayChanged());
    }

    public void OnPresence(PeerId member)
    {
        if (member == key.To || member == _direct?.Target)
        {
            StopDirect();
        }
        else if (_custodians.Find(custodian => custodian.Target == member) is { } custodian)
        {
            custodian.Stop();
            _custodians.Remove(custodian);
        }
        else if (!IsOwn && !_isReplicating && _chosen?.Contains(member) == true)
        {
            _chosen = null;      // another custodian may come back without its disk, which leaves the choice unchanged
        }
    }

    /// <summary>Starts and stops transfers after a change of the members.</summary>
    public void Review()
    {
        PeerId addressee = Addressee;
        context.Members.Follow(new MemberSelector { Id = addressee });
        if (!context.Members.IsPresent(addressee))
        {
            StopDirect();
        }
        else if (_direct?.Target != addressee)
        {
            StopDirect();
            _untaken.UnionWith(_taken);      // it may have lost them
            _taken.Clear();
            _direct = new(context, forwarder, this, addressee) { IsDirect = true };
            _direct.Start(_items, IsOwn || key.IsNotices || !context.Members.IsPresent(key.From) ? TimeSpan.Zero : HandOverDelay);
        }

        if (!IsOwn && !key.IsNotices)
            _queries ??= new(context, forwarder, this);
        _queries?.Review();
        ReviewCustodians(isUrgent: false);
        ScheduleDeposit();
    }

    /// <inheritdoc cref="OutcomeQueries.OnAnswered" />
    public void OnQueryAnswered(bool hasFreed) => _queries?.OnAnswered(hasFreed);

    /// <summary>The later items in order, also the spilled ones.</summary>
    public IEnumerable<QueueItem> After(RowPosition position)
    {
        IEnumerable<QueueItem> inWindow = _items.Where(item => item.Position > position);
        return Tail is { } tail ? inWindow.Concat(tail.Rows.After(position).Select(tail.Read)) : inWindow;
    }

    public QueueItem? FirstFor(Transfer transfer) => transfer.IsDirect ? _items.Min : Deposits.FirstOrDefault();

    public QueueItem? Before(QueueItem item) => Tail is { } tail && tail.Rows.Before(item.Position) is { } spilled
        ? tail.Read(spilled)
        : _items.GetViewBetween(_items.Min, item).Reverse().FirstOrDefault(other => other.Key != item.Key);

    public void Resend(Transfer transfer) => transfer.Start(transfer.IsDirect ? _items : Deposits);

    public void ResendToAddressee()
    {
        StopDirect();
        Review();
    }

    /// <inheritdoc cref="Transfer.EndBurst" />
    public void EndBurst() => _direct?.EndBurst();

    public void OfferDeferred() => _direct?.OfferDeferred();

    public void OnStored(Transfer transfer, QueueItem item)
    {
        if (transfer.IsDirect && _untaken.Remove(item))
            _taken.Add(item);

        // The author of a receipt does not wait for the sender, whose own copy of the message asks again if the custodians lose the receipt.
        bool handsOver = IsOwn ? item.Key.Kind == ItemKind.Receipt : Array.IndexOf(_chosen ?? [], context.Self) < 0;
        bool mayCompleteHandover = !transfer.IsDirect && handsOver && _custodians.Count == _chosen?.Length;
        if (mayCompleteHandover && _custodians.TrueForAll(custodian => custodian.Has(item)))
            forwarder.OnHandedOver(item);
        forwarder.OnProgress();
    }

    public void OnFailed(Transfer transfer)
    {
        bool isUseless = transfer is { IsDirect: false, IsFailing: true } && _avoided.Count < QueueMembers.Custodians
            && !_avoided.Contains(transfer.Target);
        if (isUseless)
        {
            _avoided.Add(transfer.Target);
            ReviewCustodians(isUrgent: true);
        }
        else if (transfer.IsDirect && !context.Members.IsPresent(transfer.Target))
        {
            Review();
        }
        else
        {
            OnNotTaken();
        }
    }

    /// <summary>An item was refused or deferred. If it is in the tail, no timer would give it to the custodians.</summary>
    public void OnNotTaken()
    {
        if (Tail is not null)
            ScheduleDeposit();
    }

    /// <summary>The present deadline of a spilled item, which the author may have extended at a custodian since it was read.</summary>
    public long DeadlineOf(QueueItem item)
    {
        if (IsOwn)
            return item.Deadline;
        return _items.TryGetValue(item, out QueueItem? promoted) ? promoted.Deadline : Tail!.Rows.ExpiryOf(item.Position, item.Deadline);
    }

    private bool IsDeposited(QueueItem item) => item.IsSpilled ? SharesTail : !_untaken.Contains(item) && !_taken.Contains(item);

    private void StopDirect()
    {
        _direct?.Stop();
        _direct = null;
    }

    private MonotonicTime DepositTime(QueueItem item)
    {
        if (_direct is null)
            return item.AddedAt + (context.Members.IsComplete ? TimeSpan.Zero : TakeTimeout);

        // An addressee that is still taking items is limited by the line, which custodians would have to share.
        return MonotonicTime.Later(item.AddedAt, _direct.TakingUntil) + TakeTimeout;
    }

    private void ScheduleDeposit()
    {
        if (key.To == context.Self)
            return;
        bool isDue = _untaken.Min is { } first && DepositTime(first) <= Now;
        bool isDeferred = isDue && DefersCopies;
        if (isDue && !isDeferred)
            Deposit([.. _untaken.TakeWhile(item => DepositTime(item) <= Now)]);

        // An absent addressee may return from a backup, and must not get later messages without the ones that it has lost.
        if (_direct is null && _taken.Count > 0 && HasDeposits)
            Deposit([.. _taken]);
        bool isAddresseeStalled = _direct is null or { IsFailing: true } or { HasDeferred: true };
        bool isOnlyTailLeft = !SharesTail && _untaken.Count == 0 && Tail is not null;
        if (isAddresseeStalled && isOnlyTailLeft && !DefersCopies)
            DepositWithTail();
        if (_isDepositDue || _untaken.Min is not { } next)
            return;
        _isDepositDue = true;
        context.Clock.Once(this, isDeferred ? TakeTimeout : DepositTime(next) - Now, () =>
        {
            _isDepositDue = false;
            ScheduleDeposit();
        });
    }

    private void DepositWithTail()
    {
        Deposit([.. _taken, .. _untaken]);
        _depositsTail = Tail is not null;
        if (_depositsTail)
            _custodians.ForEach(custodian => custodian.PumpSoon());
    }

    private void Deposit(QueueItem[] items)
    {
        bool isFirst = !HasDeposits;
        foreach (QueueItem item in items)
        {
            if (!_untaken.Remove(item))
                _taken.Remove(item);
            _custodians.ForEach(custodian => custodian.Add(item));
        }

        if (isFirst)
            ReviewCustodians(isUrgent: true);
    }

    private void ReviewCustodians(bool isUrgent)
    {
        if (IsEmpty || !HasDeposits)
            return;

        // No custodian takes items for a removed member.
        if (context.IsRemoved(key.To))
        {
            SetTransfers([]);
            _chosen = null;
            _isReplicating = false;
            return;
        }

        // Members that are known early would be sent copies that the right custodians already have.
        bool mayPostponeChoice = IsOwn && _custodians.Count == 0 && !_isAwaited;
        if (mayPostponeChoice && context.Members.IsJoining && _items.Min is { IsOld: true } or { WasSent: true })
            return;
        PeerId[] best = context.Members.ChooseCustodians(key, _avoided);
        bool isChanged = _chosen is null || _chosen.Length != best.Length || _chosen.Except(best).Any();
        if (IsOwn && (isUrgent || DropsNoCustodian(best)))
        {
            _chosen = best;
        }
        else if (IsOwn ? isChanged : MustReplicate(best, isChanged))
        {
            if (isUrgent)
            {
                _chosen = best;
                _isReplicating = true;
            }
            else
            {
                ScheduleReplacement();
            }
        }

        if (IsOwn || _isReplicating)
            SetTransfers([.. _chosen!.Where(member => member != context.Self && context.Members.IsPresent(member))]);
    }

    private bool DropsNoCustodian(PeerId[] best) => _custodians.Count == 0 || _chosen is null || !_chosen.Except(best).Any();

    // A leaf knows only its uplinks, so they keep what it has given them.
    private bool MustReplicate(PeerId[] best, bool isChanged)
    {
        if (_isReplicating)
            return isChanged;
        if (Array.IndexOf(best, context.Self) < 0)
            return !context.Members.IsOwnLeaf(key.From);
        return isChanged && !context.Members.IsPresent(key.From);
    }

    private void ScheduleReplacement()
    {
        if (_isReplaceDue)
            return;
        _isReplaceDue = true;
        context.Clock.Once(_replaceTimer, ReplaceAfter, () =>
        {
            _isReplaceDue = false;
            ReviewCustodians(isUrgent: true);
        });
    }

    private void SetTransfers(PeerId[] targets)
    {
        foreach (Transfer former in _custodians.Where(custodian => !targets.Contains(custodian.Target)).ToArray())
        {
            former.Stop();
            _custodians.Remove(former);
        }

        foreach (PeerId target in targets.Where(target => !_custodians.Exists(custodian => custodian.Target == target)))
        {
            context.Members.Follow(new MemberSelector { Id = target });
            _custodians.Add(new Transfer(context, forwarder, this, target));
            _custodians[^1].Start(Deposits);
        }
    }
}
