using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Counts this peer's messages to one addressee, selection or subscriber.</summary>
internal sealed class QueueCounts
{
    private readonly long[] _states = new long[(int)QueueState.Dead + 1];

    /// <summary>The size of the waiting messages. The content of an event counts for each subscriber that keeps it stored.</summary>
    public long Bytes { get; set; }

    /// <inheritdoc cref="QueueDepth.Scheduled" />
    public int Scheduled { get; set; }

    /// <inheritdoc cref="QueueDepth.Failed" />
    public int Failed { get; set; }

    /// <inheritdoc cref="QueueDepth.Evicted" />
    public long Evicted { get; set; }

    public int Waiting => (int)this[QueueState.Waiting];

    public bool HasCounted => Array.Exists(_states, count => count != 0);

    public bool IsIdle => Waiting == 0 && Failed == 0;

    /// <summary>The number of waiting messages or of dead letters now. The other states are counted since the start.</summary>
    public long this[QueueState state] => _states[(int)state];

    public void Count(QueueState state, int sign) => _states[(int)state] += sign;

    /// <summary>Goes on counting the outcome of a message that no longer has it.</summary>
    public void KeepOutcome(QueueState state) => Count(state, state is QueueState.Waiting or QueueState.Dead ? 0 : 1);

    public QueueDepth Describe(string name, PeerId? member, TimeSpan? oldestAge) => new(name, member)
    {
        Waiting = Waiting,
        Scheduled = Scheduled,
        Bytes = Bytes,
        OldestAge = oldestAge,
        Dead = (int)this[QueueState.Dead],
        Failed = Failed,
        Evicted = Evicted,
        Handled = this[QueueState.Handled],
        Rejected = this[QueueState.Rejected],
        Expired = this[QueueState.Expired],
        Cancelled = this[QueueState.Cancelled],
    };
}
