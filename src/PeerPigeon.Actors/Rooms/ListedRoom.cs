using System.ComponentModel.DataAnnotations;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.ExceptionServices;
using Akka.Event;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;

namespace PeerPigeon.Actors.Rooms;

/// <summary>Keeps one room of the application's list open, and in its network, until it is removed from the list or the host stops.</summary>
/// <remarks>
/// <code>
/// opening ──► open ──closed by somebody else──► waiting ──back-off, or a refresh──► opening
///    │          └──ReopenAsync──► opening
///    └──failed──► waiting
/// </code>
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The cancellation source has no timer.")]
internal sealed class ListedRoom
{
    /// <summary>The time after which an opening counts as a problem, and a refresh no longer waits for it.</summary>
    public static readonly TimeSpan SlowOpening = TimeSpan.FromSeconds(30);

    private const string RetryRemedy = "remove the cause; the room is then opened by itself";

    private readonly ListedRoomOpener _opener;
    private readonly CancellationTokenSource _ended = new();
    private readonly WakeSignal _wake = new();
    private readonly Lock _gate = new();
    private PeerOptions _listed;
    private PeerOptions? _accepted;      // the latest listed options of the network in which the room has been open
    private MeshHandle? _handle;
    private long? _openingSince;
    private TaskCompletionSource _attempted = NewSignal();      // by an attempt that has used the listed network and key
    private TaskCompletionSource<Exception?>? _reopening;
    private Task _succession = Task.CompletedTask;
    private MeshRegistry.Problem? _failure;
    private MeshRegistry.Problem? _conflict;
    private bool _isRemoved;

    private ListedRoom(string name, PeerOptions listed, ListedRoomOpener opener)
    {
        Name = name;
        _listed = listed;
        _opener = opener;
    }

    public string Name { get; }

    /// <summary>Whether the last attempt has failed because of the name or the options, so that only a change of the list can help.</summary>
    public bool IsMisconfigured { get; private set; }

    public MeshRegistry.Problem? Problem
    {
        get
        {
            lock (_gate)
            {
                bool isSlow = _openingSince is { } since && Timers.GetElapsedTime(since) >= SlowOpening;
                return _failure ?? (isSlow ? StillOpening() : _conflict);
            }
        }
    }

    private TimeProvider Timers => _opener.Timers;

    // An invalid name may have line breaks.
    private ILoggingAdapter Log => RoomLog.Wrap(_opener.Log, Name.Any(char.IsControl) ? Uri.EscapeDataString(Name) : Name);

    public static ListedRoom Start(string name, PeerOptions listed, ListedRoomOpener opener, CancellationToken hostStopping)
    {
        ListedRoom room = new(name, listed, opener);
        _ = Detached.Run(() => room.RunAsync(hostStopping), TaskScheduler.Default);
        return room;
    }

    /// <summary>Takes the options from a new read of the list.</summary>
    /// <returns>A task that completes when the room is open, or has failed to open with this network and key.</returns>
    public Task Follow(PeerOptions listed)
    {
        lock (_gate)
        {
            bool hasChanged = !ListedNetwork.IsUnchanged(_listed, listed);
            bool wasAttempted = _attempted.Task.IsCompleted;
            _listed = listed;
            Review();
            if (_handle is { } open)
                return _conflict?.Code == MeshRegistry.Problem.OtherNetwork ? FindSuccessor(open) : Task.CompletedTask;

            if (hasChanged && wasAttempted)
                _attempted = NewSignal();
            if (hasChanged || wasAttempted)
                _wake.Set();
            return _attempted.Task;
        }
    }

    /// <inheritdoc cref="MeshRegistry.ReopenAsync" path="/summary" />
    public async Task ReopenAsync()
    {
        Task<Exception?> reopened;
        lock (_gate)
        {
            if (_ended.IsCancellationRequested)
                throw HasEnded();
            if (ListedNetwork.FindInvalidKey(Name, _listed) is { } invalid)
                throw new ValidationException($"the room '{Name}' was not reopened, because {invalid}");
            _reopening ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            reopened = _reopening.Task;
            _wake.Set();
        }

        if (await reopened is { } error)
            ExceptionDispatchInfo.Throw(error);
    }

    /// <summary>Begins to close the room, which keeps its state.</summary>
    public void Remove()
    {
        MeshHandle? open;
        lock (_gate)
        {
            _isRemoved = true;
            open = _handle;
        }

        _ = open?.DisposeAsync().AsTask();
        _ended.CancelInline();
    }

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task RunAsync(CancellationToken hostStopping)
    {
        await using CancellationTokenRegistration stopping = hostStopping.UnsafeRegister(_ => _ended.CancelInline(), null);
        RetryDelays retries = new();
        while (!_ended.IsCancellationRequested)
        {
            if (await TryOpenAsync() is { } room)
            {
                long openedAt = Timers.GetTimestamp();
                await KeepOpenAsync(room);
                if (Timers.GetElapsedTime(openedAt) > RetryDelays.Longest)
                    retries.Reset();
            }

            await Timers.WaitAtMostAsync(_wake.Signalled, retries.Next(), _ended.Token);
        }

        lock (_gate)
        {
            _attempted.TrySetResult();
            _reopening?.SetResult(HasEnded());
        }
    }

    private async Task<MeshHandle?> TryOpenAsync()
    {
        Attempt attempt = BeginAttempt();
        try
        {
            MeshHandle room = await _opener.OpenAsync(Name, attempt.Options, OnTurn, _ended.Token);
            OnOpened(attempt, room);
            return room;
        }
        catch (Exception error)
        {
            OnFailed(attempt, error);
            return null;
        }
    }

    private Attempt BeginAttempt()
    {
        lock (_gate)
        {
            _wake.Reset();
            TaskCompletionSource<Exception?>? reopening = _reopening;
            _reopening = null;

            PeerOptions options = reopening is null ? _accepted ?? _listed : _listed;
            bool isNetworkChosen = reopening is not null || _accepted is not null;
            return new Attempt(options with { NetworkPin = isNetworkChosen ? NetworkPin.Replace : NetworkPin.Keep }, _listed, reopening);
        }
    }

    private void OnTurn()
    {
        lock (_gate)
            _openingSince = Timers.GetTimestamp();
    }

    private void OnOpened(Attempt attempt, MeshHandle room)
    {
        lock (_gate)
        {
            if (_failure is not null)
                MeshLog.RoomRecovered.To(Log);
            _handle = room;
            _accepted = attempt.Options;
            _openingSince = null;
            _failure = null;
            IsMisconfigured = false;
            Review();
            _attempted.TrySetResult();
            attempt.Reopening?.SetResult(null);
        }
    }

    private void OnFailed(Attempt attempt, Exception error)
    {
        lock (_gate)
        {
            _openingSince = null;
            IsMisconfigured = error is ValidationException or ArgumentException;
            MeshRegistry.Problem problem = error is OtherNetworkException
                ? ListedNetwork.OtherNetwork(Name)
                : new MeshRegistry.Problem(Name, MeshRegistry.Problem.NotOpen, $"it cannot open: {error.Message}", RetryRemedy);
            if (problem != _failure && !_ended.IsCancellationRequested)
                MeshLog.RoomNotOpened.To(Log, IsMisconfigured ? null : error, problem.ToString());
            _failure = problem;
            if (ListedNetwork.IsUnchanged(attempt.Listed, _listed))
                _attempted.TrySetResult();
            attempt.Reopening?.SetResult(error);
        }
    }

    /// <summary>Completes when the room has closed, or when the host stops, which closes it later.</summary>
    private async Task KeepOpenAsync(MeshHandle room)
    {
        while (!room.Closed.IsCompleted && !IsToClose() && !_ended.IsCancellationRequested)
            await Timers.WaitAtMostAsync(Task.WhenAny(room.Closed, _wake.Signalled), Timeout.InfiniteTimeSpan, _ended.Token);

        if (IsToClose())
            await Task.WhenAny(room.DisposeAsync().AsTask());      // the room has released its name even if a step has failed
        lock (_gate)
            _handle = null;
    }

    // Resets the signal unless the room is to close, so that a reopening also skips the back-off.
    private bool IsToClose()
    {
        lock (_gate)
        {
            bool isToClose = _isRemoved || _reopening is not null;
            if (!isToClose)
                _wake.Reset();
            return isToClose;
        }
    }

    // Accepts the listed options if they select the room's network, and passes their key to the open room. A managed network has its own keys.
    private void Review()
    {
        MeshView? view = (_handle?.Mesh as PeerPigeonMesh)?.View;
        if (_accepted is null || view?.Managed is not null)
            return;

        MeshRegistry.Problem? conflict = ListedNetwork.FindProblem(Name, _accepted, _listed);
        if (conflict is not null && conflict != _conflict)
            MeshLog.RoomOptionsRefused.To(Log, conflict.ToString());
        _conflict = conflict;
        MeshStatus.Problem? own = conflict is null ? null : new(conflict.Code, conflict.Detail, conflict.Remedy);
        view?.ChangeRuntime(runtime => runtime with { ListingProblem = own });
        if (conflict is not null)
            return;

        bool isRotated = _accepted.NetworkKey != _listed.NetworkKey && view?.Networks?.Rekey(ListedNetwork.KeyOf(_listed)!) == true;
        if (isRotated)
            MeshLog.RoomKeyRotated.To(Log);
        _accepted = _listed;
    }

    private Task FindSuccessor(MeshHandle open)
    {
        if (_succession.IsCompleted)
            _succession = Detached.Run(() => ReopenIfDeletedAsync(open), TaskScheduler.Default);
        return _succession;
    }

    // A name that is deleted and listed again between two reads looks like a change of its key, but the former tenant must lose its access.
    private async Task ReopenIfDeletedAsync(MeshHandle open)
    {
        try
        {
            if (await _opener.WasDeletedAsync(open, _ended.Token) && !open.Closed.IsCompleted)
                await ReopenAsync();
        }
        catch (Exception)
        {
            // The room's problem stays reported, and the next read of the list tries again.
        }
    }

    private MeshRegistry.Problem StillOpening() => new(
        Name, MeshRegistry.Problem.NotOpen, $"it has been opening for more than {SlowOpening.TotalSeconds} s",
        "check what SetUpAsync is waiting for");

    private InvalidOperationException HasEnded() =>
        _isRemoved ? new InvalidOperationException($"the source no longer lists the room '{Name}'") : ListedRoomOpener.HostIsStopping();

    /// <param name="Options">What the room is opened with.</param>
    /// <param name="Listed">What the list had when the attempt began.</param>
    /// <param name="Reopening">The callers of <see cref="ReopenAsync"/> that wait for it, if any.</param>
    private sealed record Attempt(PeerOptions Options, PeerOptions Listed, TaskCompletionSource<Exception?>? Reopening);
}
