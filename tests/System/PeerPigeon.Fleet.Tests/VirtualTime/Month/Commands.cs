using PeerPigeon.Actors;

namespace Fleet.VirtualTime.Month;

/// <summary>Sends commands to shops, and checks that each gets one outcome, which agrees with what the shop did.</summary>
internal sealed class Commands(Chain chain)
{
    private static readonly TimeSpan Lifetime = TimeSpan.FromDays(1);

    // A command expires by its office's clock, which can jump from one extreme to the other.
    private static readonly TimeSpan ClockStep = 2 * Faults.MaxOfficeClockError;

    // Longer than the lifetime and the longest outage together, so that late receipts have arrived.
    private static readonly TimeSpan Observation = TimeSpan.FromDays(5);

    private readonly List<Command> _observed = [];
    private readonly List<Command> _finished = [];

    /// <summary>How many commands have ended in each state. Those that a restored office has forgotten have none.</summary>
    public string Outcomes =>
        string.Join(", ", _finished.CountBy(command => command.State?.ToString() ?? "Forgotten").Select(pair => $"{pair.Value} {pair.Key}"));

    public int Handled => _finished.Count(command => command.State == QueueState.Handled);

    public void Send(OfficeMachine office, ShopMachine shop)
    {
        string text = $"command {_observed.Count + _finished.Count + 1}";
        string id = chain.World.Run(() => office.Office.CommandAsync(shop.Name, new(text))).MessageId;
        chain.Agenda.Log($"{office} sends {text} ({id}) to {shop}");
        _observed.Add(new(chain, office, shop, text, id, chain.Agenda.Now));
        chain.Agenda.After(Machine.RecoveryTime, Check);
    }

    public void Check()
    {
        IReadOnlyList<OfficeMachine> offices = chain.SteadyOffices;
        foreach (Command command in _observed.FindAll(command => offices.Contains(command.Office)))
        {
            TimeSpan age = chain.Agenda.Now - command.SentAt;
            if (command.State is QueueState.Handled && age < Observation)
                continue;
            Check(command, age);
            if (age >= Observation)
                Finish(command);
        }
    }

    /// <summary>Checks the commands a last time. All machines must have been steady for their lifetime.</summary>
    public void Finish()
    {
        foreach (Command command in _observed.ToArray())
        {
            Check(command, chain.Agenda.Now - command.SentAt);
            Finish(command);
        }

        foreach (Command command in _finished)
        {
            // A restored office or shop can repeat its waiting messages, and a crash can repeat the one that was running.
            // A command whose receipt was lost with its machine follows the name.
            int allowed = 1 + (command.InterruptionsAtEnd - command.InterruptionsAtStart) + (command.Restores - command.RestoresAtStart)
                + (command.Shop.IsRetired ? 1 : 0);
            Expect(command, command.Runs <= allowed, $"has run {command.Runs} times");
        }
    }

    private void Check(Command command, TimeSpan age)
    {
        bool isRestored = command.Restores != command.RestoresAtStart;
        (QueueState? before, command.State) = (command.State, StateOf(command));
        if (command.State is not { } state)
        {
            Expect(command, isRestored, "is unknown to its sender");
            return;
        }

        Expect(command, before is null or QueueState.Waiting || state == before || state == QueueState.Handled || isRestored, $"was {before} before");
        Expect(command, state != QueueState.Handled || command.Runs > 0, "has never run");
        Expect(command, state != QueueState.Waiting || age < Lifetime + ClockStep + Machine.RecoveryTime, "has no outcome");
        Expect(command, state is QueueState.Waiting or QueueState.Handled or QueueState.Expired || command.Shop.IsRetired, "has failed");
        if (state == QueueState.Handled)
            command.HandledAtInterruptions ??= command.Shop.Interruptions;
        else if (command.Shop.IsSteady && age >= Machine.RecoveryTime && !(isRestored && state == QueueState.Expired))
            Expect(command, command.Runs == 0 && age > Lifetime - ClockStep, $"has run {command.Runs} times, and both ends are online");
    }

    private void Finish(Command command)
    {
        Expect(command, command.State != QueueState.Waiting, "has no outcome");
        _observed.Remove(command);
        _finished.Add(command);
    }

    private QueueState? StateOf(Command command)
    {
        try
        {
            return chain.World.Run(() => command.Office.Mesh.Queue.GetAsync(command.Id)).State;
        }
        catch (MeshException error) when (error.Code is MeshErrors.NotFound)
        {
            return null;
        }
    }

    private void Expect(Command command, bool condition, string violation) => chain.Agenda.Check(
        condition,
        () => $"{command.Text} ({command.Id}) of {command.SentAt} from {command.Office} to {command.Shop} is {command.State}, but {violation}");

    private sealed record Command(Chain Chain, OfficeMachine Office, ShopMachine Shop, string Text, string Id, TimeSpan SentAt)
    {
        public QueueState? State { get; set; }

        /// <summary>Includes the runs at a machine that has replaced its addressee.</summary>
        public int Runs => Chain.MachinesOf(Shop.Name).Sum(machine => machine.Shown.Count(text => text == Text));

        public int Restores => Office.Restores + Shop.Restores;

        public int RestoresAtStart { get; } = Office.Restores + Shop.Restores;

        public int InterruptionsAtStart { get; } = Shop.Interruptions;

        public int? HandledAtInterruptions { get; set; }

        public int InterruptionsAtEnd => HandledAtInterruptions ?? Shop.Interruptions;
    }
}
