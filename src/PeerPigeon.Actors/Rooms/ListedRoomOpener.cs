using System.Diagnostics.CodeAnalysis;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.Actors.Rooms;

/// <summary>Opens listed rooms with the set-up of their source, a few at a time.</summary>
/// <remarks>
/// Each set-up may need a database connection. A room also keeps its slot until its first link: hundreds of handshakes at once would time out,
/// and would delay the requests of the rooms that already serve.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class ListedRoomOpener(IServiceProvider services, Func<IServiceProvider, IRoomSource> resolveSource)
{
    private const int Slots = 8;

    // Tenants whose database, hub or members do not answer must not hold up the others.
    private static readonly TimeSpan LongestOpening = TimeSpan.FromSeconds(1), LongestJoin = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan JoinPoll = TimeSpan.FromMilliseconds(10);

    private readonly SemaphoreSlim _slots = new(Slots);

    public TimeProvider Timers { get; } = services.GetService<TimeProvider>() ?? TimeProvider.System;

    // Resolved on first use, because the actor system starts later than this service is created.
    public ILoggingAdapter Log => field ??= Logging.GetLogger(HostedRooms.SystemOf(services), typeof(MeshRegistry));

    private MeshRegistry Registry => services.GetRequiredService<MeshRegistry>();

    public static InvalidOperationException HostIsStopping() => new("the rooms cannot change, because the host is stopping");

    /// <param name="onTurn">Called when the room no longer waits for others.</param>
    public async Task<MeshHandle> OpenAsync(string name, PeerOptions options, Action onTurn, CancellationToken cancel)
    {
        await _slots.WaitAsync(cancel);
        Task<MeshHandle> opening = BeginAsync();
        _ = HoldSlotAsync(opening, cancel);
        return await opening;

        async Task<MeshHandle> BeginAsync()
        {
            onTurn();
            return await Registry.OpenRoomAsync(name, options, room => SetUpAsync(room, cancel), cancel);
        }
    }

    /// <inheritdoc cref="IRoomParticipant.WasDeletedAsync" />
    public async Task<bool> WasDeletedAsync(MeshHandle room, CancellationToken cancel)
    {
        foreach (IRoomParticipant participant in services.GetServices<IRoomParticipant>())
        {
            if (await participant.WasDeletedAsync(room, cancel))
                return true;
        }

        return false;
    }

    // The time for which a room in this state may keep its slot.
    private static TimeSpan TurnOf(MeshHandle room)
    {
        MeshView view = ((PeerPigeonMesh)room.Mesh).View;
        return view.Status switch
        {
            { IsActive: false } or { ConnectedCount: > 0 } or { Hub.HomeCount: <= 1 } => TimeSpan.Zero,
            { Hub.HomeCount: > 1 } => LongestJoin,
            _ => view.Overlay.IsHubLost ? TimeSpan.Zero : LongestOpening,
        };
    }

    private async Task HoldSlotAsync(Task<MeshHandle> opening, CancellationToken cancel)
    {
        // Not the application's clock, because this paces the use of real processors.
        TimeProvider time = services.GetService<ISimulatedMachine>()?.Timers ?? TimeProvider.System;
        long began = time.GetTimestamp();
        try
        {
            await time.WaitAtMostAsync(opening, LongestOpening, CancellationToken.None);
            if (!opening.IsCompletedSuccessfully)
                return;
            MeshHandle room = await opening;
            while (!cancel.IsCancellationRequested && time.GetElapsedTime(began) < TurnOf(room))
                await Task.Delay(JoinPoll, time, CancellationToken.None);
        }
        finally
        {
            _slots.Release();
        }
    }

    private async Task SetUpAsync(MeshHandle room, CancellationToken cancel)
    {
        foreach (IRoomParticipant participant in services.GetServices<IRoomParticipant>())
            await participant.CheckListedAsync(room, cancel);
        await using AsyncServiceScope scope = Registry.CreateScope(room);
        await resolveSource(scope.ServiceProvider).SetUpAsync(room, cancel);
    }
}
