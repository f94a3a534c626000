using PeerPigeon.Actors;

namespace Fleet.VirtualTime.Month;

/// <summary>Plans what goes wrong each day. The faults are independent, so they also overlap.</summary>
internal sealed class Faults(Chain chain, Sales sales)
{
    public static readonly TimeSpan MaxOfficeClockError = TimeSpan.FromHours(3);

    private static readonly TimeSpan[] ShopClockErrors =
        [TimeSpan.FromMinutes(5), TimeSpan.FromHours(3), TimeSpan.FromDays(2), TimeSpan.FromDays(150)];

    private Agenda Agenda => chain.Agenda;

    private ShopMachine AnyShop => Agenda.OneOf(chain.Shops);

    private OfficeMachine AnyOffice => Agenda.OneOf(chain.Offices);

    // The watched machines get only the faults that their processes survive. The watched shop is the first.
    private int UnwatchedNumber => Agenda.Random.Next(1, chain.Shops.Count);

    private OfficeMachine UnwatchedOffice => chain.Offices.First(office => office != chain.WatchedOffice);

    public void Plan(int day)
    {
        void Sometime(Action action) => Agenda.After(Agenda.Hours(0, 24), action);

        for (int i = 0; i < 3; i++)
            Sometime(() => AnyShop.DisconnectFor(Agenda.Hours(0.05, 6)));
        Sometime(() => chain.Shops[UnwatchedNumber].StopFor(Agenda.Hours(0.01, 1), isClean: false));
        Sometime(() => AnyShop.FillDiskFor(Agenda.Hours(1, 12)));
        Sometime(() => MissetClock(AnyShop, Agenda.OneOf(ShopClockErrors)));
        Sometime(() => BackUpAndRestoreShop(chain.Shops[UnwatchedNumber]));

        switch (day % 7)
        {
            case 0:
                Sometime(() => AnyShop.DisconnectFor(TimeSpan.FromDays(3)));
                Sometime(() => AnyOffice.FillDiskFor(Agenda.Hours(1, 8)));
                break;
            case 1:
                Agenda.After(Agenda.Hours(9, 17), () => Deploy(skipped: day < 7 ? [] : [chain.WatchedOffice, chain.WatchedShop]));
                break;
            case 2:
                Sometime(() => chain.StopHubFor(Agenda.Hours(0.1, 3)));
                Sometime(() => UnwatchedOffice.StopFor(Agenda.Hours(0.2, 10), isClean: false));
                break;
            case 3:
                Sometime(() => chain.AtOfficeWithHub(day % 2 == 0 ? ReplaceBrokenMachine : ReplaceMachineWithCopiedSales));
                Sometime(() => MissetClock(AnyOffice, MaxOfficeClockError * Agenda.Random.NextDouble()));
                break;
            case 4:
                // Both instances are in one building. Shops that are open meet each other then, and store each other's tags once. The first
                // outage is by day, so that this is part of the warm-up.
                Agenda.After(
                    day < 7 ? Agenda.Hours(10, 15) : Agenda.Hours(0, 24),
                    () => chain.Offices.ForEach(office => office.DisconnectFor(Agenda.Hours(1, 4))));
                break;
            case 5:
                Sometime(() => chain.AtOfficeWithHub(RemoveStolenMachine));
                Sometime(() => AnyOffice.DisconnectFor(Agenda.Hours(0.1, 10)));
                break;
            default:
                Sometime(() => Agenda.After(Agenda.Hours(1, 48), UnwatchedOffice.BackUp()));
                break;
        }
    }

    private void MissetClock(Machine machine, TimeSpan error)
    {
        // A step of days would erase or prolong the week of history that is part of the measured heap.
        if (machine == chain.WatchedShop && error > MaxOfficeClockError)
            error = MaxOfficeClockError;
        machine.SetClock(Agenda.Random.Next(2) == 0 ? error : -error);
        Agenda.After(Agenda.Hours(1, 72), () => machine.SetClock(TimeSpan.Zero));
    }

    private void BackUpAndRestoreShop(ShopMachine shop)
    {
        Action restore = shop.BackUp();
        Agenda.After(Agenda.Hours(1, 72), () =>
        {
            sales.OnDiskLost(shop);
            restore();
        });
    }

    // The hub first, then one office after the other, then the shops within an hour.
    private void Deploy(Machine[] skipped)
    {
        TimeSpan restart = TimeSpan.FromSeconds(20);
        chain.StopHubFor(restart);
        foreach ((int i, Machine office) in chain.Offices.Except(skipped).Index())
            Agenda.After(TimeSpan.FromMinutes(5 * (i + 1)), () => office.StopFor(restart, isClean: true));
        foreach (Machine shop in chain.Shops.Except(skipped))
            Agenda.After(Agenda.Hours(0.25, 1), () => shop.StopFor(restart, isClean: true));
    }

    // One office has no line, so that only custodians have the sales for it when the shop's disk dies.
    private void ReplaceMachineWithCopiedSales(OfficeMachine admin)
    {
        int number = UnwatchedNumber;
        if (!chain.Shops[number].IsSteady || chain.SteadyOffices.Count < chain.Offices.Count)
        {
            Agenda.After(TimeSpan.FromHours(1), () => chain.AtOfficeWithHub(ReplaceMachineWithCopiedSales));
            return;
        }

        OfficeMachine absent = chain.Offices.First(office => office != admin);
        absent.DisconnectFor(Agenda.Hours(1, 2));
        for (int i = 0; i < 3; i++)
            sales.SellWithCopy(chain.Shops[number], absent);
        ReplaceBrokenMachine(admin, number);
    }

    private void ReplaceBrokenMachine(OfficeMachine admin) => ReplaceBrokenMachine(admin, UnwatchedNumber);

    private void ReplaceBrokenMachine(OfficeMachine admin, int number)
    {
        ShopMachine broken = chain.Shops[number];
        Agenda.Log($"{admin} replaces {broken}");
        sales.OnDiskLost(broken);
        broken.Scrap();
        chain.Shops[number] = chain.AddShop(admin, number, replace: true);
    }

    private void RemoveStolenMachine(OfficeMachine admin)
    {
        int number = UnwatchedNumber;
        ShopMachine stolen = chain.Shops[number];
        Agenda.Log($"{admin} removes {stolen}");
        sales.OnDiskLost(stolen);
        stolen.IsRetired = true;
        stolen.StopFor(TimeSpan.FromHours(12), isClean: false);
        chain.World.Run(() => admin.Mesh.Roster.RemoveAsync(To.Name(stolen.Name)));
        chain.Shops[number] = chain.AddShop(admin, number, replace: false);

        Agenda.After(TimeSpan.FromHours(12.001), () => UseStolenMachine(stolen));
    }

    // The thief tries to book a sale, and keeps the machine online for two days.
    private void UseStolenMachine(ShopMachine stolen)
    {
        if (!stolen.Peer.IsRunning)
        {
            Agenda.After(TimeSpan.FromHours(1), () => UseStolenMachine(stolen));
            return;
        }

        Sale forged = new("forged", 1);
        _ = chain.World.Begin(() => stolen.ExpectRefusalIfRetiredAsync(() => stolen.Edge.SellAsync(forged)));
        Agenda.After(TimeSpan.FromDays(2), () =>
        {
            Agenda.Check(!chain.Ledger.Contains(stolen.Name, forged), () => $"the stolen {stolen} has booked a sale");
            Agenda.Check(!stolen.Peer.IsRunning || stolen.Mesh.GetPeers().Count == 0, () => $"the stolen {stolen} has a link");
            stolen.Scrap();
        });
    }
}
