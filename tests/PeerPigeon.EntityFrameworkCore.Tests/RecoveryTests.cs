using Microsoft.Extensions.Diagnostics.HealthChecks;
using PeerPigeon.Actors;
using static PeerPigeon.EntityFrameworkCore.OutboxState;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>The outbox with lost and restored disks, several instances, wrong clocks and other networks.</summary>
[Trait("Tier", "Commit")]
public sealed class RecoveryTests(Postgres postgres) : DatabaseSpec(postgres)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Lost_or_restored_state_directory_loses_nothing_and_keeps_the_order(bool isRestored)
    {
        (Site office, Site shop) = (await StartSiteAsync("office"), await StartSiteAsync("shop"));
        string state = shop.Machine.Settings["PeerPigeon:StatePath"]!, backup = Path.Combine(World.Directory, "backup");
        shop.Send(office.Address, [1]);
        await UntilEmptyAsync(shop);
        await office.Machine.StopAsync();
        shop.Send(office.Address, [2]);
        await UntilStatesAsync(shop, Enqueued);
        await shop.Machine.StopAsync();
        Copy(state, backup);
        await shop.StartAsync();
        shop.Send(office.Address, [3, 4]);
        await UntilStatesAsync(shop, Enqueued, Enqueued, Enqueued);

        await shop.Machine.CrashAsync();
        Directory.Delete(state, recursive: true);
        if (isRestored)
            Copy(backup, state);
        await shop.StartAsync();
        shop.Send(office.Address, [5]);
        await office.StartAsync();
        await UntilEmptyAsync(shop);

        Assert.Equal([1, 2, 3, 4, 5], office.Database.Booked);
    }

    [Fact]
    public async Task Declared_mesh_without_a_state_directory_sends_its_rows_in_order_after_a_crash()
    {
        Site office = await StartSiteAsync("office");
        Site shop = AddSite("shop", await NewDatabaseAsync(Provider.Sqlite));
        shop.Machine.Settings.Remove("PeerPigeon:StatePath");
        await shop.StartAsync();
        shop.Send(office.Address, [1]);
        await UntilEmptyAsync(shop);
        await office.Machine.StopAsync();
        shop.Send(office.Address, [2]);
        await UntilStatesAsync(shop, Enqueued);

        await shop.Machine.CrashAsync();
        await shop.StartAsync();
        shop.Send(office.Address, [3]);
        await office.StartAsync();
        await UntilEmptyAsync(shop);

        Assert.Equal([1, 2, 3], office.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Restored_database_on_a_new_machine_repeats_no_effect(Provider provider)
    {
        (Site office, Site shop) = (await StartSiteAsync("office", provider), await StartSiteAsync("shop", provider));
        OutboxMessage[] backup;
        using (World.Disconnect(shop.Machine))
        {
            shop.Send(office.Address, [1, 2]);
            backup = shop.Database.Outbox;
        }

        await UntilEmptyAsync(shop);
        await shop.Machine.StopAsync();
        shop.Database.Use(db =>
        {
            db.AddRange(backup);
            return db.SaveChanges();
        });
        Site replacement = await StartSiteAsync("replacement", database: shop.Database);
        replacement.Send(office.Address, [3]);
        await UntilEmptyAsync(replacement);

        Assert.Equal([1, 2, 1, 2, 3], office.Received.Select(sale => sale.Value));
        Assert.Equal([1, 2, 3], office.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task One_of_two_instances_sends_although_their_clocks_differ(Provider provider)
    {
        Database shared = await NewDatabaseAsync(provider);
        Site office = await StartSiteAsync("office"), first = AddSite("first", shared), second = AddSite("second", shared);
        (first.LeaseTimeout, second.LeaseTimeout, second.Clock.Error) = (TimeSpan.FromHours(1), TimeSpan.FromHours(1), TimeSpan.FromDays(30));
        await Task.WhenAll(first.StartAsync(), second.StartAsync());

        foreach (int number in Enumerable.Range(1, 10))
            (number % 2 == 0 ? first : second).Send(office.Address, [number]);
        await UntilEmptyAsync(first);

        Assert.Equal(Enumerable.Range(1, 10), office.Received.Select(sale => sale.Value));
        Assert.Single(office.Received.DistinctBy(sale => sale.From));
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Second_instance_takes_over_and_the_return_of_the_first_repeats_no_effect(Provider provider)
    {
        (Site office, Site first) = (await StartSiteAsync("office", provider), await StartSiteAsync("first", provider));
        first.Send(office.Address, [1]);
        await UntilEmptyAsync(first);
        await office.Machine.StopAsync();
        first.Send(office.Address, [2, 3]);
        await UntilStatesAsync(first, Enqueued, Enqueued);

        await first.Machine.CrashAsync();
        await office.StartAsync();
        Site second = await StartSiteAsync("second", database: first.Database);
        second.Send(office.Address, [4]);
        await UntilEmptyAsync(second);
        await first.StartAsync();
        await UntilAsync(() => office.Received.Count == 6);

        Assert.Equal([1, 2, 3, 4], office.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Outbox_continues_after_its_database_has_failed(Provider provider)
    {
        (Site office, Site shop) = (await StartSiteAsync("office"), await StartSiteAsync("shop", provider));
        shop.Database.Execute("""ALTER TABLE "PeerPigeonOutboxLease" RENAME TO "Away" """);
        shop.Send(office.Address, [1]);
        await UntilAsync(() => shop.Warnings.Any(warning => warning.Id == 2200));

        shop.Database.Execute("""ALTER TABLE "Away" RENAME TO "PeerPigeonOutboxLease" """);
        await UntilEmptyAsync(shop);

        Assert.Equal([1], office.Database.Booked);
    }

    [Fact]
    public async Task Row_whose_message_was_cancelled_just_before_a_restart_is_not_sent_again()
    {
        Site shop = AddSite("shop", await NewDatabaseAsync());
        shop.PollInterval = TimeSpan.FromMinutes(1);
        shop.LeaseTimeout = TimeSpan.FromMinutes(10);
        await shop.StartAsync();
        shop.Send(To.Tag("role", "absent"), [1]);
        await UntilStatesAsync(shop, Enqueued);
        await shop.Mesh.Queue.CancelAsync(shop.Database.Outbox[0].MessageId!);

        await shop.Machine.StopAsync();
        await shop.StartAsync();

        await UntilEmptyAsync(shop);
        Assert.Empty(await shop.Mesh.Queue.ListAsync(new() { State = QueueState.Waiting }));
    }

    [Fact]
    public async Task Publication_has_no_effect_because_every_replica_would_apply_it()
    {
        Site shop = await StartSiteAsync("shop");

        await shop.Mesh.PublishAsync("sales.a", 1);

        await UntilAsync(() => shop.Warnings.Any(warning => warning.Text.Contains("is a publication", StringComparison.Ordinal)));
        Assert.Empty(shop.Database.Booked);
    }

    [Fact]
    public async Task Rows_wait_for_their_own_network_after_a_switch()
    {
        Site shop = await StartSiteAsync("shop"), stranger = AddSite("stranger", await NewDatabaseAsync());
        stranger.Machine.Settings["PeerPigeon:NetworkName"] = "other";
        stranger.Machine.Settings["PeerPigeon:Tags:role"] = "office";
        await stranger.StartAsync();
        var anyOffice = To.Tag("role", "office");
        Guid[] ids = shop.Send(anyOffice, [1, 2]);
        await UntilStatesAsync(shop, Enqueued, Enqueued);
        await using Store unsaved = shop.Database.Open();
        shop.Outbox.Add(unsaved, anyOffice, "sales.a", 3);

        await shop.SwitchAsync("other");
        await unsaved.SaveChangesAsync();
        shop.Send(anyOffice, [4]);
        await UntilStatesAsync(shop, Enqueued, Enqueued, Pending);
        await UntilAsync(() => shop.Warnings.Any(warning => warning.Id == 2204));
        Assert.Equal(HealthStatus.Degraded, (await shop.CheckHealthAsync()).Status);
        Assert.True(await shop.OperateAsync((outbox, db) => outbox.DiscardAsync(db, ids[1])));
        Assert.Equal(2, shop.Database.Outbox.Length);

        await shop.SwitchAsync("chain");
        Site office = AddSite("office", await NewDatabaseAsync());
        office.Machine.Settings["PeerPigeon:Tags:role"] = "office";
        await office.StartAsync();
        await UntilEmptyAsync(shop);
        Assert.Equal([4], stranger.Database.Booked);
        Assert.Superset(new HashSet<int> { 1, 3 }, office.Database.Booked.ToHashSet());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Member_that_has_lost_its_state_directory_sends_nothing_until_that_is_back(bool wasPrivate)
    {
        Site shop = AddSite("shop", await NewDatabaseAsync());
        IDictionary<string, string?> settings = shop.Machine.Settings;
        (string state, string? key) = (settings["PeerPigeon:StatePath"]!, wasPrivate ? Transport.NetworkKey.Create(new Random(1)).ToText() : null);
        if (wasPrivate)
            settings["PeerPigeon:NetworkKey"] = key;
        MeshRoster.CreateNetwork(new()
        {
            NetworkName = "chain", NetworkKey = key, Name = "shop", StatePath = state, SignalingUrl = new(settings["PeerPigeon:SignalingUrl"]!),
        });
        settings["PeerPigeon:RequireManagedNetwork"] = "true";
        await shop.StartAsync();
        shop.Send(shop.Address, [1]);
        await UntilEmptyAsync(shop);
        await using Store unsaved = shop.Database.Open();
        shop.Outbox.Add(unsaved, shop.Address, "sales.a", 2);
        await shop.Machine.StopAsync();
        await unsaved.SaveChangesAsync();

        settings["PeerPigeon:StatePath"] = $"{state}-empty";
        settings["PeerPigeon:RequireManagedNetwork"] = "false";
        string refusal = (await Assert.ThrowsAsync<InvalidOperationException>(wasPrivate ? StartAndSendAsync : shop.StartAsync)).Message;
        Assert.Contains("managed network 'chain'", refusal, StringComparison.Ordinal);
        await shop.Machine.StopAsync();
        Assert.Equal([1], shop.Database.Booked);

        settings["PeerPigeon:StatePath"] = state;
        settings["PeerPigeon:RequireManagedNetwork"] = "true";
        await shop.StartAsync();
        await UntilEmptyAsync(shop);
        Assert.Equal([1, 2], shop.Database.Booked);

        async Task StartAndSendAsync()
        {
            await shop.StartAsync();
            shop.Send(To.All, [3]);
        }
    }

    [Fact]
    public async Task Outbox_of_a_private_network_sends_in_the_open_one_only_after_an_operator_has_allowed_it()
    {
        Site shop = AddSite("shop", await NewDatabaseAsync());
        shop.Machine.Settings["PeerPigeon:NetworkKey"] = Transport.NetworkKey.Create(new Random(1)).ToText();
        await shop.StartAsync();
        shop.Send(shop.Address, [1]);
        await UntilEmptyAsync(shop);
        await shop.Machine.StopAsync();

        shop.Machine.Settings.Remove("PeerPigeon:NetworkKey");
        shop.Machine.Settings["PeerPigeon:StatePath"] += "-empty";
        Assert.Contains("NetworkKey", (await Assert.ThrowsAsync<InvalidOperationException>(shop.StartAsync)).Message, StringComparison.Ordinal);
        await shop.Machine.StopAsync();

        shop.Database.Execute("""DELETE FROM "PeerPigeonOutboxNetwork" """);
        await shop.StartAsync();
        shop.Send(shop.Address, [3]);
        await UntilEmptyAsync(shop);
        Assert.Equal([1, 3], shop.Database.Booked);
    }

    [Fact]
    public async Task Row_that_is_saved_during_a_fallback_stays_in_the_home_network()
    {
        Site shop = AddSite("shop", await NewDatabaseAsync()), stranger = AddSite("office", await NewDatabaseAsync());
        stranger.Machine.Settings["PeerPigeon:NetworkName"] = "global";
        shop.Machine.Settings["PeerPigeon:AllowGlobalFallback"] = "true";
        shop.Machine.Settings["PeerPigeon:Fallback:Delay"] = "1 s";
        await Task.WhenAll(stranger.StartAsync(), shop.StartAsync());
        await UntilAsync(() => shop.Mesh.GetStatus().IsInFallbackMode && shop.Mesh.GetMembers().Members.Any());

        shop.Send(stranger.Address, [1]);
        await UntilAsync(() => shop.Database.Outbox[0].Error?.StartsWith(MeshErrors.UnknownPeer, StringComparison.Ordinal) == true);

        Assert.Equal("chain", shop.Database.Outbox[0].Network);
        Assert.Empty(stranger.Received);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Message_of_a_sender_whose_clock_was_years_behind_is_a_dead_letter_until_it_is_renewed(bool isWork)
    {
        Site office = AddSite("office", await NewDatabaseAsync()), shop = await StartSiteAsync("shop");
        office.Machine.Settings["PeerPigeon:Tags:role"] = "office";
        await office.StartAsync();
        shop.Clock.Error = TimeSpan.FromDays(-401);
        Guid id = shop.Send(isWork ? To.Tag("role", "office") : office.Address, [1])[0];
        shop.Clock.Error = TimeSpan.Zero;
        await UntilStatesAsync(shop, Failed);

        Assert.Matches("^dead: .* retention of 400 days", shop.Database.Outbox[0].Error);
        Assert.Empty(office.Database.Booked);

        Assert.True(await shop.OperateAsync((outbox, db) => outbox.RetryAsync(db, id, renew: true)));
        await UntilEmptyAsync(shop);
        Assert.Equal([1], office.Database.Booked);
    }

    private static void Copy(string from, string to)
    {
        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            string target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }
}
