using System.Diagnostics.CodeAnalysis;
using Akka.Event;
using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.Actors.Internal.Composition.Hosting;

/// <summary>Opens listed rooms with the set-up of their source, a few at a time, because each set-up may need a database connection.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class RoomOpener(IServiceProvider services, Func<IServiceProvider, IRoomSource> resolveSource)
{
    private const int Slots = 8;

    // Tenants whose database does not answer must not hold up the others.
    private static readonly TimeSpan LongestTurn = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _slots = new(Slots);

    public TimeProvider Timers { get; } = services.GetService<TimeProvider>() ?? TimeProvider.System;

    // Resolved on first use, because the actor system starts later than this service is created.
    public ILoggingAdapter Log => field ??= Logging.GetLogger(HostedRooms.SystemOf(services), typeof(MeshRegistry));

    private MeshRegistry Registry => services.GetRequiredService<MeshRegistry>();

    public static InvalidOperationException HostIsStopping() => new("the rooms cannot change, because the host is stopping");

    public async Task<MeshHandle> OpenAsync(string name, MeshOptions options, CancellationToken cancel)
    {
        await _slots.WaitAsync(cancel);
        Task<MeshHandle> opening;
        try
        {
            opening = Registry.OpenAsync(name, options, room => SetUpAsync(room, cancel), cancel);
            await Timers.WaitAtMostAsync(opening, LongestTurn, CancellationToken.None);
        }
        finally
        {
            _slots.Release();
        }

        return await opening;
    }

    private async Task SetUpAsync(MeshHandle room, CancellationToken cancel)
    {
        await using AsyncServiceScope scope = Registry.CreateScope(room);
        await resolveSource(scope.ServiceProvider).SetUpAsync(room, cancel);
    }
}
