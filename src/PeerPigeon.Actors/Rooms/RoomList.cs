using System.Runtime.ExceptionServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.Actors.Rooms;

/// <summary>Reads the application's <see cref="IRoomSource"/>, and keeps a <see cref="ListedRoom"/> for each entry.</summary>
/// <remarks>One loop does all reads, so that an older list never replaces a newer one, and concurrent refreshes share a read.</remarks>
internal sealed class RoomList : IHostedLifecycleService, IDisposable
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    private readonly IServiceProvider _services;
    private readonly Func<IServiceProvider, IRoomSource> _resolveSource;
    private readonly TimeSpan _pollInterval;
    private readonly ListedRoomOpener _opener;
    private readonly CancellationTokenSource _stopping = new();
    private readonly WakeSignal _refresh = new();
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, ListedRoom> _rooms = new(StringComparer.Ordinal);
    private TaskCompletionSource<ExceptionDispatchInfo?> _nextRead = NewRead();
    private volatile MeshRegistry.Problem? _failure;
    private volatile bool _hasBeenRead;
    private bool _hasStarted;

    public RoomList(IServiceProvider services, Func<IServiceProvider, IRoomSource> resolveSource)
    {
        _services = services;
        _resolveSource = resolveSource;
        _pollInterval = services.GetRequiredService<IOptions<MeshRoomsOptions>>().Value.PollInterval;
        _opener = new ListedRoomOpener(services, resolveSource);
    }

    /// <summary>Whether the source has answered at least once.</summary>
    public bool HasBeenRead => _hasBeenRead;

    public IReadOnlyList<ListedRoom> Rooms
    {
        get
        {
            lock (_gate)
                return [.. _rooms.Values];
        }
    }

    private TimeProvider Timers => _opener.Timers;

    public ListedRoom? Find(string name)
    {
        lock (_gate)
            return _rooms.GetValueOrDefault(name);
    }

    public IReadOnlyList<MeshRegistry.Problem> GetProblems() =>
        [.. Rooms.Select(room => room.Problem).Prepend(_failure).OfType<MeshRegistry.Problem>()];

    /// <inheritdoc cref="MeshRegistry.RefreshAsync" />
    public async Task RefreshAsync(CancellationToken cancellationToken)
    {
        Task<ExceptionDispatchInfo?> read = RequestRead();
        ExceptionDispatchInfo? error = await read.WaitAsync(cancellationToken);
        error?.Throw();
    }

    // After the other services, which may migrate the database or start the actors that a room needs. A failing source must not stop the host.
    public Task StartedAsync(CancellationToken cancellationToken) =>
        Timers.WaitAtMostAsync(RequestRead(), Timeout.InfiniteTimeSpan, cancellationToken);

    // The rooms stay open, because the host closes all meshes after its services and actors.
    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        Dispose();
        return Task.CompletedTask;
    }

    public void Dispose()
    {
        _stopping.CancelInline();
        lock (_gate)
            _nextRead.TrySetResult(ExceptionDispatchInfo.Capture(ListedRoomOpener.HostIsStopping()));
    }

    Task IHostedLifecycleService.StartingAsync(CancellationToken cancellationToken)
    {
        _services.GetRequiredService<ScopedMesh>().RefuseSingletons();
        return Task.CompletedTask;
    }

    Task IHostedService.StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedService.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private static TaskCompletionSource<ExceptionDispatchInfo?> NewRead() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <returns>The outcome of a read that begins after this call.</returns>
    private Task<ExceptionDispatchInfo?> RequestRead()
    {
        lock (_gate)
        {
            _refresh.Set();
            if (!_hasStarted)
                _ = Detached.Run(RunAsync, TaskScheduler.Default);
            _hasStarted = true;
            return _nextRead.Task;
        }
    }

    private async Task RunAsync()
    {
        RetryDelays retries = new();
        while (BeginRead() is { } read)
        {
            TimeSpan delay = _pollInterval;
            try
            {
                IReadOnlyDictionary<string, PeerOptions> listed = await ReadAsync();
                _ = CompleteAsync(read, Apply(listed));
                retries.Reset();
            }
            catch (Exception error)
            {
                OnFailed(error);
                read.SetResult(ExceptionDispatchInfo.Capture(error));
                delay = retries.Next();
            }

            await Timers.WaitAtMostAsync(_refresh.Signalled, delay, _stopping.Token);
        }
    }

    /// <returns>Null if the host is stopping.</returns>
    private TaskCompletionSource<ExceptionDispatchInfo?>? BeginRead()
    {
        lock (_gate)
        {
            if (_stopping.IsCancellationRequested)
                return null;
            TaskCompletionSource<ExceptionDispatchInfo?> read = _nextRead;
            _nextRead = NewRead();
            _refresh.Reset();
            return read;
        }
    }

    private async Task<IReadOnlyDictionary<string, PeerOptions>> ReadAsync()
    {
        using CancellationTokenSource timeout = new(ReadTimeout, Timers);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _stopping.Token);
        CancellationToken token = limit.Token;
        try
        {
            // Detached, because a source may block, or ignore its token.
            return await Detached.Run(() => ListAsync(token), TaskScheduler.Default).WaitAsync(token);
        }
        catch (OperationCanceledException) when (token.IsCancellationRequested)
        {
            throw _stopping.IsCancellationRequested
                ? ListedRoomOpener.HostIsStopping()
                : new TimeoutException($"ListAsync has not returned within {ReadTimeout.TotalSeconds} s");
        }
    }

    private async Task<IReadOnlyDictionary<string, PeerOptions>> ListAsync(CancellationToken token)
    {
        await using AsyncServiceScope scope = _services.CreateAsyncScope();
        IReadOnlyDictionary<string, MeshOptions> listed = await _resolveSource(scope.ServiceProvider).ListAsync(token)
            ?? throw new InvalidOperationException("ListAsync returned null; return an empty dictionary if there are no rooms");

        // Copied, because the application may change its instances before the next read compares with them.
        return listed.ToDictionary(room => room.Key, room => room.Value?.Freeze() ?? throw WithoutOptions(room.Key), StringComparer.Ordinal);

        static InvalidOperationException WithoutOptions(string room) => new($"ListAsync returned null as the options of '{room}'");
    }

    /// <returns>The openings that this list has caused.</returns>
    private List<Task> Apply(IReadOnlyDictionary<string, PeerOptions> listed)
    {
        List<Task> openings = [];
        ListedRoom[] removed;
        lock (_gate)
        {
            removed = [.. _rooms.Values.Where(room => !listed.ContainsKey(room.Name))];
            foreach (ListedRoom room in removed)
                _rooms.Remove(room.Name);
            foreach ((string name, PeerOptions options) in listed)
            {
                if (!_rooms.ContainsKey(name))
                    _rooms[name] = ListedRoom.Start(name, options, _opener, _stopping.Token);
                openings.Add(_rooms[name].Follow(options));
            }
        }

        // Outside the lock, because a cancellation runs the application's callbacks.
        foreach (ListedRoom room in removed)
            room.Remove();
        if (_failure is not null)
            MeshLog.RoomSourceRecovered.To(_opener.Log);
        _failure = null;
        _hasBeenRead = true;
        return openings;
    }

    private async Task CompleteAsync(TaskCompletionSource<ExceptionDispatchInfo?> read, List<Task> openings)
    {
        await Timers.WaitAtMostAsync(Task.WhenAll(openings), ListedRoom.SlowOpening, _stopping.Token);
        read.SetResult(null);
    }

    private void OnFailed(Exception error)
    {
        if (_stopping.IsCancellationRequested)
            return;
        MeshRegistry.Problem problem = new(
            Room: null, MeshRegistry.Problem.SourceFailed, $"the list of rooms cannot be read: {error.Message}",
            "repair the source, which is read again by itself; no room closes meanwhile");
        if (problem != _failure)
            MeshLog.RoomSourceFailed.To(_opener.Log, error, error.Message);
        _failure = problem;
    }
}
