using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Runs an <see cref="OutboxSender"/> for each open room, from the host's start to its stop. It is thread-safe.</summary>
internal sealed class RoomOutboxes(MeshRegistry registry, SharedDatabases databases, OutboxEnvironment environment)
{
    private const int MaxNamedRooms = 10;

    // A scope can outlive its room, and still add messages for the room's network.
    private readonly ConditionalWeakTable<IPeerPigeonMesh, OutboxSender> _outboxes = [];
    private readonly Dictionary<OutboxSender, Task> _running = [];

    // Its result is the token of the host's stop. The application may migrate its databases until the start.
    private readonly TaskCompletionSource<CancellationToken> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public OutboxSender Get(MeshHandle room) => _outboxes.GetValue(
        room.Mesh, mesh => new OutboxSender(mesh, (PeerPigeonMesh)mesh, new RoomOwner(room, registry, environment), databases, environment));

    public RoomOwner OwnerOf(MeshHandle room) => (RoomOwner)Get(room).Owner;

    public void Add(MeshHandle room)
    {
        OutboxSender outbox = Get(room);
        outbox.Attach();
        lock (_running)
        {
            // With a state directory, a reopened room has the same peer id, so its predecessor would release its lease.
            Task predecessor = WhenEnded(room.Name);
            _running.Add(outbox, Task.Run(() => RunAsync(outbox, predecessor)));
        }
    }

    public async Task RunAsync(CancellationToken stop)
    {
        _started.SetResult(stop);
        await Task.Delay(Timeout.InfiniteTimeSpan, environment.Time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(Snapshot().Select(running => running.Value));
    }

    public void Wake(string network)
    {
        foreach ((OutboxSender outbox, _) in Snapshot())
        {
            if (outbox.Home.WireName == network)
                outbox.Wake();
        }
    }

    /// <summary>Adds up what the rooms have last found. It asks no database, so one that is down does not delay it.</summary>
    public OutboxReport Report()
    {
        (string Room, OutboxReport Report)[] all = [.. Snapshot().Select(running => (running.Key.Owner.Name!, running.Key.Report()))];
        (string Room, OutboxReport Report)[] troubled =
            [.. all.Where(one => one.Report.Problems.Length > 0).OrderBy(one => one.Room, StringComparer.Ordinal)];
        List<Diagnosis> problems =
            [.. troubled.Take(MaxNamedRooms).SelectMany(one => one.Report.Problems.Select(problem => InRoom(one.Room, problem)))];
        if (troubled.Length > MaxNamedRooms)
            problems.Add(new($"{troubled.Length - MaxNamedRooms} more rooms have problems with their outbox"));
        return all.Aggregate(OutboxReport.Empty, (sum, one) => sum.Plus(one.Report with { Problems = [] })) with { Problems = [.. problems] };
    }

    /// <exception cref="InvalidOperationException">The rows may still exist.</exception>
    [SuppressMessage("Design", "MA0054", Justification = "As an inner exception, a pooler's failed login would be taken for the cause.")]
    public async Task DeleteAsync(string room, IServiceProvider scope, CancellationToken cancel)
    {
        foreach (RoomOwner owner in _outboxes.Select(entry => (RoomOwner)entry.Value.Owner).Where(owner => owner.Name == room))
            owner.OnDeleted();
        await WhenEnded(room).WaitAsync(cancel);
        try
        {
            await new RoomRows(room).DeleteAsync(environment.ContextOf(scope), cancel);
        }
        catch (Exception error) when (SqlErrors.MayBeMissingDatabase(error))
        {
            throw new InvalidOperationException(
                $"the outbox rows of the room '{room}' were not deleted: {error.GetBaseException().Message}; this server or pooler does not say "
                + "whether the database is down or gone. Repeat the call, and delete a room before you drop its database; if you have dropped it, "
                + "create an empty one for this call");
        }
        catch (Exception error) when (!cancel.IsCancellationRequested)
        {
            throw new InvalidOperationException(
                $"the outbox rows of the room '{room}' were not deleted: {error.GetBaseException().Message}; repeat the call when "
                + $"{environment.ContextType.Name} can be created for that name, and can reach its database",
                error);
        }
    }

    private static Diagnosis InRoom(string room, Diagnosis problem) =>
        (problem.Remedy is { } remedy ? problem with { Remedy = RoomAdvice.For(room, remedy) } : problem).WithPrefix($"room '{room}': ");

    private KeyValuePair<OutboxSender, Task>[] Snapshot()
    {
        lock (_running)
            return [.. _running];
    }

    private Task WhenEnded(string room) =>
        Task.WhenAll(Snapshot().Where(running => running.Key.Owner.Name == room).Select(running => running.Value));

    private async Task RunAsync(OutboxSender outbox, Task predecessor)
    {
        CancellationToken closed = outbox.View.Ending.Ended;
        try
        {
            await predecessor;
            CancellationToken hostStopping = await _started.Task.WaitAsync(closed);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(closed, hostStopping);
            await outbox.RunAsync(stop.Token);
        }
        catch (OperationCanceledException) when (closed.IsCancellationRequested)
        {
            // The room has closed before the host's start.
        }
        finally
        {
            lock (_running)
                _running.Remove(outbox);
        }
    }
}
