using System.Collections.Immutable;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Managed;

namespace PeerPigeon.Simulation;

/// <summary>
/// A managed network with two admins, under partitions, crashes, restored backups and wrong clocks. Two stolen members keep their keys and ignore
/// the rules, and the admins remove them at about the same time. In some runs a third admin is stolen, and signs what it likes. A
/// <see cref="CarelessAdmin"/> follows.
/// </summary>
internal sealed class ManagedScenario
{
    private const int Steps = 60;
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1);

    private readonly SimulatedWorld _world;
    private readonly RosterCheckers _checkers;
    private readonly ManagedFleet _fleet;
    private readonly ManagedWorkload _workload;
    private readonly List<ManagedMember> _admins = [], _rogues = [];
    private ManagedMember? _thief;

    private ManagedScenario(SimulatedWorld world, Findings findings)
    {
        _world = world;
        _checkers = new(findings);
        world.Observers.Add(_checkers);
        _fleet = new(world, _checkers);
        _workload = new(_fleet, _checkers);
    }

    private ManagedMember Office => _fleet.Office;

    private ManagedMember[] Honest => _fleet.Honest;

    private Random Random => _world.Random;

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace) => Run(arguments, trace, scenario =>
    {
        scenario.SetUp(Math.Clamp(arguments.Nodes, 8, 64));
        scenario.Play();
        scenario.Recover();
        CarelessAdmin careless = new(scenario._world, scenario._fleet, scenario._checkers, scenario._workload, scenario._admins[1]);
        careless.Play();
        scenario.CheckMembers();
        return
        [
            ("keyTests", scenario._checkers.KeyTests), ("stolenAdmins", scenario._thief is null ? 0 : 1),
            ("storedMessages", careless.StoredMessages), ("repairs", careless.Repairs),
        ];
    });

    /// <summary>Measures how long a removal takes to reach every member of a quiet network, and what it costs them.</summary>
    public static ScenarioResult RunRemoval(ScenarioArguments arguments, SimulationTrace trace) =>
        Run(arguments, trace, scenario => scenario.MeasureRemoval(Math.Max(arguments.Nodes, 8)));

    private static ScenarioResult Run(
        ScenarioArguments arguments, SimulationTrace trace, Func<ManagedScenario, ImmutableArray<(string, double)>> play)
    {
        using SimulatedWorld world = new(arguments.Seed, trace);
        Findings findings = new(world);
        DateTimeOffset start = world.Now;
        ManagedScenario scenario = new(world, findings);
        ImmutableArray<(string, double)> measures = [];
        try
        {
            measures = play(scenario);
        }
        catch (Exception error) when (error is TimeoutException or MeshException)
        {
            findings.Add(nameof(CallsAnswered), "", $"a valid call failed: {error.Message}");
        }

        new NoFaults(world, findings).Sample(world.Now);
        return new(
            findings.All.DrainToImmutable(), scenario._checkers.Deliveries, (world.Now - start).TotalSeconds, world.Steps, trace.Digest, measures,
            Fallbacks: 0, Returns: 0, findings.Before);
    }

    private void SetUp(int size)
    {
        Office.Require(mesh => mesh.Roster.SetPolicyAsync(ManagedWorkload.Policy(isWide: true)));
        bool hasServer = Random.Next(3) == 0;
        _admins.AddRange(Office, _fleet.Admit(Office, "deputy", "admin", hasServer ? NodeType.Server : NodeType.Member));
        _thief = Random.Next(3) == 0 ? _fleet.Admit(_fleet.Pick(_admins), "laptop", "admin", NodeType.Member) : null;
        while (_fleet.All.Count < size)
            _fleet.Admit(_fleet.Pick(_admins), $"shop-{_fleet.All.Count}", "shop", hasServer && Random.Next(2) == 0 ? NodeType.Leaf : NodeType.Member);
        _rogues.AddRange(_thief ?? _fleet.All[^2], _fleet.All[^1]);
        _world.Advance(10 * Second);
        foreach (ManagedMember member in _fleet.All)
            _fleet.BackUp(member);
        foreach (ManagedMember rogue in _rogues)
        {
            _fleet.Crash(rogue);
            rogue.Peer.IgnoresRules = true;
            ManagedFleet.Start(rogue);
        }
    }

    private void Play()
    {
        int removalStep = Random.Next(5, Steps / 2);
        for (var step = 0; step < Steps; step++)
        {
            if (step == removalStep)
                RemoveRogues();
            Disturb(_fleet.Pick(_fleet.All));
            foreach (ManagedMember sender in _rogues.Append(_fleet.Pick(_admins)).Append(_fleet.Pick(_fleet.All)).Where(one => one.Peer.IsRunning))
                _workload.Send(sender);
            _world.Advance(_fleet.Pick([0, 0.05, 0.5, 2, 8]) * Random.NextDouble() * 2 * Second);
            _checkers.TestKeys();
        }
    }

    // Each rogue is on the side of the admin that does not remove it, and so gets that admin's new key.
    private void RemoveRogues()
    {
        if (Random.Next(4) > 0)
            _fleet.Partition([Office, _rogues[1], .. Honest.Except(_admins).Where(_ => Random.Next(2) == 0)]);
        _admins.ForEach(ManagedFleet.Start);
        foreach ((ManagedMember admin, ManagedMember rogue) in _admins.Zip(_rogues))
        {
            admin.Log($"removes {rogue}");
            admin.Try(mesh => mesh.Roster.RemoveAsync(rogue.Peer.Id, force: true));
        }

        _world.Advance(3 * Second);
        if (Random.Next(2) == 0)
            _admins.ForEach(_fleet.Crash);
    }

    private void Disturb(ManagedMember member)
    {
        foreach (ManagedMember stopped in _fleet.All.Where(_ => Random.Next(8) == 0))
            ManagedFleet.Start(stopped);
        ManagedMember admin = _fleet.Pick(_admins);
        switch (Random.Next(24))
        {
            case < 2: _fleet.Crash(member); break;
            case 2: _fleet.BackUp(member); break;
            case 3: _fleet.Restore(member); break;
            case 4: _fleet.Restore(admin); break;
            case 5: _fleet.ShiftClock(member); break;
            case 6: _fleet.Partition([.. _fleet.All.Where(_ => Random.Next(3) == 0)]); break;
            case 7 or 8: _fleet.Partition(); break;
            case 9 when admin.Peer.IsRunning: admin.Begin(mesh => mesh.Roster.SetPolicyAsync(ManagedWorkload.Policy(Random.Next(2) == 0))); break;
            case 10 when admin.Peer.IsRunning && !member.IsAdmin: admin.Begin(mesh => mesh.Roster.SetRolesAsync(member.Peer.Id, ["shop", "pilot"])); break;
            case 11 or 12 when _thief is { } thief && _fleet.All.Any(one => one.KnowsRemovalOf(thief)): Retaliate(thief, member); break;
        }
    }

    // From its backup, the thief signs removals that seem to be concurrent with its own. Half of them hit its remover, because only then
    // must the others listen to a removed peer that brings the recovery key's statement.
    private void Retaliate(ManagedMember thief, ManagedMember bystander)
    {
        ManagedMember victim = Random.Next(2) == 0 ? Office : bystander;
        _fleet.Restore(thief);
        thief.Log($"removes {victim}");
        if (!victim.IsRogue && thief.Network.Admission.Error is null && thief.Network.Roster.IsMember(victim.Peer.Id))
            new RosterAdministration(thief.Network, _world.Now.ToUnixTimeMilliseconds).Remove(victim.Peer.Id);
    }

    private void Recover()
    {
        _fleet.Partition();
        foreach (ManagedMember member in _fleet.All)
            ManagedFleet.Start(member);
        _world.Advance(Minute);
        if (_thief is { } thief)
            Overrule(thief);
        _fleet.Converge();

        // A restored admin may have lost a removal that no other member had received.
        Office.Require(mesh => Task.WhenAll(_rogues.Select(rogue => mesh.Roster.RemoveAsync(rogue.Peer.Id))));
        Office.Require(mesh => mesh.Roster.SetPolicyAsync(ManagedWorkload.Policy(isWide: false)));
        CheckMembers();
    }

    private void CheckMembers()
    {
        int document = _workload.Write(Office, "config");
        _fleet.Converge();
        _checkers.Expect(
            RosterCheckers.RostersConverge,
            Office.Network.Roster.Members.Select(one => one.Id).Order().SequenceEqual(Honest.Select(one => one.Peer.Id).Order()),
            "the roster does not list exactly the honest members");
        _fleet.WaitUntil(() => Array.TrueForAll(Honest, member => member.Received.Contains(document)) && FindUnequalStock() is null);
        foreach (ManagedMember member in Honest)
        {
            MeshException? error = null;
            _fleet.WaitUntil(() => (error = _workload.Ask(Office, member)) is null);
            _checkers.Expect(RosterCheckers.MembersWork, error is null, $"{member} does not answer: {error?.Message}");
            _checkers.Expect(RosterCheckers.MembersWork, member.Received.Contains(document), $"{member} has not received the last document");
        }

        _checkers.Expect(RosterCheckers.MembersWork, FindUnequalStock() is null, $"the replicas of 'stock' differ: {FindUnequalStock()}");
        _rogues.ForEach(_workload.Send);
        _world.Advance(10 * Second);
        _checkers.TestKeys();
    }

    private void Overrule(ManagedMember thief)
    {
        _fleet.Crash(Office);
        Office.Peer.StartOffline();
        Office.Log("uses the recovery key");
        string grant = Office.Process.Mesh.Roster.GetHistory().First(one => one.Description.Contains("admitted laptop", StringComparison.Ordinal)).Id;
        ManagedSetup.Recover(Office.Network, _fleet.RecoveryKey, thief.Peer.Id, grant, _world.Now);
        ManagedFleet.Start(Office);
    }

    private string? FindUnequalStock()
    {
        string[] names = Array.ConvertAll(Honest, member =>
        {
            DocumentPage? page = null;
            member.Try(async mesh => page = await mesh.Storage.Bucket("stock").ListAsync(new() { Limit = 1000 }));
            return string.Join(' ', page?.Documents.Select(document => document.Name) ?? []);
        });
        int other = Array.FindIndex(names, list => list != names[0]);
        return other < 0 ? null : $"{Honest[0]} has {names[0]}, but {Honest[other]} has {names[other]}";
    }

    private ImmutableArray<(string, double)> MeasureRemoval(int size)
    {
        _fleet.AddWithoutInvitations(size - 1);
        foreach (ManagedMember member in _fleet.All)
        {
            member.Peer.Join();
            _world.Advance(Second / 10);
        }

        _world.Advance(10 * Minute);
        ManagedMember removed = _fleet.All[^1];
        DateTimeOffset start = _world.Now;
        long before = _world.Links.Counters.BytesDelivered;
        long rosterBefore = _checkers.RosterBytes;
        Office.Require(mesh => mesh.Roster.RemoveAsync(removed.Peer.Id));
        bool hasSpread = _world.Runtime.RunUntil(() => _fleet.All.All(member => member == removed || member.KnowsRemovalOf(removed)), Minute);
        double seconds = (_world.Now - start).TotalSeconds;
        _world.Advance(Minute);

        // The total includes the repair of the overlay, which follows any departure and depends on the member's place in it.
        long bytes = (_checkers.RosterBytes - rosterBefore) / size;
        long total = (_world.Links.Counters.BytesDelivered - before) / size;
        _checkers.Expect(RosterCheckers.RostersConverge, hasSpread && seconds <= 5, $"the removal took {seconds} s to reach every member");
        _checkers.Expect("Totals", bytes is > 0 and < 5000, $"the removal cost each member {bytes} bytes");
        return [("seconds", seconds), ("bytesPerMember", bytes), ("withRepair", total)];
    }
}
