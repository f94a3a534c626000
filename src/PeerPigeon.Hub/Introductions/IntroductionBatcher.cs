using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Batches the introductions for the members of a network. During a burst of joins each member is introduced to many peers within moments, and a
/// socket write costs more than its payload, so they are sent together.
/// </summary>
/// <param name="schedule">Schedules a call of <see cref="OnDue"/>.</param>
internal sealed class IntroductionBatcher(Action<TimeSpan> schedule)
{
    /// <summary>
    /// The number of waiting members from which a batch counts as large. Each member costs a write, so large batches are sent less often.
    /// </summary>
    public const int LargeBatch = 100;

    /// <summary>The maximum delay of introductions, unless the batch is large.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum delay of a large batch.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(250);

    /// <summary>A large batch is sent once no peer has joined for this long.</summary>
    public static readonly TimeSpan QuietPeriod = TimeSpan.FromMilliseconds(10);

    // Immediate deliveries per interval. One more starts a burst.
    private const int MaxImmediate = 8;

    private readonly List<Member> _waiting = [];
    private MonotonicTime _intervalEnds = MonotonicTime.MinValue;
    private MonotonicTime _quietEnds;
    private int _deliveries;
    private bool _isBurst;

    public void Add(Member member, ReadOnlyMemory<byte> frame)
    {
        if (member.Introductions.Count == 0)
            _waiting.Add(member);
        member.Introductions.Enqueue(frame);
    }

    /// <summary>Sends the queued introductions at once, or later during a burst.</summary>
    public void Deliver(MonotonicTime now)
    {
        _quietEnds = now + QuietPeriod;
        if (_isBurst)
            return;
        if (now >= _intervalEnds)
        {
            _intervalEnds = now + Interval;
            _deliveries = 0;
        }

        if (++_deliveries <= MaxImmediate)
            SendAll();
        else
        {
            _isBurst = true;
            schedule(_intervalEnds - now);
        }
    }

    /// <summary>Called when the scheduled delay has expired.</summary>
    public void OnDue(MonotonicTime now)
    {
        MonotonicTime latest = _intervalEnds - Interval + LongestWait, due = _quietEnds < latest ? _quietEnds : latest;
        if (now < due && IsLargeBatch())
        {
            schedule(due - now);
            return;
        }

        _isBurst = false;
        SendAll();
    }

    // A member that got its introductions early stays in the list, and may be in it again.
    private bool IsLargeBatch() => _waiting.Where(member => member.Introductions.Count > 0).Distinct().Skip(LargeBatch - 1).Any();

    private void SendAll()
    {
        foreach (Member member in _waiting)
            member.SendIntroductions();
        _waiting.Clear();
    }
}
