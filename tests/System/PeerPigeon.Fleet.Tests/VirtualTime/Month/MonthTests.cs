using System.Globalization;
using Xunit.Abstractions;

namespace Fleet.VirtualTime.Month;

/// <summary>A month in the life of two office instances and 50 shops. This project's README lists the faults and the checks.</summary>
[Trait("Category", "Long"), Trait("Size", "Month")]
public sealed class MonthTests(ITestOutputHelper output)
{
    private const int Days = 30, SalesPerShopAndDay = 10, CommandsPerDay = 12, PollsPerDay = 2;

    // Fewer shops get the same number of faults, and find most violations much faster.
    private static readonly int ShopCount =
        int.Parse(Environment.GetEnvironmentVariable("FLEET_SHOPS") ?? $"{Chain.FullSize}", CultureInfo.InvariantCulture);

    public static TheoryData<int> Seeds() => SeedRange.From("FLEET_SEEDS");

    [Theory]
    [MemberData(nameof(Seeds))]
    public void Every_sale_arrives_every_command_has_one_outcome_and_usage_levels_off(int seed)
    {
        using StreamWriter? trace = Environment.GetEnvironmentVariable("FLEET_TRACE") is { } prefix ? new($"{prefix}{seed}.txt") : null;
        int leaves = (seed % 10) switch { 3 => 0, 2 or 7 => ShopCount * 4 / 5, _ => ShopCount };
        using var chain = new Chain(seed, ShopCount, leaves, trace is null ? null : trace.WriteLine);
        (Sales sales, Commands commands, Operator staff) = (new(chain), new(chain), new(chain));
        var usage = new Usage(chain);
        using var leaks = new Leaks(chain);
        var faults = new Faults(chain, sales);
        chain.RecoveryDue = subject =>
        {
            sales.Check();
            commands.Check();
            staff.CheckRecovery(subject);
        };
        staff.Configure(chain.Offices[0]);

        // Growth persists, so a week whose noise looks like it, or hides a planted leak, is followed by up to two more.
        int days = 0;
        while (days < Days || (days < Days + 14 && ((days - Days) % 7 != 0 || !usage.IsLevel || !leaks.WouldPass)))
        {
            PlanBusiness(chain, sales, commands, staff);
            faults.Plan(days);
            chain.Agenda.After(TimeSpan.FromHours(12), usage.Record);
            RunDay(days++);
            leaks.Record(sales.Recorded);
        }

        // Four days without new work or faults, in which the last outages end and the last commands expire.
        for (int day = days; day < days + 4; day++)
            RunDay(day);

        commands.Finish();
        chain.Offices.ForEach(staff.Poll);
        Assert.All(chain.Machines, machine => Assert.True(machine.IsSteady));
        Assert.Equal(0, sales.Open);
        Assert.NotEqual(0, sales.Copied);
        Assert.InRange(sales.Recorded, Days * ShopCount * SalesPerShopAndDay * 0.9, double.MaxValue);
        Assert.InRange(commands.Handled, Days * CommandsPerDay * 0.75, double.MaxValue);
        output.WriteLine($"{leaves} leaves; {sales.Recorded} sales recorded, {sales.Copied} from copies, {sales.LostWithDisk} lost with their disk");
        output.WriteLine($"Commands: {commands.Outcomes}");
        output.WriteLine($"From the second week to the last of {days} days: {usage.Check()}\n{leaks.Check()}");

        void RunDay(int day)
        {
            for (int quarter = 1; quarter <= 96; quarter++)
            {
                chain.Agenda.RunUntil(TimeSpan.FromDays(day) + TimeSpan.FromMinutes(15 * quarter));
                chain.CheckProcesses();
                sales.Check();
                commands.Check();
            }
        }
    }

    private static void PlanBusiness(Chain chain, Sales sales, Commands commands, Operator staff)
    {
        Agenda agenda = chain.Agenda;
        for (int i = 0; i < ShopCount; i++)
        {
            int number = i;
            for (int sale = 0; sale < SalesPerShopAndDay; sale++)
                agenda.After(agenda.Hours(9, 19), () => sales.Sell(chain.Shops[number]));

            // One shop in ten stays on at night. Most of the others are switched off at the wall.
            if (number % 10 != 0)
                agenda.After(agenda.Hours(19, 20), () => chain.Shops[number].StopFor(agenda.Hours(12, 13), isClean: agenda.Random.Next(3) == 0));
        }

        for (int i = 0; i < CommandsPerDay; i++)
            agenda.After(agenda.Hours(0, 24), () => chain.AtOffice(office => commands.Send(office, agenda.OneOf(chain.Shops))));
        for (int i = 0; i < PollsPerDay; i++)
            agenda.After(agenda.Hours(6, 22), () => chain.AtOffice(staff.Poll));
        agenda.After(agenda.Hours(0, 24), () => chain.AtOffice(staff.Configure));
        agenda.After(agenda.Hours(0, 24), () => chain.AtOffice(staff.SendFirmware));
    }
}
