using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The <see cref="KeptMessages"/> of one sender. It asks that sender which of them it knows the outcome of.</summary>
/// <remarks>A round of queries covers all messages, one page for each answer. The pause between two rounds grows from seconds to hours.</remarks>
internal sealed class KeptSender(QueueContext context, IncomingTable inbox, PeerId id)
{
    private const int PauseGrowth = 4;

    // The first query waits, so that the receipt reaches the sender before it.
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(2), MaxPause = TimeSpan.FromHours(12);

    private Queue<DurableId> _unasked = [];      // the rest of the current round
    private TimeSpan _pause;

    /// <summary>When the first of its messages was kept in this run.</summary>
    public MonotonicTime Since { get; } = context.Clock.Now;

    public Dictionary<DurableId, IncomingMessage> Messages { get; } = [];

    /// <summary>Whether the next round begins after the shortest pause, or sooner.</summary>
    public bool IsRoundDueSoon => _pause <= MinPause && context.Clock.IsRunning(this);

    /// <summary>Begins a round after the shortest pause.</summary>
    public void AskSoon() => ScheduleRound(MinPause);

    /// <summary>The sender has answered a query, so the round continues with the next page.</summary>
    public void OnAnswered()
    {
        if (_unasked.Count > 0 && Messages.Count > 0)
            AskNextPage();
    }

    public void Stop() => context.Clock.Cancel(this);

    private void ScheduleRound(TimeSpan pause)
    {
        _pause = pause;
        context.Clock.Once(this, pause, BeginRound);
    }

    // The rounds of an absent sender stop here. They start again when it appears.
    private void BeginRound()
    {
        if (context.Managed?.Roster.IsMember(id) == false)
            return;
        context.Members.Follow(new MemberSelector { Id = id });
        if (!context.Members.IsPresent(id))
            return;
        TimeSpan longer = _pause * PauseGrowth;
        ScheduleRound(longer < MaxPause ? longer : MaxPause);

        // An inbox that was just loaded sends a query too, and would mistake the answer to this query for the answer to its own.
        if (inbox.Senders.GetValueOrDefault(id) is { IsUnconfirmed: true })
            return;
        _unasked = new(Messages.Keys);
        AskNextPage();
    }

    private void AskNextPage()
    {
        List<DurableId> page = [];
        while (page.Count < QueuePacket.MaxIds && _unasked.Count > 0)
            page.Add(_unasked.Dequeue());
        context.Send(id, new QueuePacket.Query([.. page]));
    }
}
