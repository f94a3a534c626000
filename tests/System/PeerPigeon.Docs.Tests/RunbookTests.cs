using PeerPigeon.Actors;
using PeerPigeon.Protocol;
using static PeerPigeon.Docs.Tests.RunbookFleet;

namespace PeerPigeon.Docs.Tests;

/// <summary>Causes each incident of docs/operate/runbooks.md, follows its runbook, and checks what the services have handled in the end.</summary>
[Trait("Category", "Long")]
public sealed class RunbookTests : IAsyncLifetime
{
    private readonly RunbookFleet _fleet = new();

    private IPeerPigeonMesh Office => _fleet["office"];

    private IPeerPigeonMesh Shop => _fleet["shop-1"];

    public Task InitializeAsync() => _fleet.CreateAsync();

    public Task DisposeAsync() => _fleet.DeleteAsync();

    [Fact]
    public async Task Shop_that_was_down_exchanges_its_waiting_and_expired_messages()
    {
        Runbook runbook = new("A shop is down", _fleet);
        await Shop.DisconnectAsync();
        await SellAsync("waiting sale");
        EnqueuedMessage sale = await Shop.EnqueueAsync(To.Name("office"), "notes", "expired sale", TimeSpan.FromSeconds(5));
        await _fleet.StopAsync("shop-1");

        // The sale has to expire while the shop is off.
        await UntilAsync(() => DateTimeOffset.UtcNow > sale.ExpiresAt);
        await ExpireAsync(Office, "shop-1", "expired command");
        await CommandAsync("waiting command");

        await runbook.NextAsync();
        await _fleet.StartAsync("shop-1");
        await runbook.NextAsync("shop-1");
        await runbook.FinishAsync();

        await AssertHandledAsync("office: expired sale", "office: waiting sale", "shop-1: expired command", "shop-1: waiting command");

        static async Task ExpireAsync(IPeerPigeonMesh sender, string addressee, string value)
        {
            EnqueuedMessage sent = await sender.EnqueueAsync(To.Name(addressee), "notes", value, TimeSpan.FromSeconds(1));
            MeshException error = await Assert.ThrowsAsync<MeshException>(() => sender.WaitForReceiptAsync(sent.MessageId).WaitAsync(HangGuard));
            Assert.Equal("expired", error.Code);
        }
    }

    [Fact]
    public async Task Sale_that_a_bad_deployment_rejected_is_handled_after_the_rollback()
    {
        Runbook runbook = new("A bad deployment", _fleet);
        await _fleet.StopAsync("office");
        await _fleet.StartAsync<int[]>("office");
        await SellAsync("sale");

        await runbook.NextAsync();
        await RestartAsync("office");
        await runbook.FinishAsync();

        await AssertHandledAsync("office: sale");
        await UntilAsync(() => Shop.GetProblems().Count == 0);
    }

    [Fact]
    public async Task Replacement_of_a_dead_till_gets_its_role_documents_and_messages()
    {
        Runbook runbook = new("A dead till", _fleet);
        PeerId dead = Shop.PeerId;
        await SetPriceAsync("8.99");
        await AssertPriceAsync("8.99");
        await Shop.Storage.StoreAsync("float", "150");
        await Shop.BackUpAsync(_fleet.PathOf("stale.backup"));
        await LoseDiskAsync();
        await SetPriceAsync("9.99");
        await CommandAsync("command");

        await runbook.NextAsync();
        await _fleet.StartAsync("shop-1", await File.ReadAllTextAsync(_fleet.PathOf("shop-1.txt")));
        await runbook.NextAsync();
        await IPeerPigeonMesh.RestoreAsync(_fleet.PathOf("stale.backup"), _fleet.PrepareState("old-till"));
        await _fleet.StartAsync("old-till");
        await runbook.NextAsync("old-till");
        await runbook.FinishAsync("shop-1");

        await SellAsync("sale");
        await AssertHandledAsync("office: sale", "shop-1: command");
        await AssertPriceAsync("9.99");
        Assert.Equal("shop", Assert.Single(Shop.Roster.Roles));
        Assert.Equal("150", await Shop.Storage.GetAsync<string>("float"));
        Assert.NotEqual(dead, Shop.PeerId);
    }

    [Theory]
    [InlineData("shop-1")]
    [InlineData("office")]
    public async Task Changes_of_a_stolen_admin_are_undone(string removedByThief)
    {
        Runbook runbook = new("A stolen admin", _fleet);
        await _fleet.AdmitAsync("laptop", "admin");
        _fleet.Placeholders["STATEMENT"] = Office.Roster.GetHistory()[^1].Id;
        await _fleet.AdmitAsync("intruder", "admin", admin: "laptop");
        await _fleet["laptop"].Roster.SetPolicyAsync("""{ "roles": { "shop": {} } }""");
        await UntilAsync(() => Shop.Roster.GetSnapshot().Policy is not null);
        await _fleet["laptop"].Roster.RemoveAsync(To.Name(removedByThief), force: true);
        await UntilAsync(() => _fleet[removedByThief].Roster.State == MeshRoster.Admission.Removed);

        // The runbook says to continue if the first step fails for this reason.
        Exception? refusal = await Record.ExceptionAsync(() => runbook.NextAsync());
        if (removedByThief == "office")
            Assert.Contains("(forbidden)", refusal?.Message, StringComparison.Ordinal);
        else
            Assert.Null(refusal);
        await _fleet.StopAsync("office");
        await runbook.NextAsync();
        await _fleet.StartAsync("office");
        await runbook.FinishAsync();

        await SellAsync("sale");
        await AssertHandledAsync("office: sale");
        Assert.Equal(["office", "shop-1"], Shop.Roster.GetSnapshot().Members.Select(member => member.Name).Order(StringComparer.Ordinal));
        await UntilAsync(() => Office.GetPeers().Count == 1 && Office.GetProblems().Count == 0);
    }

    [Fact]
    public async Task Shop_recovers_from_a_damaged_database_a_damaged_key_and_a_lost_disk()
    {
        Runbook runbook = new("A damaged disk", _fleet);
        PeerId id = Shop.PeerId;
        await SetPriceAsync("9.99");
        await AssertPriceAsync("9.99");
        await runbook.NextAsync("shop-1");

        await DamageAsync("documents.db");
        await _fleet.StartAsync("shop-1");
        await runbook.NextAsync();
        await runbook.NextAsync();
        Assert.Empty(Shop.GetStatus().StorageLosses);
        await AssertPriceAsync("9.99");

        await Shop.DisconnectAsync();
        await SellAsync("unsent sale");
        await DamageAsync("peer.json");
        await runbook.NextAsync("shop-1");
        await _fleet.StartAsync("shop-1");
        await AssertHandledAsync("office: unsent sale");

        await LoseDiskAsync();
        await SetPriceAsync("10.49");
        await CommandAsync("command");
        await runbook.FinishAsync("shop-1");
        await _fleet.StartAsync("shop-1");
        await SellAsync("later sale");
        await AssertHandledAsync("office: later sale", "office: unsent sale", "shop-1: command");
        await AssertPriceAsync("10.49");
        Assert.Equal(id, Shop.PeerId);

        async Task DamageAsync(string file)
        {
            await _fleet.StopAsync("shop-1");
            await File.WriteAllBytesAsync(_fleet.PathOf($"state/shop-1/{file}"), new byte[4096]);
        }
    }

    [Fact]
    public async Task Shops_meet_at_a_new_hub_although_one_was_off_during_the_move()
    {
        Runbook runbook = new("A new hub", _fleet);
        await _fleet.AdmitAsync("shop-2", "shop");
        await _fleet.StopAsync("shop-2");
        await UntilAsync(() => Office.GetMemberTable().Any(member => !member.IsOnline));

        await _fleet.StartHubAsync("new-hub");
        await runbook.NextAsync();
        await _fleet.StartAsync("shop-2");
        await runbook.FinishAsync();
        await _fleet.StopAsync("hub");

        // Open links would work without any hub.
        await RestartAsync("shop-1");
        await RestartAsync("shop-2");
        await Shop.EnqueueAsync(To.Name("shop-2"), "notes", "hello", TimeSpan.FromDays(1));
        await AssertHandledAsync("shop-2: hello");
    }

    private Task<EnqueuedMessage> SellAsync(string value) => Shop.EnqueueAsync(To.Name("office"), "sales", value, TimeSpan.FromDays(1));

    private Task<EnqueuedMessage> CommandAsync(string value) => Office.EnqueueAsync(To.Name("shop-1"), "commands", value, TimeSpan.FromDays(1));

    private async Task SetPriceAsync(string price) =>
        await Office.Storage.StoreAsync("price", price, new StoreOptions { Space = DocumentSpace.Shared });

    private async Task AssertPriceAsync(string price) => await Polling.UntilAsync(
        async () => await Shop.Storage.GetAsync<string>("price", new() { Space = DocumentSpace.Shared }) == price ? price : null,
        HangGuard, $"price of {price} at the shop");

    private async Task AssertHandledAsync(params string[] sorted)
    {
        await Polling.UntilAsync(() => _fleet.Handled.Count >= sorted.Length, HangGuard, string.Join(" and ", sorted));
        Assert.Equal(sorted, _fleet.Handled.Order(StringComparer.Ordinal));
    }

    private async Task RestartAsync(string machine)
    {
        await _fleet.StopAsync(machine);
        await _fleet.StartAsync(machine);
    }

    private async Task LoseDiskAsync()
    {
        await _fleet.StopAsync("shop-1");
        Directory.Delete(_fleet.PathOf("state/shop-1"), recursive: true);
        _fleet.PrepareState("shop-1");
    }
}
