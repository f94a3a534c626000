using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>The members of a simulated managed network, and the faults that they suffer.</summary>
internal sealed class ManagedFleet
{
    private static readonly TimeSpan[] Skews = [TimeSpan.Zero, TimeSpan.FromMinutes(7), TimeSpan.FromHours(5), TimeSpan.FromDays(400)];

    private readonly SimulatedWorld _world;
    private readonly RosterCheckers _checkers;
    private readonly string _key;
    private readonly Dictionary<ManagedMember, Action> _backups = [];
    private IDisposable? _partition;

    /// <summary>Creates the network, and starts its first admin.</summary>
    public ManagedFleet(SimulatedWorld world, RosterCheckers checkers)
    {
        _world = world;
        _checkers = checkers;
        RecoveryKey = world.NewKey();

        // The world has to know a peer's home before it starts, so each member is also given the key of the adopted network.
        _key = NetworkKey.Create(world.Random).ToText();
        Office = Add("office", NodeType.Member, invitation: null);
        Office.IsAdmin = true;
        ManagedSetup.Create(Office.Peer.Options.Freeze(), Office.Peer.Roster, (Office.Peer.Key, RecoveryKey, Office.Peer.Host.Verifier), world.Random,
            world.Now);
        Office.Peer.Join();
    }

    public IPeerKey RecoveryKey { get; }

    public ManagedMember Office { get; }

    public IReadOnlyList<ManagedMember> All => _checkers.Members;

    /// <summary>The members that are neither stolen nor retired.</summary>
    public ManagedMember[] Honest => [.. All.Where(member => member is { IsRogue: false, IsRetired: false })];

    private Random Random => _world.Random;

    public static void Start(ManagedMember member)
    {
        if (member.Peer.IsUp)
            return;
        member.Log("starts");
        member.Peer.Join();
    }

    public T Pick<T>(IReadOnlyList<T> among) => among[Random.Next(among.Count)];

    /// <summary>Adds a member that is stopped.</summary>
    public ManagedMember Add(string name, NodeType type, string? invitation)
    {
        ManagedMember member = new(_world, _checkers, new()
        {
            NetworkName = ScenarioContext.Name("chain"), NetworkKey = _key, Name = name, NodeType = type, StatePath = "state", Invitation = invitation,
            RequireManagedNetwork = true,
            SignalingUrl = _world.Hub.Address, Buckets = ManagedMember.Buckets,
        });
        _checkers.Members.Add(member);
        return member;
    }

    public ManagedMember Admit(ManagedMember admin, string name, string role, NodeType type) =>
        Redeem(name, type, admin.Require(mesh => mesh.Roster.InviteAsync(name, [role])), isAdmin: role == "admin");

    public ManagedMember Redeem(string name, NodeType type, string invitation, bool isAdmin = false)
    {
        ManagedMember member = Add(name, type, invitation);
        member.IsAdmin = isAdmin;
        Start(member);
        member.Require(mesh => mesh.Roster.WaitUntilAdmittedAsync());
        return member;
    }

    public void Retire(ManagedMember member)
    {
        Crash(member);
        member.IsRetired = true;
    }

    public void Converge()
    {
        WaitUntil(() => RosterCheckers.FindDifference(Honest) is null);
        string? difference = RosterCheckers.FindDifference(Honest);
        _checkers.Expect(RosterCheckers.RostersConverge, difference is null, difference ?? "");
    }

    /// <summary>Gives up after 20 minutes.</summary>
    public void WaitUntil(Func<bool> condition)
    {
        for (DateTimeOffset end = _world.Now + TimeSpan.FromMinutes(20); !condition() && _world.Now < end;)
            _world.Advance(TimeSpan.FromSeconds(10));
    }

    public void Crash(ManagedMember member)
    {
        member.Log("crashes");
        member.Peer.Crash(noticed: Random.Next(8) > 0);
    }

    public void BackUp(ManagedMember member)
    {
        member.Log("is backed up");
        _backups[member] = member.Peer.Roster.BackUp() + member.Peer.Disk.BackUp();
    }

    public void Restore(ManagedMember member)
    {
        if (!_backups.TryGetValue(member, out Action? restore))
            return;
        Crash(member);
        member.Log("is restored");
        restore();
        Start(member);
    }

    public void ShiftClock(ManagedMember member)
    {
        member.Peer.ClockSkew = Pick(Skews) * ((2 * Random.Next(2)) - 1);
        member.Log($"has a clock error of {member.Peer.ClockSkew}");
    }

    /// <summary>Ends the partition, and separates these members from the others if there are any.</summary>
    public void Partition(params ManagedMember[] side)
    {
        _partition?.Dispose();
        _partition = side.Length == 0 || side.Length == All.Count ? null : _world.Partition([.. side.Select(member => member.Peer)]);
        Office.Log($"partition: {string.Join<ManagedMember>(' ', side)}");
    }

    /// <summary>Gives many members the same roster without a handshake for each, which would take most of a run.</summary>
    public void AddWithoutInvitations(int count)
    {
        ManagedMember[] added = [.. Enumerable.Range(0, count).Select(index => Add($"shop-{index}", NodeType.Member, invitation: null))];
        RosterAdministration administration = new(Office.Network, _world.Now.ToUnixTimeMilliseconds);
        foreach (ManagedMember member in added)
            administration.Admit(member.Peer.Id, member.Peer.Key.PublicKey, member.Name, ["shop"], invitation: null);
        foreach (ManagedMember member in added)
        {
            member.Peer.Roster.Log = Office.Peer.Roster.Log;
            member.Peer.Roster.Profile = new SavedProfile(Office.Network.Profile with { Name = member.Name }, Invitation: null).ToJson();
            member.Peer.Options.Buckets = [];
        }
    }
}
