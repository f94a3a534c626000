using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>The members of the durable scenario, and the faults that strike them.</summary>
internal sealed class QueueFleet : WorldObserver
{
    public static readonly TimeSpan MaxSkew = TimeSpan.FromHours(5);

    private readonly SimulatedWorld _world;
    private readonly QueueOracle _oracle;
    private readonly Dictionary<QueueMember, (Action Restore, int Time)> _backups = [];
    private readonly Dictionary<Participant, int> _frames = [];
    private IDisposable? _partition;

    public QueueFleet(SimulatedWorld world, QueueOracle oracle, int size)
    {
        _world = world;
        _oracle = oracle;
        world.Observers.Add(this);
        bool hasServers = Random.Next(3) > 0;
        All = [.. Enumerable.Range(0, size).Select(index => new QueueMember(world, oracle, $"m{index}", TypeOf(index), receives: index is 1 or 2))];

        NodeType TypeOf(int index) => !hasServers ? NodeType.Member
            : index is 3 or 4 ? NodeType.Server
            : index < 3 && Random.Next(3) == 0 ? NodeType.Leaf : NodeType.Member;
    }

    /// <summary>The first two send, and the second and third receive. The others can only be custodians.</summary>
    public QueueMember[] All { get; }

    public QueueMember[] Running => [.. All.Where(member => member.Peer.IsRunning)];

    private Random Random => _world.Random;

    public T Pick<T>(IReadOnlyList<T> among) => among[Random.Next(among.Count)];

    public override void LinkSent(in ObservedFrame observed) => _frames[observed.Sender] = _frames.GetValueOrDefault(observed.Sender) + 1;

    public void Crash(QueueMember member)
    {
        if (!member.Peer.IsRunning)
            return;
        member.Log("crashes");
        _oracle.Crashed(member, _world.Now);
        member.Peer.Crash(noticed: Random.Next(8) > 0);
    }

    /// <summary>Crashes a member just before or after one of its next writes, after one of its next frames, or in its next handler.</summary>
    public void CrashAtStep(QueueMember member)
    {
        (Func<int> steps, int most) = Random.Next(5) switch
        {
            0 => (() => member.Deliveries, 1),
            1 => (() => _frames.GetValueOrDefault(member.Peer), 12),
            _ => ((Func<int>)(() => member.Peer.Disk.Steps), 8),
        };
        int last = steps() + Random.Next(most + 1);
        _world.Runtime.RunUntil(() => steps() >= last, TimeSpan.FromSeconds(4));
        Crash(member);
    }

    public static void Start(QueueMember member)
    {
        if (member.Peer.IsUp)
            return;
        member.Log("starts");
        member.Peer.Join();
    }

    public void BackUp(QueueMember member)
    {
        member.Log("is backed up");
        _backups[member] = (member.Peer.Disk.BackUp(), _oracle.Tick());
    }

    /// <summary>Crashes a member, and erases its disk or restores its last backup. It keeps its identity.</summary>
    public void LoseDisk(QueueMember member, bool restore)
    {
        Crash(member);
        (Action apply, int time) = restore && _backups.TryGetValue(member, out (Action, int) backup) ? backup : (member.Peer.Disk.Clear, 0);
        member.Log(time > 0 ? "is restored" : "is wiped");
        apply();
        _oracle.DiskLost(member, time);
    }

    public static void ToggleFullDisk(QueueMember member)
    {
        member.WasFull |= member.Peer.Disk.IsFull ^= true;
        member.Log(member.Peer.Disk.IsFull ? "has a full disk" : "has room");
    }

    public void TogglePartition()
    {
        QueueMember[] side = _partition is null ? [.. All.Where(_ => Random.Next(3) == 0)] : [];
        _partition?.Dispose();
        _partition = side.Length == 0 ? null : _world.Partition([.. side.Select(member => member.Peer)], oneWay: Random.Next(4) == 0);
        All[0].Log($"partition: {string.Join<QueueMember>(' ', side)}");
    }

    public void ShiftClock(QueueMember member)
    {
        member.Peer.ClockSkew = MaxSkew * Random.Next(-300, 301) / 300;
        member.HasSetClock = true;
        member.Log($"has a clock error of {member.Peer.ClockSkew}");
    }

    public void Heal()
    {
        if (_partition is not null)
            TogglePartition();
        foreach (QueueMember member in All)
        {
            if (member.Peer.Disk.IsFull)
                ToggleFullDisk(member);
            Start(member);
        }
    }
}
