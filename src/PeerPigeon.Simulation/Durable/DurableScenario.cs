using System.Collections.Immutable;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;

namespace PeerPigeon.Simulation;

/// <summary>
/// Durable messages and work queues under random faults, checked by <see cref="QueueOracle"/>. Like <see cref="LifetimeScenario"/>, each seed enables
/// a few kinds of fault.
/// </summary>
internal sealed class DurableScenario
{
    public static readonly TimeSpan LongLifetime = TimeSpan.FromDays(1);

    private const int Steps = 45, QueueBytes = 256 * 1024, IdleBytesPerMember = 40_000, BytesPerFinishedMessage = 400;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1);

    private readonly SimulatedWorld _world;
    private readonly QueueOracle _oracle;
    private readonly QueueFleet _fleet;
    private readonly QueueWorkload _workload;
    private readonly string[] _features;

    private DurableScenario(SimulatedWorld world, Findings findings, ScenarioArguments arguments)
    {
        _world = world;
        _oracle = new(findings);
        _fleet = new(world, _oracle, Math.Clamp(arguments.Nodes, 6, 32));
        _workload = new(_fleet, _oracle, world.Random);
        string first = arguments.Plan ?? _fleet.Pick(Plans);
        _features = [first, .. Plans.Where(plan => plan != first && world.Random.Next(plan == "kills" ? 2 : 4) == 0)];
        Sender.Log($"features: {string.Join(' ', _features)}");
    }

    /// <summary>The kinds of fault. A plan enables one of them for every seed.</summary>
    public static ImmutableArray<string> Plans { get; } = ["kills", "restores", "full", "partitions", "clocks", "custodians"];

    private QueueMember Sender => _fleet.All[0];

    private QueueMember Addressee => _fleet.All[2];

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        // The smallest window makes the short queues of a run behave like backlogs.
        string window = arguments.Seed % 4 == 1 ? ", queue-window = 2" : "";
        string settings = $"peerpigeon.storage {{ queue-bytes = {QueueBytes}{window} }}";
        using SimulatedWorld world = new(arguments.Seed, trace, config: HoconConfig.Parse(settings));
        Findings findings = new(world);
        DateTimeOffset start = world.Now;
        DurableScenario scenario = new(world, findings, arguments);
        try
        {
            scenario.Play(() => findings.All.Count == 0);
        }
        catch (Exception error) when (error is TimeoutException or MeshException)
        {
            findings.Add(nameof(CallsAnswered), "", $"a valid call failed: {error.Message}");
        }
        new NoFaults(world, findings).Sample(world.Now);
        List<TrackedMessage> messages = scenario._oracle.Messages;
        return new(
            findings.All.DrainToImmutable(), messages.Sum(message => message.Runs.Count), (world.Now - start).TotalSeconds, world.Steps, trace.Digest,
            [
                .. Enum.GetValues<QueueState>()[1..].Select(state => ($"{state}".ToLowerInvariant(), messages.Count(one => one.Outcome == state))),
                ("refused", messages.Count(message => message.IsRefused)), ("retried", messages.Count(message => message.IsRetried)),
                ("onlyInCustody", messages.Count(message => message is { HasCopy: true, IsAtSender: false })),
            ],
            Fallbacks: 0, Returns: 0, findings.Before);
    }

    private bool Has(string feature) => _features.Contains(feature, StringComparer.Ordinal);

    // A run ends with the phase in which it found a violation, because the later ones would only repeat it.
    private void Play(Func<bool> isSound)
    {
        _world.Advance(20 * Second);
        List<Action> phases = [PlaySteps];
        if (Has("kills"))
            phases.Add(LoseWorker);
        if (Has("full"))
            phases.Add(FillQuota);
        if (Has("custodians"))
            phases.Add(LoseCustodians);
        foreach (Action phase in phases.TakeWhile(_ => isSound()))
        {
            phase();
            Drain();
        }
        if (isSound())
            CheckBaseline();
    }

    private void PlaySteps()
    {
        for (var i = 0; i < Steps; i++)
        {
            Step();
            _world.Advance(_fleet.Pick([0, 0.02, 0.2, 0.2, 1, 3, 10]) * _world.Random.NextDouble() * 2 * Second);
            foreach (QueueMember sender in _fleet.All[..2].Where(sender => sender.Peer.IsRunning))
                _workload.List(sender);
        }
    }

    private void Step()
    {
        QueueMember sender = _fleet.Pick(_fleet.All[..2]), member = _fleet.Pick([.. _fleet.All, .. _fleet.All[..3]]);
        foreach (QueueMember stopped in _fleet.All.Where(_ => _world.Random.Next(5) == 0))
            QueueFleet.Start(stopped);
        switch (_world.Random.Next(40))
        {
            case < 2: member.Log("leaves"); member.Peer.Leave(); break;
            case >= 2 and < 5 when Has("restores"): _fleet.BackUp(member); break;
            case >= 5 and < 9 when Has("restores"): _fleet.LoseDisk(member, restore: _world.Random.Next(4) > 0); break;
            case >= 9 and < 13 when Has("full"): QueueFleet.ToggleFullDisk(member); break;
            case >= 13 and < 16 when Has("partitions"): _fleet.TogglePartition(); break;
            case >= 16 and < 19 when Has("clocks"): _fleet.ShiftClock(member); break;
            case 19: _world.Advance(90 * Second); break;
            default: Act(sender); break;
        }
        if (Has("kills") && _world.Random.Next(3) == 0)
            _fleet.CrashAtStep(member);
    }

    private void Act(QueueMember sender)
    {
        if (!sender.Peer.IsRunning)
        {
            QueueFleet.Start(sender);
            _workload.Repeat(sender);
        }
        switch (_world.Random.Next(12))
        {
            case 0: _workload.Cancel(sender); break;
            case 1: _workload.Repeat(sender); break;
            case 2: _workload.RetryDeadLetter(sender); break;
            case 3 or 4: _workload.WaitForCopies(sender, _world.Random.Next(1, 4)); break;
            default: _workload.EnqueueRandom(sender); _workload.EnqueueRandom(sender); break;
        }
    }

    // A worker dies in its handler and stays away.
    private void LoseWorker()
    {
        TrackedMessage work = _workload.Enqueue(Sender, addressee: null);
        if (_world.Runtime.RunUntil(() => work.Runs.Count > 0, 2 * Minute))
            _fleet.Crash(_fleet.All[work.Runs[0].Process.Peer.Index]);
        ExpectHandled("although another worker is present", work);
    }

    // One absent addressee uses up its quota, which must not block another.
    private void FillQuota()
    {
        RemoveAddressee();
        for (var bytes = 0; bytes <= QueueBytes; bytes += QueueWorkload.LargePadding)
            _workload.Enqueue(Sender, Addressee, QueueWorkload.LargePadding);
        _world.Advance(10 * Second);
        _oracle.Expect(QueueOracle.QueueFreed, _oracle.Messages[^1].IsRefused, "a queue exceeds its quota");
        ExpectHandled("while another addressee is absent", _workload.Enqueue(Sender, _fleet.All[1], QueueWorkload.LargePadding));
    }

    // The sender is gone, and so is every custodian in turn. A cancelled message must not survive in custody.
    private void LoseCustodians()
    {
        RemoveAddressee();
        _world.Advance(Minute);
        TrackedMessage[] messages = [.. Enumerable.Range(0, 4).Select(_ => _workload.Enqueue(Sender, Addressee))];
        _world.Advance(10 * Second);
        _workload.Cancel(Sender);
        _workload.WaitForCopies(Sender, copies: 2);
        _world.Advance(30 * Second);
        _oracle.Expect(QueueOracle.NothingLost, messages[0].Copies == 2, "no two custodians took the messages");
        _fleet.Crash(Sender);
        foreach (QueueMember custodian in _fleet.Running)
        {
            _fleet.LoseDisk(custodian, restore: false);
            _world.Advance(_fleet.Pick([Second, 3 * Minute]));
            QueueFleet.Start(custodian);
            _world.Advance(3 * Minute);
        }
        CheckTraffic();
        QueueFleet.Start(Addressee);
        ExpectHandled("after its custodians were lost one by one", messages[..^1]);
        _world.Advance(Minute);
        _oracle.Expect(QueueOracle.StateTruthful, messages[^1].Runs.Count == 0, $"{messages[^1]} was delivered long after it was cancelled");
    }

    // A leaf knows only the members that it has addressed.
    private void RemoveAddressee()
    {
        ExpectHandled("without any fault", _workload.Enqueue(Sender, Addressee));
        _fleet.Crash(Addressee);
    }

    private void ExpectHandled(string circumstance, params TrackedMessage[] messages) => _oracle.Expect(
        QueueOracle.NothingLost,
        WaitUntil(() => messages.All(message => message.Runs.Exists(run => run.Outcome == QueueState.Handled)), 4 * Minute),
        $"{messages[0]} or a successor is not handled {circumstance}");

    private void Drain()
    {
        _fleet.Heal();
        _world.Advance(Minute);
        WaitUntil(() => !_fleet.All.Any(member => Holdings(member).Any()), 30 * Minute);
        _world.Advance(Minute);
        Array.ForEach(_fleet.All[..2], _workload.List);
        _oracle.CheckComplete();
        if (Has("clocks") && _fleet.All.Any(member => Holdings(member).Any()))
        {
            // A member that has started with a slow clock keeps an expired message for that much longer, or until its clock is corrected.
            foreach (QueueMember member in _fleet.All)
            {
                member.Peer.Leave();
                member.Peer.ClockSkew = QueueFleet.MaxSkew;
                QueueFleet.Start(member);
            }

            _world.Advance(20 * Minute);
        }

        foreach (QueueMember member in _fleet.All)
            _oracle.Expect(QueueOracle.QueueFreed, !Holdings(member).Any(), $"{member} still holds {string.Join(", ", Holdings(member))}");
    }

    private static IEnumerable<string> Holdings(QueueMember member)
    {
        QueueUsage usage = member.Call(mesh => mesh.Queue.GetUsageAsync());
        return from part in new[] { ("to", usage.Outgoing), ("from", usage.Incoming), ("in custody for", usage.Custody) }
               from depth in part.Item2
               where depth.Waiting > 0 || depth.Bytes > 0
               select $"{depth.Waiting} {part.Item1} {depth.Member}";
    }

    private void CheckTraffic()
    {
        long before = _world.Links.Counters.BytesDelivered;
        _world.Advance(10 * Minute);
        long bytes = _world.Links.Counters.BytesDelivered - before;
        _oracle.Expect(QuietChecks.TrafficStops, bytes <= IdleBytesPerMember * _fleet.Running.Length, $"idle members exchange {bytes} bytes");
    }

    private void CheckBaseline()
    {
        foreach (QueueMember member in _fleet.All)
        {
            _oracle.ListedIncoming(member, member.Call(mesh => mesh.Queue.ListAsync(new() { From = To.All })));
            member.Call(mesh => mesh.Queue.PurgeFailedAsync(new() { From = To.All }));
            member.Call(mesh => mesh.Queue.PurgeFailedAsync());
        }

        CheckTraffic();
        foreach (QueueMember member in _fleet.All)
        {
            long bytes = member.Peer.Disk.QueueBytes;
            _oracle.Expect(QueueOracle.QueueFreed, bytes <= BytesPerFinishedMessage * _oracle.Messages.Count, $"{member} keeps {bytes} bytes");
            member.Peer.Leave();
        }
        // Simulating the days would cost most of the run. A peer reads its clock at least hourly, and trusts a jump an hour after it
        // has seen it, so it erases its history within three hours.
        Array.ForEach(_fleet.All, member => member.Peer.ClockSkew = LongLifetime + TimeSpan.FromDays(9));
        _world.Advance(181 * Minute);
        foreach (QueueMember member in _fleet.All)
            _oracle.Expect(QueueOracle.QueueFreed, member.Peer.Disk.QueueRows == 0, $"{member} keeps {member.Peer.Disk.QueueRows} rows for ever");
    }

    private bool WaitUntil(Func<bool> condition, TimeSpan within)
    {
        for (DateTimeOffset end = _world.Now + within; !condition(); _world.Advance(10 * Second))
        {
            if (_world.Now >= end)
                return false;
        }
        return true;
    }
}
