using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>Everybody at one address together. The book of visits guards it, but for the messages, which sessions charge at any time.</summary>
internal sealed class Caller(string address, HubLimits limits)
{
    // Events of refusals at most: a flood must not become one of events.
    private static readonly TimeSpan Silence = TimeSpan.FromMinutes(1);

    private readonly Lock _messages = new();
    private TokenBucket _said = new(limits.MessagesPerAddress, Burst(limits.MessagesPerAddress));
    private TokenBucket _connects = new(limits.ConnectsPerAddress, Burst(limits.ConnectsPerAddress));
    private FloodWatch _flood;
    private DateTimeOffset _toldAt;

    public string Address => address;

    public HubLimits Limits => limits;

    /// <summary>Open connections.</summary>
    public int Connections { get; set; }

    /// <summary>What may come at once after a pause, of what may come in a second: as much as in ten of them.</summary>
    public static int Burst(int perSecond) => (int)Math.Min(int.MaxValue, perSecond * 10L);

    /// <summary>One more wants to connect.</summary>
    /// <returns>Zero: it may. Else for how long the address has been connecting too fast, and at least a tick.</returns>
    public TimeSpan Connect(DateTimeOffset now)
    {
        if (_connects.TryTake(now))
            return TimeSpan.Zero;
        TimeSpan flooding = _flood.Note(now, TimeSpan.Zero);
        return flooding > TimeSpan.Zero ? flooding : TimeSpan.FromTicks(1);
    }

    /// <summary>Charges messages of one of its sessions.</summary>
    /// <returns>How long that session has to wait.</returns>
    public TimeSpan Charge(DateTimeOffset now, int messages)
    {
        lock (_messages)
            return _said.Charge(now, messages);
    }

    /// <summary>Whether an event is due for a refusal.</summary>
    public bool IsNews(DateTimeOffset now)
    {
        if (now - _toldAt < Silence)
            return false;
        _toldAt = now;
        return true;
    }

    /// <summary>Whether to forget it would change nothing.</summary>
    public bool IsIdle(DateTimeOffset now)
    {
        lock (_messages)
            return Connections == 0 && _connects.IsFull(now) && _said.IsFull(now);
    }
}
