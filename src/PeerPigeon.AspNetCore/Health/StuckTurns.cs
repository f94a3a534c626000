using PeerPigeon.Actors;
using PeerPigeon.Actors.Messaging;

namespace PeerPigeon.AspNetCore;

/// <summary>Notices from one check to the next that handlers which do not return hold all turns of the host. It is thread-safe.</summary>
internal sealed class StuckTurns(TimeProvider time)
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private long? _ended;
    private long _since;

    /// <returns>Null unless they do.</returns>
    public string? Describe(IReadOnlyList<MeshHandle> rooms)
    {
        (string Name, MeshTurns Turns)[] holders = [.. rooms.SelectMany(HeldBy).OrderByDescending(room => room.Turns.Running)];
        if (!IsStuck(holders is [var first, ..] ? first.Turns.Host.EndedWhileFull : null))
            return null;
        string names = string.Join(", ", holders.Take(RoomsHealthCheck.MaxNamed).Select(room => $"'{room.Name}' ({room.Turns.Running})"));
        return $"no handler can start, because those of {names} have held all turns of peerpigeon.messaging.host-handlers for "
            + $"{Limit.TotalSeconds} s; check what they wait for, and give it a timeout";
    }

    private static IEnumerable<(string Name, MeshTurns Turns)> HeldBy(MeshHandle room) =>
        room.Mesh is PeerPigeonMesh { View.Endpoints.Turns: { Running: > 0 } turns } ? [(room.Name, turns)] : [];

    private bool IsStuck(long? ended)
    {
        lock (_gate)
        {
            if (ended != _ended)
                _since = time.GetTimestamp();
            _ended = ended;
            return ended is not null && time.GetElapsedTime(_since) >= Limit;
        }
    }
}
