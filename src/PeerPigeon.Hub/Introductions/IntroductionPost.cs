namespace PeerPigeon.Hub;

/// <summary>
/// Batches the introductions for the members of a network. During a burst of joins each member is introduced to many peers within moments, and a
/// socket write costs more than its payload, so they are sent together.
/// </summary>
/// <param name="wakeAfter">Schedules a call of <see cref="OnDue"/>.</param>
internal sealed class IntroductionPost(Action<TimeSpan> wakeAfter)
{
    /// <summary>
    /// The number of waiting members from which a batch counts as large. Each member costs a write, so large batches are sent less often.
    /// </summary>
    public const int Crowd = 100;

    /// <summary>The maximum delay of introductions, unless the batch is large.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>The maximum delay of a large batch.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(250);

    /// <summary>A large batch is sent once no peer has joined for this long.</summary>
    public static readonly TimeSpan Lull = TimeSpan.FromMilliseconds(10);

    // Immediate deliveries per interval. One more starts a burst.
    private const int MostAtOnce = 8;

    private readonly List<Member> _waiting = [];
    private DateTimeOffset _intervalEnds = DateTimeOffset.MinValue;
    private DateTimeOffset _lullEnds;
    private int _deliveries;
    private bool _isRush;

    public void Add(Member member, ReadOnlyMemory<byte> frame)
    {
        if (member.Introductions.Count == 0)
            _waiting.Add(member);
        member.Introductions.Enqueue(frame);
    }

    /// <summary>Sends the queued introductions at once, or later during a burst.</summary>
    public void Deliver(DateTimeOffset now)
    {
        _lullEnds = now + Lull;
        if (_isRush)
            return;
        if (now >= _intervalEnds)
            (_intervalEnds, _deliveries) = (now + Interval, 0);
        if (++_deliveries <= MostAtOnce)
            SendAll();
        else
        {
            _isRush = true;
            wakeAfter(_intervalEnds - now);
        }
    }

    /// <summary>Called when the scheduled delay has expired.</summary>
    public void OnDue(DateTimeOffset now)
    {
        DateTimeOffset latest = _intervalEnds - Interval + LongestWait, due = _lullEnds < latest ? _lullEnds : latest;
        if (now < due && IsCrowd())
        {
            wakeAfter(due - now);
            return;
        }

        _isRush = false;
        SendAll();
    }

    // A member that got its introductions early stays in the list, and may be in it again.
    private bool IsCrowd() => _waiting.Where(member => member.Introductions.Count > 0).Distinct().Skip(Crowd - 1).Any();

    private void SendAll()
    {
        foreach (Member member in _waiting)
            member.SendIntroductions();
        _waiting.Clear();
    }
}
