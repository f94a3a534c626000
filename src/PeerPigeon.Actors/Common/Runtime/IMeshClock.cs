using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The two kinds of time of a mesh (docs/internals/clocks.md).</summary>
internal interface IMeshClock
{
    /// <summary>The time for timeouts and rates. It does not change when the machine's clock is set.</summary>
    MonotonicTime Now { get; }

    /// <summary>The machine's date, which can be wrong and can jump. It is only for timestamps, stored deadlines and display.</summary>
    DateTimeOffset UtcNow { get; }
}
