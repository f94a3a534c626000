using Akka.Event;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.AspNetCore;

/// <summary>
/// Holds a host's readiness back until its initial rooms can serve, so that a deployment does not stop the replica that has their documents. Those
/// are the rooms that it has until the check passes for the first time. It is thread-safe.
/// </summary>
internal sealed class InitialRooms(IServiceProvider services)
{
    private readonly TimeSpan _timeout = services.GetRequiredService<IOptions<MeshRoomsOptions>>().Value.ReadyTimeout;
    private readonly TimeProvider _time = services.GetService<TimeProvider>() ?? TimeProvider.System;
    private readonly Lock _gate = new();
    private readonly Dictionary<string, (long Since, TimeSpan Warmup)> _aloneAtNewHub = new(StringComparer.Ordinal);
    private long? _waitingSince;
    private bool _hasPassed;

    /// <summary>Whether the room has given up its catch-up, although it may have members. It still catches up when one answers.</summary>
    public static bool HasTimedOut(MeshHandle room) =>
        room.Mesh.Storage.CatchUp == CatchUpState.TimedOut && room.Mesh.GetStatus().Hub.HomeCount is null or > 1;

    /// <summary>Call it only when nothing else fails the check, because the time limit begins at the first call.</summary>
    /// <returns>Why the host is not ready; null from the first time that it is.</returns>
    public string? FindWait(MeshRegistry registry)
    {
        lock (_gate)
        {
            if (_hasPassed)
                return null;
            if (FindBlocker(registry) is { } blocker)
                return blocker;

            string[] pending = FindPending(registry);
            _waitingSince ??= _time.GetTimestamp();
            bool hasTimeLeft = _time.GetElapsedTime(_waitingSince.Value) < _timeout;
            if (pending.Length > 0 && hasTimeLeft)
                return $"waiting for {pending.Length} rooms to open and catch up: {Name(pending)}";

            _hasPassed = true;
            _aloneAtNewHub.Clear();
            ReportLate(pending);
            return null;
        }
    }

    // No time limit applies to these. A deployment with a wrong database address would otherwise replace every working replica.
    private static string? FindBlocker(MeshRegistry registry) => registry.Listed switch
    {
        { HasBeenRead: false } => "the list of rooms has not been read yet",
        { Rooms: [_, ..] listed } when listed.All(room => registry.FindRoom(room.Name) is null) => $"none of the {listed.Count} listed rooms is open",
        _ => null,
    };

    private string[] FindPending(MeshRegistry registry)
    {
        // In the order of a room's life, so that one which moves on meanwhile is still found.
        IEnumerable<string> unopened = (registry.Listed?.Rooms ?? [])
            .Where(room => !room.IsMisconfigured && registry.FindRoom(room.Name) is null)
            .Select(room => room.Name);
        SortedSet<string> pending = new(unopened, StringComparer.Ordinal);
        pending.UnionWith(registry.Opening);
        pending.UnionWith(registry.Rooms.Where(room => IsCatchingUp(room) || AwaitsReturningMembers(room)).Select(room => room.Name));
        return [.. pending];
    }

    // A room that the application has not connected would never catch up.
    private static bool IsCatchingUp(MeshHandle room) =>
        room.Mesh.GetStatus().IsActive && (room.Mesh is PeerPigeonMesh { IsSyncing: true } || HasTimedOut(room));

    // A hub that has just restarted reports every network as empty, also one whose only copies are at a replica that has not reconnected yet.
    private bool AwaitsReturningMembers(MeshHandle room)
    {
        if (room.Mesh is not PeerPigeonMesh { View: { Runtime.Stores: null, Overlay.HubWarmupLeft: > 0 and var left } view })
            return false;
        if (room.Mesh.Storage.CatchUp != CatchUpState.Alone)
            return false;

        _aloneAtNewHub.TryAdd(room.Name, (_time.GetTimestamp(), TimeSpan.FromMilliseconds(left)));
        (long since, TimeSpan warmup) = _aloneAtNewHub[room.Name];
        return _time.GetElapsedTime(since) < warmup || view.Status.Hub.HomeCount > 1;
    }

    private static string Name(string[] rooms) => string.Join(", ", rooms.Take(RoomsHealthCheck.MaxNamed).Select(room => $"'{room}'"));

    private void ReportLate(string[] late)
    {
        if (late.Length == 0 || _timeout == TimeSpan.Zero)
            return;
        ILoggingAdapter log = Logging.GetLogger(HostedRooms.SystemOf(services), typeof(MeshRegistry));
        MeshLog.RoomsNotReady.To(log, late.Length, Name(late));
    }
}
