using System.Globalization;
using PeerPigeon.TestKit;
using Xunit.Abstractions;

namespace Fleet.RealTime.Drill;

/// <summary>Runs the sample through the <see cref="Events"/>. This project's README describes the drill.</summary>
[Trait("Category", "Long")]
[Collection(nameof(RealTime))]
public sealed class DrillTests(ITestOutputHelper output)
{
    private const int OfficeCount = 2, ShopCount = 3;

    public static TheoryData<int> Seeds() => SeedRange.From("DRILL_SEEDS");

    [Theory]
    [Trait("Tier", "Commit")]
    [MemberData(nameof(Seeds))]
    public async Task Every_confirmed_sale_is_booked_exactly_once(int seed)
    {
        int events = Environment.GetEnvironmentVariable("DRILL_EVENTS") is { } count
            ? int.Parse(count, CultureInfo.InvariantCulture)
            : Events.All.Count;
        await using Chain chain = new()
        {
            HasLeaves = seed % 2 == 0,
            Settings = { ["Fleet:SaleVersion"] = "1", ["Fleet:BookingTimeout"] = "00:00:05", ["ApiToken"] = Operator.Token },
        };
        DrillRun? drill = null;
        try
        {
            for (int i = 0; i < OfficeCount; i++)
                await chain.AddOfficeAsync(LedgerConnection.Install);
            for (int i = 0; i < ShopCount; i++)
                await chain.AddShopAsync();
            drill = new(chain, seed);
            foreach (TestMachine machine in chain.World.Machines)
                await drill.Operator.BackUpAsync(machine);
            await chain.AddLaptopAsync();

            Audit audit = await drill.RunAsync(events);

            drill.Log($"{audit.Confirmed} sales confirmed, {audit.Excused} excused, {audit.Violations.Count} violations");
            Assert.True(audit.Violations.Count == 0, string.Join('\n', audit.Violations));
        }
        catch
        {
            output.WriteLine($"The last warnings:\n{string.Join('\n', chain.Warnings)}");
            foreach (TestMachine machine in chain.World.Machines.Where(machine => machine.IsRunning))
                output.WriteLine($"{machine}, roster revision {machine.Mesh.Roster.GetSnapshot().Revision}");
            throw;
        }
        finally
        {
            output.WriteLine($"DRILL_SEEDS={seed} DRILL_EVENTS={events}\n{string.Join('\n', drill?.History ?? [])}");
        }
    }

    [Fact]
    public async Task Drill_fails_if_the_mesh_loses_a_sale()
    {
        await using Chain chain = new();
        await chain.AddOfficeAsync();
        await chain.AddShopAsync(LossyMesh.Install);

        Audit audit = await new DrillRun(chain, seed: 1).RunAsync(eventCount: 0);

        Assert.Equal(["shop-1/R1 was confirmed, but is not booked", "shop-1/R0 is booked, but no till sold it"], audit.Violations);
    }
}
