using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Asks the sender which of a custodian's copies are no longer needed, while their addressee is away and cannot answer offers.</summary>
/// <remarks>
/// A release can be lost, and a sender does not know the custodians of its earlier runs, those that it has replaced, or those that other custodians
/// have chosen. Most messages finish in order, so a round starts with the oldest page, and ends with the first page that frees nothing. A full
/// round covers all pages.
/// </remarks>
internal sealed class OutcomeQueries(QueueContext context, Forwarder forwarder, ItemFlow flow)
{
    // A page fits into one datagram.
    private const int PageSize = 32, PauseGrowth = 4;

    // A sender that has just appeared first has to collect its receipts.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan MinPause = TimeSpan.FromMinutes(10), MaxPause = TimeSpan.FromHours(12), FullRoundPause = TimeSpan.FromDays(1);

    private Addressee _addressee = Addressee.Present;
    private MonotonicTime _roundAt, _fullRoundAt;
    private TimeSpan _pause;
    private RowPosition? _nextPageAfter;      // null if the unanswered page is the last one

    private enum Addressee
    {
        Present,
        Absent,
        Removed,
    }

    private FlowKey Key => flow.Key;

    private MonotonicTime Now => context.Clock.Now;

    private bool MayAsk => _addressee != Addressee.Present && context.Members.IsPresent(Key.From) && !context.IsRemoved(Key.From);

    /// <summary>Starts and stops the rounds after a change of the members.</summary>
    public void Review()
    {
        Addressee addressee = FindAddressee();
        if (addressee != _addressee)
        {
            _addressee = addressee;
            _pause = MinPause;
            _roundAt = addressee == Addressee.Removed ? Now : Now + MinPause;
            _fullRoundAt = addressee == Addressee.Removed ? Now : Now + FullRoundPause;
            Stop();
        }

        if (!MayAsk)
            Stop();
        else if (!context.Clock.IsRunning(this))
            Schedule();
    }

    /// <param name="hasFreed">Whether the answer has named any copy.</param>
    public void OnAnswered(bool hasFreed)
    {
        bool isFullRound = Now >= _fullRoundAt;
        if (_nextPageAfter is { } position && (hasFreed || isFullRound))
            Ask(position);
        else if (isFullRound)
            _fullRoundAt = Now + FullRoundPause;
    }

    public void Stop() => context.Clock.Cancel(this);

    private Addressee FindAddressee()
    {
        if (context.IsRemoved(Key.To))
            return Addressee.Removed;
        return context.Members.IsPresent(Key.To) ? Addressee.Present : Addressee.Absent;
    }

    private void Schedule() => context.Clock.Once(this, MonotonicTime.Later(_roundAt, Now + SettleTime) - Now, BeginRound);

    private void BeginRound()
    {
        if (!MayAsk)
            return;

        // Up to version 0.7.0, the answer names no addressee, so an inbox that was just loaded would mistake it for the answer to its own query.
        if (!forwarder.IsInboxUnconfirmed(Key.From))
        {
            Ask(after: default);
            _roundAt = Now + _pause;
            _pause = _pause * PauseGrowth < MaxPause ? _pause * PauseGrowth : MaxPause;
        }

        Schedule();
    }

    private void Ask(RowPosition after)
    {
        QueueItem[] page = [.. flow.After(after).Take(PageSize)];
        _nextPageAfter = page.Length == PageSize ? page[^1].Position : null;
        context.Send(Key.From, new QueuePacket.Query([.. page.Select(item => item.Key.Id)]) { Addressee = Key.To });
    }
}
