using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>The result of sending a record to its holders.</summary>
/// <param name="Held">Members that hold it now.</param>
/// <param name="Ahead">Members that instead hold a record whose timestamp is in the future by our clock.</param>
/// <param name="Later">Another publisher's record that wins over it.</param>
/// <param name="Shortfall">Why other members did not store it.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct SpreadResult(int Held, int Ahead, DhtRecord? Later, StoreShortfall Shortfall)
{
    /// <summary>Whether our clock is behind.</summary>
    /// <remarks>
    /// A single member may report any time. Clock skew is assumed only if at least as many report a future record as accepted this one.
    /// </remarks>
    public bool IsAhead => Ahead > 0 && Ahead >= Held;

    /// <summary>Combines this result with that of sending to further members.</summary>
    public SpreadResult Plus(SpreadResult more) =>
        new(Math.Min(Held + more.Held, DhtSettings.Replicas), Ahead + more.Ahead, Later ?? more.Later, Shortfall.Plus(more.Shortfall));
}
