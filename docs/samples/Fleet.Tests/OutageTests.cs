using PeerPigeon.TestKit;

namespace Fleet.Tests;

public class OutageTests
{
    [Fact]
    public async Task Sale_is_booked_after_an_outage_and_a_crash()
    {
        await using var world = new RealTimeWorld();
        TestMachine office = world.AddMachine("office"), shop = world.AddMachine("shop");
        office.Settings["Fleet:Role"] = "office";
        office.CreateNetwork("fleet");
        await office.StartAsync<Program>();
        shop.Settings["PeerPigeon:Invitation"] = await office.Mesh.Roster.InviteAsync("shop", ["shop"]);
        await shop.StartAsync<Program>();
        await shop.Mesh.Roster.WaitUntilAdmittedAsync();
        using HttpClient till = shop.CreateClient(), accountant = office.CreateClient();
        async Task<Sale[]> LedgerAsync() => (await accountant.GetFromJsonAsync<Sale[]>("sales"))!;

        using (world.Disconnect(shop))
        {
            (await till.PostAsJsonAsync("sales", new Sale("1041", 9.99m))).EnsureSuccessStatusCode();
            await shop.CrashAsync();
            await shop.StartAsync();
            Assert.Empty(await LedgerAsync());
        }

        await world.WaitUntilAsync(async () => (await LedgerAsync()).Length > 0);
        Assert.Equal([new Sale("1041", 9.99m)], await LedgerAsync());
    }

    private sealed record Sale(string Receipt, decimal Amount);
}
