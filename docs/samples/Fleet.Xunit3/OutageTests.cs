using System.Net.Http.Json;
using PeerPigeon.TestKit;
using Xunit;

public class OutageTests
{
    [Fact]
    public async Task Sale_is_booked_after_an_outage_and_a_crash()
    {
        CancellationToken cancel = TestContext.Current.CancellationToken;
        await using var world = new RealTimeWorld();
        TestMachine office = world.AddMachine("office"), shop = world.AddMachine("shop");
        office.Settings["Fleet:Role"] = "office";
        office.CreateNetwork("fleet");
        await office.StartAsync<Program>();
        shop.Settings["PeerPigeon:Invitation"] = await office.Mesh.Roster.InviteAsync("shop", ["shop"], cancellationToken: cancel);
        await shop.StartAsync<Program>();
        await shop.Mesh.Roster.WaitUntilAdmittedAsync(cancel);
        using HttpClient till = shop.CreateClient(), accountant = office.CreateClient();
        async Task<Sale[]> LedgerAsync() => (await accountant.GetFromJsonAsync<Sale[]>("sales", cancel))!;

        using (world.Disconnect(shop))
        {
            (await till.PostAsJsonAsync("sales", new Sale("1041", 9.99m), cancel)).EnsureSuccessStatusCode();
            await shop.CrashAsync();
            await shop.StartAsync();
            Assert.Empty(await LedgerAsync());
        }

        await world.WaitUntilAsync(async () => (await LedgerAsync()).Length > 0);
        Assert.Equal([new Sale("1041", 9.99m)], await LedgerAsync());
    }

    private record Sale(string Receipt, decimal Amount);
}
