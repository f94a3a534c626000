namespace PeerPigeon.Simulation;

/// <summary>Injects faults while members edit documents, and heals all of them at the end.</summary>
internal sealed class DocumentFaults
{
    private readonly ScenarioContext _scenario;
    private readonly SimulatedPeer[] _team;
    private readonly SimulatedPeer[] _shop;
    private readonly (string Name, Action<TimeSpan> Inject)[] _kinds;
    private readonly int[] _totals;
    private readonly List<IDisposable> _cuts = [];

    public DocumentFaults(ScenarioContext scenario, SimulatedPeer[] team, SimulatedPeer[] shop)
    {
        _scenario = scenario;
        _team = team;
        _shop = shop;
        _kinds =
        [
            ("crashes", length => Return(Crash(noticed: true), length)), ("vanished", length => Return(Crash(noticed: false), length)),
            ("leaves", Leave), ("partitions", Partition), ("cutOff", CutOff), ("fullDisks", FillDisk), ("wrongClocks", SetClock), ("losses", Lose),
            ("storageFaults", _ => FailStorage()),
        ];
        _totals = new int[_kinds.Length];
    }

    /// <summary>How often each kind happened.</summary>
    public IEnumerable<(string Name, double Value)> Totals => _kinds.Select((kind, index) => (kind.Name, (double)_totals[index]));

    /// <summary>
    /// Schedules each kind of fault three times. Some peers are also absent for nearly the whole run, either disconnected or crashed.
    /// </summary>
    public void Schedule(DateTimeOffset end)
    {
        double seconds = (end - _scenario.World.Now).TotalSeconds;
        for (var kind = 0; kind < 3 * _kinds.Length; kind++)
        {
            int index = kind % _kinds.Length;
            _scenario.World.Later(_scenario.RandomSeconds(10, seconds - 60), () =>
            {
                _totals[index]++;
                _kinds[index].Inject(_scenario.RandomSeconds(5, 60));
            });
        }

        // The remaining member of the "shop" network falls back to the global network.
        _scenario.World.Later(_scenario.RandomSeconds(20, 40), () =>
        {
            _team[0].Crash();
            _team[1].Leave();
            _shop[0].Crash();
            _shop[1].Leave();
        });
        _scenario.World.Later(TimeSpan.FromSeconds(seconds - 60), () =>
        {
            _shop[0].Join();
            _shop[1].Join();
        });
    }

    /// <summary>Heals all faults and reconnects all peers.</summary>
    public void End()
    {
        _scenario.World.Loss = 0;
        foreach (IDisposable cut in _cuts)
            cut.Dispose();
        _cuts.Clear();
        foreach (SimulatedPeer peer in _scenario.World.Peers)
        {
            peer.Disk.IsFull = false;
            peer.ClockSkew = TimeSpan.Zero;
            peer.Join();
        }
    }

    private SimulatedPeer Crash(bool noticed)
    {
        SimulatedPeer peer = Other();
        peer.Crash(noticed);
        return peer;
    }

    // Its application continues to write.
    private void Leave(TimeSpan length)
    {
        SimulatedPeer peer = Other();
        peer.Leave();
        Return(peer, length);
    }

    private void Return(SimulatedPeer peer, TimeSpan after) => _scenario.World.Later(after, peer.Join);

    private void Partition(TimeSpan length) =>
        Cut(_scenario.World.Partition([.. _scenario.World.Everybody.Where(_ => _scenario.Random.Next(2) == 0)]), length);

    // Partitions the peer from its home network only, so it can still link in the global network.
    private void CutOff(TimeSpan length)
    {
        SimulatedPeer peer = Other();
        Cut(_scenario.World.Partition([peer], [.. _scenario.World.MembersOf(peer.Home).Where(other => other != peer)]), 3 * length);
    }

    private void Cut(IDisposable cut, TimeSpan length)
    {
        _cuts.Add(cut);
        _scenario.World.Later(length, () =>
        {
            if (_cuts.Remove(cut))
                cut.Dispose();
        });
    }

    private void FillDisk(TimeSpan length)
    {
        SimulatedDisk disk = Other().Disk;
        disk.IsFull = true;
        _scenario.World.Later(length, () => disk.IsFull = false);
    }

    private void SetClock(TimeSpan length)
    {
        SimulatedPeer peer = Other();
        peer.ClockSkew = TimeSpan.FromSeconds(_scenario.Random.Next(-240, 241) * (_scenario.Random.Next(2) == 0 ? 1 : 60));
        _scenario.World.Later(length, () => peer.ClockSkew = TimeSpan.Zero);
    }

    private void Lose(TimeSpan length)
    {
        _scenario.World.Loss = 0.1;
        _scenario.World.Later(length, () => _scenario.World.Loss = 0);
    }

    private void FailStorage()
    {
        for (var i = 0; i < 10; i++)
            _scenario.World.Later(_scenario.RandomDelay(TimeSpan.FromSeconds(30)), () => Other().Fail("/storage"));
    }

    // The first two are away.
    private SimulatedPeer Other() => _scenario.Pick(_team[2..]);
}
