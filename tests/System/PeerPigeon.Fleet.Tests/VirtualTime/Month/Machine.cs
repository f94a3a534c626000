using PeerPigeon.Actors;
using PeerPigeon.TestKit;

namespace Fleet.VirtualTime.Month;

/// <summary>A computer that runs the application. It knows since when nothing has been wrong with it, which the checks need.</summary>
internal abstract class Machine(string name, TestPeer peer, TestWorld world, Agenda agenda) : IDisposable
{
    /// <summary>The time to recovery that docs/operate/fleets.md promises.</summary>
    public static readonly TimeSpan RecoveryTime = TimeSpan.FromSeconds(30);

    private CancellationTokenSource? _process;
    private Task _application = Task.CompletedTask;
    private int _powerCuts, _outages, _fullDisks;

    /// <summary>Raised when it loses or regains its power, its line or its disk space.</summary>
    public event EventHandler? Changed;

    public string Name => name;

    public TestPeer Peer => peer;

    public IPeerPigeonMesh Mesh => peer.Mesh;

    /// <summary>Whether it has been replaced or stolen.</summary>
    public bool IsRetired { get; set; }

    /// <summary>Whether it has had power, a line and disk space for the recovery time. A wrong clock is no excuse.</summary>
    public bool IsSteady => !IsRetired && _process is not null && _outages + _fullDisks == 0 && agenda.Now - ChangedAt >= RecoveryTime;

    /// <summary>When <see cref="Changed"/> was last raised.</summary>
    public TimeSpan ChangedAt { get; private set; }

    /// <summary>When its full disk was last freed.</summary>
    public TimeSpan? DiskFreedAt { get; private set; }

    /// <summary>How often its process has ended or its disk was full. Each time may repeat a message.</summary>
    public int Interruptions { get; private set; }

    /// <summary>How often its disk was replaced by a backup.</summary>
    public int Restores { get; private set; }

    protected TestWorld World => world;

    public void Boot()
    {
        if (_powerCuts > 0 || _process is not null)
            return;
        OnChanged("starts");
        peer.Start();
        _process = new();
        _application = world.Begin(() => ExpectRefusalIfRetiredAsync(() => RunAsync(_process.Token)));
    }

    /// <summary>Stops the process, and starts it again after a while, unless another power cut lasts longer.</summary>
    public void StopFor(TimeSpan duration, bool isClean)
    {
        Stop(isClean);
        _powerCuts++;
        agenda.After(duration, () =>
        {
            _powerCuts--;
            Boot();
        });
    }

    public void Scrap()
    {
        Stop(isClean: false);
        (_powerCuts, IsRetired) = (_powerCuts + 1, true);
    }

    public void DisconnectFor(TimeSpan duration)
    {
        IDisposable outage = world.Disconnect(peer);
        _outages++;
        OnChanged("loses its line");
        agenda.After(duration, () =>
        {
            outage.Dispose();
            _outages--;
            OnChanged("has its line again");
        });
    }

    public void FillDiskFor(TimeSpan duration)
    {
        (peer.IsDiskFull, _fullDisks, Interruptions) = (true, _fullDisks + 1, Interruptions + 1);
        OnChanged("has a full disk");
        agenda.After(duration, () =>
        {
            (peer.IsDiskFull, DiskFreedAt) = (--_fullDisks > 0, agenda.Now);
            OnChanged("has disk space again");
        });
    }

    public void SetClock(TimeSpan offset)
    {
        peer.ClockOffset = offset;
        agenda.Log($"{this} has a clock that is off by {offset}");
    }

    /// <returns>An action that restores the backup, and restarts the machine an hour later.</returns>
    public Action BackUp()
    {
        Action restore = peer.BackUp();
        TimeSpan takenAt = agenda.Now;
        return () =>
        {
            StopFor(TimeSpan.FromHours(1), isClean: false);
            restore();
            Restores++;
            OnChanged($"is restored from its backup of {takenAt}");
        };
    }

    /// <summary>A retired machine has been removed from the network, so its mesh refuses calls.</summary>
    public async Task ExpectRefusalIfRetiredAsync(Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (MeshException error) when (IsRetired)
        {
            agenda.Log($"{this} is refused: {error.Message}");
        }
    }

    public void CheckApplication() => agenda.Check(
        _process is null || IsRetired || !_application.IsCompleted, () => $"the application of {this} has ended: {_application.Exception}");

    public void Dispose() => _process?.Dispose();

    public override string ToString() => $"{name} ({peer.Id.ToString()[..8]})";

    protected abstract Task RunAsync(CancellationToken stop);

    private void Stop(bool isClean)
    {
        if (_process is not { } process)
            return;
        CheckApplication();
        OnChanged(isClean ? "shuts down" : "loses power");
        if (!isClean)
            peer.Crash(isNoticed: false);
        world.Run(() =>
        {
            process.Cancel();
            return Task.CompletedTask;
        });
        peer.Leave();
        process.Dispose();
        (_process, Interruptions) = (null, Interruptions + 1);
    }

    private void OnChanged(string change)
    {
        ChangedAt = agenda.Now;
        agenda.Log($"{this} {change}");
        Changed?.Invoke(this, EventArgs.Empty);
    }
}

internal sealed class OfficeMachine(string name, TestPeer peer, TestWorld world, Agenda agenda, Ledger ledger) : Machine(name, peer, world, agenda)
{
    public Office Office { get; private set; } = null!;

    protected override Task RunAsync(CancellationToken stop) => (Office = new(Mesh, ledger)).RunAsync(stop);
}

internal sealed class ShopMachine(string name, TestPeer peer, TestWorld world, Agenda agenda) : Machine(name, peer, world, agenda)
{
    public Edge Edge { get; private set; } = null!;

    /// <summary>The text of every command that this machine has run, with repetitions.</summary>
    public List<string> Shown { get; } = [];

    protected override Task RunAsync(CancellationToken stop)
    {
        Edge = new(Mesh, World.Time);
        Edge.Shown += (_, command) => Shown.Add(command.Text);
        return Edge.RunAsync(stop);
    }
}
