using Akka.Actor;
using Akka.Event;
using Microsoft.Extensions.Configuration;
using PeerPigeon.Actors;
using PeerPigeon.TestKit;

namespace Fleet.VirtualTime.Month;

/// <summary>Two office instances and their shops in a managed network, with the edges' configuration and policy.</summary>
internal sealed class Chain : IDisposable
{
    /// <summary>The number of shops that the growth limits are made for.</summary>
    public const int FullSize = 50;

    private static readonly IConfiguration Configuration =
        new ConfigurationBuilder().AddJsonFile("edge-settings.json").Build().GetSection("PeerPigeon");

    private readonly int _leaves;
    private readonly List<Machine> _machines = [];
    private readonly List<string> _errors = [];
    private TimeSpan _hubChangedAt, _pathsChangedAt;

    /// <param name="seed">Determines the whole run.</param>
    /// <param name="shops">The number of shops.</param>
    /// <param name="leaves">How many of them are leaves. With none, the offices have the default node type too.</param>
    /// <param name="trace">Receives the faults and the log of the peers.</param>
    public Chain(int seed, int shops, int leaves, Action<string>? trace)
    {
        _leaves = leaves;
        World = new((ulong)seed, $"akka {{ loggers = [], stdout-loglevel = OFF, loglevel = {(trace is null ? "ERROR" : "DEBUG")} }}");
        Agenda = new(World, seed, trace);
        World.Links.Options = World.Links.Options with { MinLatency = TimeSpan.FromMilliseconds(10), MaxLatency = TimeSpan.FromMilliseconds(60) };
        World.System.EventStream.Subscribe(new LogReader(this), typeof(LogEvent));

        Offices = [AddOffice("office-1", World.AddFirstAdmin(options => Configure(options, "office-1", "office")))];
        World.Run(() => Offices[0].Mesh.Roster.SetPolicyAsync(File.ReadAllText("edge-policy.json")));
        Offices.Add(AddOffice("office-2", Invite(Offices[0], "office-2", "office", "admin", replace: false)));
        Shops = [.. Enumerable.Range(0, shops).Select(number => AddShop(Offices[number % 2], number, replace: false))];
        (WatchedOffice, WatchedShop) = (Offices[seed % 2], Shops[0]);
    }

    /// <summary>Called with the machine or the hub, when the recovery time has passed since its fault began or ended.</summary>
    public Action<object>? RecoveryDue { get; set; }

    public TestWorld World { get; }

    public Agenda Agenda { get; }

    public Ledger Ledger { get; } = new();

    public List<OfficeMachine> Offices { get; }

    /// <summary>The current machine of each shop.</summary>
    public List<ShopMachine> Shops { get; }

    /// <summary>Its process keeps running after the first deployment, because a restart would hide a memory leak.</summary>
    public OfficeMachine WatchedOffice { get; }

    /// <inheritdoc cref="WatchedOffice" />
    public ShopMachine WatchedShop { get; }

    public bool AreAllLeaves => _leaves == Shops.Count;

    public IEnumerable<Machine> Machines => Offices.Concat<Machine>(Shops);

    /// <summary>The machines that have had a shop's name.</summary>
    public IEnumerable<ShopMachine> MachinesOf(string shop) => _machines.OfType<ShopMachine>().Where(machine => machine.Name == shop);

    /// <summary>The offices that every steady shop must be able to reach.</summary>
    public IReadOnlyList<OfficeMachine> SteadyOffices =>
        Agenda.Now - _pathsChangedAt >= Machine.RecoveryTime && !IsWaitingForHub ? Offices.FindAll(office => office.IsSteady) : [];

    // Leaves find their servers without a hub. Ordinary members keep their links, but may need a hub to replace one.
    private bool IsWaitingForHub => !World.Hub.IsUp && !AreAllLeaves && _hubChangedAt - _pathsChangedAt < Machine.RecoveryTime;

    /// <summary>Runs an action at a steady office, as soon as there is one.</summary>
    public void AtOffice(Action<OfficeMachine> action)
    {
        if (SteadyOffices is { Count: > 0 } offices)
            action(Agenda.OneOf(offices));
        else
            Agenda.After(Machine.RecoveryTime, () => AtOffice(action));
    }

    /// <summary>Like <see cref="AtOffice"/>, for an action that adds a machine, which needs the hub once.</summary>
    public void AtOfficeWithHub(Action<OfficeMachine> action) => AtOffice(office =>
    {
        if (World.Hub.IsUp && Agenda.Now - _hubChangedAt >= Machine.RecoveryTime)
            action(office);
        else
            Agenda.After(Machine.RecoveryTime, () => AtOfficeWithHub(action));
    });

    public void StopHubFor(TimeSpan duration)
    {
        Agenda.Log("the hub stops");
        World.Hub.Crash();
        _hubChangedAt = Agenda.Now;
        OnChanged(World.Hub, changesPaths: false);
        Agenda.After(duration, () =>
        {
            Agenda.Log("the hub starts");
            OnChanged(World.Hub, changesPaths: IsWaitingForHub);
            World.Hub.Start();
            _hubChangedAt = Agenda.Now;
        });
    }

    /// <summary>Invites a new machine for a shop. Every fifth shop has a line of 256 kbit/s.</summary>
    public ShopMachine AddShop(OfficeMachine admin, int number, bool replace)
    {
        string name = $"shop-{number + 1}";
        TestPeer peer = Invite(admin, name, "edge", "edge", replace, number < _leaves ? NodeType.Leaf : null);
        if (number % 5 == 0)
            World.Links.LimitBandwidth(peer.Id, 32_000, 32_000);
        return Boot(new ShopMachine(name, peer, World, Agenda), forwards: number >= _leaves);
    }

    public void CheckProcesses()
    {
        Agenda.Check(_errors.Count == 0, () => $"an error was logged: {_errors[0]}");
        foreach (Machine machine in Machines)
            machine.CheckApplication();
    }

    public void Dispose()
    {
        foreach (Machine machine in Machines.Where(machine => machine.Peer.IsRunning))
        {
            IEnumerable<string> links = machine.Mesh.GetPeers().Select(peer => peer.PeerId.ToShortString());
            IEnumerable<string?> members = machine.Mesh.FindMembers(To.Any).Select(member => member.Name);
            Agenda.Log($"{machine} ends with links to {string.Join(' ', links)}, and knows {string.Join(' ', members)}");
        }

        World.Dispose();
        _machines.ForEach(machine => machine.Dispose());
    }

    private OfficeMachine AddOffice(string name, TestPeer peer) => Boot(new OfficeMachine(name, peer, World, Agenda, Ledger), forwards: true);

    private T Boot<T>(T machine, bool forwards)
        where T : Machine
    {
        _machines.Add(machine);
        World.Run(() => machine.Mesh.Roster.WaitUntilAdmittedAsync());
        machine.Changed += (_, _) => OnChanged(machine, changesPaths: forwards);
        machine.Boot();
        return machine;
    }

    private void OnChanged(object subject, bool changesPaths)
    {
        if (changesPaths)
            _pathsChangedAt = Agenda.Now;
        Agenda.After(Machine.RecoveryTime, () => RecoveryDue?.Invoke(subject));
    }

    private TestPeer Invite(OfficeMachine admin, string name, string tag, string role, bool replace, NodeType? type = null)
    {
        string invitation = World.Run(() => admin.Mesh.Roster.InviteAsync(name, [role], replace: replace));
        return World.AddPeer(options =>
        {
            Configure(options, name, tag);
            (options.Invitation, options.NodeType) = (invitation, type ?? options.NodeType);
        });
    }

    private void Configure(MeshOptions options, string name, string tag)
    {
        Configuration.Bind(options);
        (options.Name, options.Tags["role"], options.StatePath, options.SignalingUrl) = (name, tag, $"state/{name}", null);
        if (tag is "office" && _leaves > 0)
            options.NodeType = NodeType.Server;
    }

    // The seed orders the mailboxes, so a reader with a mailbox would make a traced run differ from the run that failed.
    private sealed class LogReader(Chain chain) : MinimalActorRef
    {
        public override IActorRefProvider Provider => ((ExtendedActorSystem)chain.World.System).Provider;

        public override ActorPath Path => Provider.RootPath / "log-reader";

        protected override void TellInternal(object message, IActorRef sender)
        {
            if (message is Error error)
                chain._errors.Add(error.ToString());
            else if (message is LogEvent other)
                chain.Agenda.Log($"{other.LogLevel()} from {other.LogSource}: {other.Message}");
        }
    }
}
