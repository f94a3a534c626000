using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>
/// An honest admin that replaces tills with sales in flight, mistypes the policy, and removes a dead admin at a laptop that has been in a drawer.
/// It repairs each mistake as the manual says. Members crash and are partitioned meanwhile, and the stolen ones keep sending.
/// </summary>
/// <remarks>No backup is restored, because that could rightly lose the last copy of a message.</remarks>
internal sealed class CarelessAdmin(SimulatedWorld world, ManagedFleet fleet, RosterCheckers checkers, ManagedWorkload workload, ManagedMember deputy)
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1), Minute = TimeSpan.FromMinutes(1);

    // What the deputy has signed: how the history describes it, and whether it is in force at a member.
    private readonly List<(string Description, Func<ManagedMember, bool> IsInForce)> _signed = [];
    private ManagedMember _spare = null!;

    /// <summary>The number of messages that had to arrive although their sender or addressee was gone, or the policy forbade them.</summary>
    public int StoredMessages { get; private set; }

    /// <summary>The number of statements that were signed again.</summary>
    public int Repairs { get; private set; }

    private ManagedMember Office => fleet.Office;

    private Random Random => world.Random;

    private ManagedMember AnyShop => fleet.Pick([.. fleet.Honest.Where(member => !member.IsAdmin)]);

    public void Play()
    {
        // No message outlasts a clock that is a year ahead.
        foreach (ManagedMember member in fleet.All.Where(member => member.Peer.ClockSkew.Duration() > TimeSpan.FromDays(1)))
            member.Peer.ClockSkew = TimeSpan.Zero;
        _spare = fleet.Admit(Office, "spare", "admin", NodeType.Member);
        Heal();
        fleet.Retire(_spare);
        Action[] mistakes = [() => ReplaceTill(isSuspected: false), () => ReplaceTill(isSuspected: true), MistypePolicy];
        Random.Shuffle(mistakes);
        Array.ForEach(mistakes, mistake => mistake());
        LoseDeputy();
    }

    private void ReplaceTill(bool isSuspected)
    {
        ManagedMember till = AnyShop;
        fleet.Crash(Office);
        int[] sales = [workload.Enqueue(till, Office), workload.Enqueue(till, Office)];
        if (till.Try(mesh => mesh.Storage.WaitForCopiesAsync(1, 2 * Minute)) is not null)
            sales = [];
        fleet.Retire(till);
        List<int> commands = [workload.Enqueue(deputy, till)];
        if (isSuspected)
            deputy.Require(mesh => mesh.Roster.RemoveAsync(till.Peer.Id));
        string invitation = deputy.Require(mesh => mesh.Roster.InviteAsync(till.Name, [], replace: true));
        commands.Add(workload.Enqueue(deputy, till));
        ManagedMember successor = fleet.Redeem(till.Name, till.Peer.Options.NodeType ?? NodeType.Member, invitation);
        commands.Add(workload.Enqueue(deputy, till));
        _signed.Add(($"removed {till.Name}", judge => judge.KnowsRemovalOf(till)));
        _signed.Add(($"admitted {till.Name}", judge => judge.Network.Roster.IsMember(successor.Peer.Id) || judge.KnowsRemovalOf(successor)));
        fleet.WaitUntil(() => fleet.Honest.All(member => !member.Peer.IsRunning || member.KnowsRemovalOf(till)));
        Disturb();

        if (isSuspected)
        {
            world.Advance(Minute);
            checkers.Expect(RosterCheckers.RemovedIsCutOff, !Office.Received.Overlaps(sales), $"sales of {till} arrive before their release");
            Office.Require(mesh => mesh.Roster.ReleaseMessagesAsync(till.Peer.Id));
        }

        ExpectArrival(Office, sales);
        ExpectArrival(successor, commands);
    }

    private void MistypePolicy()
    {
        ManagedMember shop = AnyShop;
        fleet.Partition(Office);
        int sale = workload.Enqueue(shop, Office);
        Office.Require(mesh => mesh.Roster.SetPolicyAsync(ManagedWorkload.Policy(isWide: false).Replace("shop", "shpo", StringComparison.Ordinal)));
        Disturb();
        Office.Require(mesh => mesh.Roster.RevertPolicyAsync());
        Heal();
        ExpectArrival(Office, [sale]);
    }

    private void LoseDeputy()
    {
        ManagedMember late = fleet.Admit(deputy, "late", "shop", NodeType.Member);
        deputy.Require(mesh => mesh.Roster.SetPolicyAsync(ManagedWorkload.Policy(isWide: true)));
        _signed.Add(("admitted late", judge => judge.Network.Roster.IsMember(late.Peer.Id)));
        _signed.Add(("set the policy", judge => judge.Network.Roster.Allows(late.Peer.Id, Protocol.Permission.Write, "stock")));
        Heal();
        fleet.Retire(deputy);

        // A partition would not keep the laptop stale, because admins also reach it through the hub.
        bool isAlone = Random.Next(2) == 0;
        _spare.IsRetired = false;
        if (isAlone)
            _spare.Peer.StartOffline();
        else
            ManagedFleet.Start(_spare);
        _spare.Log($"removes {deputy}");
        MeshException? refusal = _spare.Try(mesh => mesh.Roster.RemoveAsync(deputy.Peer.Id));
        checkers.Expect(RosterCheckers.VoidIsReported, !isAlone || refusal is not null, "an admin was removed without a comparison");
        if (refusal is not null)
            _spare.Require(mesh => mesh.Roster.RemoveAsync(deputy.Peer.Id, force: true));
        ManagedFleet.Start(_spare);
        fleet.WaitUntil(() => RosterCheckers.FindDifference([Office, _spare]) is null);

        MeshRoster.Statement[] reported =
            [.. _spare.Process.Mesh.Roster.GetSnapshot().Voided.Where(one => one.Description.StartsWith(deputy.Name, StringComparison.Ordinal))];
        foreach ((string description, _) in _signed.Where(signed => !signed.IsInForce(_spare) && refusal is null))
            checkers.Expect(RosterCheckers.VoidIsReported, holds: false, $"'{description}' is void, although the rosters were compared");
        foreach ((string description, _) in _signed.Where(signed => !signed.IsInForce(_spare)))
        {
            bool isReported = Array.Exists(reported, one => one.Description.Contains(description, StringComparison.Ordinal));
            checkers.Expect(RosterCheckers.VoidIsReported, isReported, $"'{description}' is void, and not reported");
        }

        Repairs = _spare.Require(mesh => mesh.Roster.RepairAsync(reported.Select(one => one.Id))).Length;
        Heal();
    }

    private void ExpectArrival(ManagedMember addressee, IReadOnlyCollection<int> numbers)
    {
        StoredMessages += numbers.Count;
        fleet.WaitUntil(() => addressee.Received.IsSupersetOf(numbers));
        foreach (int number in numbers.Except(addressee.Received))
            checkers.Expect(RosterCheckers.StoredMessagesArrive, holds: false, $"{addressee} has not received the stored message #{number}");
    }

    private void Disturb()
    {
        for (var step = 0; step < 6; step++)
        {
            ManagedMember member = fleet.Pick(fleet.Honest);
            switch (Random.Next(5))
            {
                case 0: fleet.Crash(member); break;
                case 1: fleet.Partition([.. fleet.All.Where(_ => Random.Next(3) == 0)]); break;
                default: ManagedFleet.Start(member); break;
            }

            foreach (ManagedMember sender in fleet.All.Where(one => one.Peer.IsRunning && (one.IsRogue || one == member)))
                workload.Send(sender);
            world.Advance(Random.NextDouble() * 4 * Second);
            checkers.TestKeys();
        }

        Heal();
    }

    private void Heal()
    {
        fleet.Partition();
        Array.ForEach(fleet.Honest, ManagedFleet.Start);
        world.Advance(10 * Second);
        fleet.Converge();
    }
}
