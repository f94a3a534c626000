namespace PeerPigeon.Hub;

/// <summary>
/// Introductions on their way to members. In a rush every member hears of many newcomers within moments, and a write costs more than what it
/// writes: so they go out together then.
/// </summary>
/// <param name="wakeAfter">Has <see cref="OnDue"/> called then.</param>
internal sealed class IntroductionPost(Action<TimeSpan> wakeAfter)
{
    /// <summary>A crowd is at least this many members that wait. Each costs a write, so a crowd is written to less often.</summary>
    public const int Crowd = 100;

    /// <summary>How long introductions wait at most, unless a crowd waits.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    /// <summary>How long a crowd waits at most.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(250);

    /// <summary>A crowd waits no longer once nobody has come for so long.</summary>
    public static readonly TimeSpan Lull = TimeSpan.FromMilliseconds(10);

    // Within one interval; from the next one on there is a rush.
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

    /// <summary>Delivers at once, or in a rush later.</summary>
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

    /// <summary>The time that was asked for is over.</summary>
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
