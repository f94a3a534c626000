using System.Diagnostics;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;
using static PeerPigeon.EntityFrameworkCore.OutboxState;

namespace PeerPigeon.EntityFrameworkCore.Tests;

public sealed class OutboxTests(Postgres postgres) : DatabaseSpec(postgres)
{
    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Saved_messages_arrive_in_order_and_their_rows_are_deleted(Provider provider)
    {
        (Site office, Site shop) = (await StartSiteAsync("office", provider), await StartSiteAsync("shop", provider));
        int[] numbers = [.. Enumerable.Range(1, OutboxTable.PageSize + 10)];

        Guid[] ids = shop.Send(office.Address, numbers, options: new() { Headers = new Dictionary<string, string> { ["till"] = "3" } });
        await UntilEmptyAsync(shop);

        Assert.Equal(numbers, office.Database.Booked);
        TopicMessage<int> first = office.Received.First();
        Assert.Equal($"outbox/{ids[0]}", first.DeduplicationKey);
        Assert.Equal([new("till", "3")], first.Headers);
        Assert.Equal(HealthStatus.Healthy, (await shop.CheckHealthAsync()).Status);
    }

    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Rows_that_are_enqueued_together_get_the_ids_of_their_own_messages(Provider provider)
    {
        Site shop = await StartSiteAsync("shop", provider);

        shop.Send(To.Any, Enumerable.Range(0, 37), "unhandled");
        await UntilStatesAsync(shop, [.. Enumerable.Repeat(Enqueued, 37)]);

        foreach ((int number, OutboxMessage row) in shop.Database.Outbox.Index())
            Assert.Equal(number, (await shop.Mesh.Queue.GetContentAsync(row.MessageId!)).ValueAs<int>());
    }

    [Theory, OnSqlite, OnPostgres]
    public async Task Message_is_sent_only_if_the_row_beside_it_is_saved(Provider provider)
    {
        (Site office, Site shop) = (await StartSiteAsync("office"), await StartSiteAsync("shop", provider));

        Save(1);
        Assert.Throws<DbUpdateException>(() => Save(2));
        await UntilEmptyAsync(shop);

        Assert.Equal([1], shop.Database.Booked);
        Assert.Equal([1], office.Database.Booked);

        void Save(int number) => shop.Database.Use(db =>
        {
            shop.Outbox.Add(db, office.Address, "sales.a", number);
            db.Add(new Booking(number) { Id = 7 });
            return db.SaveChanges();
        });
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Row_that_accepts_a_changed_id_frees_the_rows_before_it()
    {
        (Site old, Site shop) = (await StartSiteAsync("office"), await StartSiteAsync("shop"));
        shop.Send(old.Address, [1]);
        await UntilEmptyAsync(shop);
        await old.Machine.StopAsync();
        Site successor = AddSite("successor", await NewDatabaseAsync(Provider.Sqlite));
        successor.Machine.Settings["PeerPigeon:Name"] = "office";
        await successor.StartAsync();
        await UntilAsync(() => shop.Mesh.FindMembers(successor.Mesh.PeerId).Count > 0);
        shop.Send(old.Address, [2]);
        await UntilAsync(() => shop.Database.Outbox.Any(row => row.Error?.StartsWith(MeshErrors.NameChanged, StringComparison.Ordinal) == true));

        shop.Send(old.Address, [3], options: new() { AcceptChangedId = true });
        await UntilEmptyAsync(shop);

        Assert.Equal([2, 3], successor.Database.Booked);
    }

    [Theory, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Transaction_that_commits_after_a_later_one_is_not_missed(Provider provider)
    {
        (Site office, Site shop) = (await StartSiteAsync("office"), await StartSiteAsync("shop", provider));
        await using Store slow = shop.Database.Open();
        TaskCompletionSource saved = new(TaskCreationOptions.RunContinuationsAsynchronously), overtaken = new();
        Task transaction = slow.Database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await slow.Database.BeginTransactionAsync();
            shop.Outbox.Add(slow, office.Address, "sales.a", 1);
            await slow.SaveChangesAsync();
            saved.SetResult();
            await overtaken.Task;
            await slow.Database.CommitTransactionAsync();
        });
        await saved.Task.WaitAsync(HangGuard);
        shop.Send(office.Address, [2]);
        await UntilEmptyAsync(shop);
        overtaken.SetResult();
        await transaction;
        await UntilEmptyAsync(shop);

        Assert.Equal([2, 1], office.Database.Booked);
    }

    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Failed_messages_keep_their_rows_until_they_are_retried_or_discarded(Provider provider)
    {
        (Site office, Site shop) = (await StartSiteAsync("office", provider), await StartSiteAsync("shop", provider));
        office.OnBooking = sale => sale.Reject(sale.Value % 2 == 0 ? "a bad version" : throw new InvalidOperationException("a bug"));
        Guid[] ids = shop.Send(office.Address, [1, 2, 3, 4, 5], options: new() { MaxAttempts = 1 });
        await UntilStatesAsync(shop, Failed, Failed, Failed, Failed, Failed);

        Assert.Empty(office.Database.Booked);
        Assert.Equal(
            ["dead: System.InvalidOperationException: a bug", "rejected: a bad version"], shop.Database.Outbox[..2].Select(row => row.Error));
        Assert.StartsWith("5 outbox messages have failed", (await shop.CheckHealthAsync()).Description, StringComparison.Ordinal);

        office.OnBooking = null;
        await shop.Mesh.Queue.RetryAsync(shop.Database.Outbox[0].MessageId!);
        await UntilStatesAsync(shop, Failed, Failed, Failed, Failed);
        Assert.True(await shop.OperateAsync((outbox, db) => outbox.DiscardAsync(db, ids[2])));
        Assert.Equal(3, await shop.OperateAsync((outbox, db) => outbox.RetryAllAsync(db)));
        await UntilEmptyAsync(shop);

        Assert.Equal([1, 2, 4, 5], office.Database.Booked);
        Assert.Empty(await shop.Mesh.Queue.ListAsync(new() { State = QueueState.Dead }));
        Assert.False(await shop.OperateAsync((outbox, db) => outbox.RetryAsync(db, ids[0])));
        Assert.False(await shop.OperateAsync((outbox, db) => outbox.DiscardAsync(db, ids[0])));
    }

    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Failed_message_is_sent_with_a_corrected_value_under_its_key(Provider provider)
    {
        (Site office, Site shop) = (await StartSiteAsync("office"), await StartSiteAsync("shop", provider));
        Guid id = await shop.OperateAsync(async (outbox, db) =>
        {
            Guid added = outbox.Add(db, office.Address, "sales.a", "seven");
            await db.SaveChangesAsync();
            return added;
        });
        await UntilStatesAsync(shop, Failed);

        Assert.True(await shop.OperateAsync((outbox, db) => outbox.ReplaceAsync(db, id, 7)));
        Assert.False(await shop.OperateAsync((outbox, db) => outbox.ReplaceAsync(db, id, 8)));
        await UntilEmptyAsync(shop);

        Assert.Equal([7], office.Database.Booked);
        Assert.Equal($"outbox/{id}", office.Received.Single().DeduplicationKey);
    }

    [Fact]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    public async Task Message_that_keeps_failing_without_an_attempt_limit_is_reported_until_it_is_handled()
    {
        Site shop = await StartSiteAsync("shop");      // it is its own worker
        shop.OnBooking = _ => throw new InvalidOperationException("a bug");
        shop.Send(To.Any, [1]);
        await UntilAsync(() => shop.Warnings.Any(warning => warning.Id == 2206));

        HealthReportEntry health = await shop.CheckHealthAsync();
        Assert.Equal((HealthStatus.Degraded, 1), (health.Status, (int)health.Data["outbox.failing"]));
        Assert.EndsWith("a bug); fix their receiver", health.Description, StringComparison.Ordinal);

        shop.OnBooking = null;
        await UntilEmptyAsync(shop);
        Assert.Equal(HealthStatus.Healthy, (await shop.CheckHealthAsync()).Status);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "Commit")]
    public async Task Message_to_all_keeps_its_row_until_each_has_handled_it_once(bool isByTag)
    {
        Site office = await StartSiteAsync("office");
        Site good = AddSite("good", await NewDatabaseAsync()), bad = AddSite("bad", await NewDatabaseAsync());
        good.Machine.Settings["PeerPigeon:Tags:role"] = bad.Machine.Settings["PeerPigeon:Tags:role"] = "shop";
        bad.OnBooking = _ => throw new InvalidOperationException("a bug");
        await Task.WhenAll(good.StartAsync(), bad.StartAsync());
        await UntilAsync(() => office.Mesh.GetMembers().Members.Count(member => member.Tags.Count > 0) == 2);

        await office.OperateAsync((outbox, db) =>
        {
            CallOptions once = new() { MaxAttempts = 1 };
            _ = isByTag ? outbox.AddForAll(db, To.Tag("role", "shop"), "sales.a", 1, once) : outbox.Add(db, To.All, "sales.a", 1, once);
            return db.SaveChangesAsync();
        });
        await UntilStatesAsync(office, Failed);
        bad.OnBooking = null;
        await office.OperateAsync((outbox, db) => outbox.RetryAllAsync(db));
        await UntilEmptyAsync(office);

        Assert.All([good, bad], shop => Assert.Equal([1], shop.Database.Booked));
    }

    [Theory]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Message_to_all_of_an_offline_sender_keeps_its_row_only_if_it_has_missed_a_member(bool hasJoined)
    {
        List<Site> shops = [await StartSiteAsync("known")];
        Site office = await StartSiteAsync("office");
        office.Send(shops[0].Address, [1]);
        await UntilEmptyAsync(office);
        await office.Mesh.DisconnectAsync();
        if (hasJoined)
        {
            shops.Add(await StartSiteAsync("joined"));
            await UntilAsync(() => shops[1].Mesh.GetMembers().Members.Length == 1);
        }

        office.Send(To.All, [2]);
        await UntilStatesAsync(office, Enqueued);
        await office.Mesh.ConnectAsync();
        if (hasJoined)
        {
            await UntilAsync(() => office.Mesh.GetMembers().Members.Count(member => member.Name is not null) == 2);
            await UntilStatesAsync(office, Failed);
            Assert.Empty(shops[1].Database.Booked);
            await office.OperateAsync((outbox, db) => outbox.RetryAllAsync(db));
        }

        await UntilEmptyAsync(office);
        Assert.All(shops, shop => Assert.Single(shop.Database.Booked, 2));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Message_to_all_keeps_its_row_if_the_sender_cannot_know_every_member()
    {
        Site office = AddSite("office", await NewDatabaseAsync()), shop = AddSite("shop", await NewDatabaseAsync());
        (office.Machine.Settings["PeerPigeon:NodeType"], shop.Machine.Settings["PeerPigeon:NodeType"]) = ("Server", "Leaf");
        await Task.WhenAll(office.StartAsync(), shop.StartAsync());

        Guid id = shop.Send(To.All, [1])[0];
        await UntilStatesAsync(shop, Failed);

        Assert.Equal([1], office.Database.Booked);
        Assert.Contains("may have other members", (await shop.CheckHealthAsync()).Description, StringComparison.Ordinal);
        await shop.OperateAsync((outbox, db) => outbox.DiscardAsync(db, id));
        await UntilEmptyAsync(shop);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("global")]
    [Trait("Tier", "Commit")]
    public async Task Row_for_the_global_network_is_saved_only_if_an_option_names_it(string? network)
    {
        Site office = AddSite("office", await NewDatabaseAsync());
        office.Machine.Settings.Remove("PeerPigeon:NetworkName");
        office.Machine.Settings.Remove("PeerPigeon:AllowGlobalFallback");
        if (network is not null)
            office.Machine.Settings["PeerPigeon:NetworkName"] = network;
        await office.StartAsync();

        Exception? error = Record.Exception(() => office.Send(To.Tag("role", "shop"), [1]));

        Assert.Equal(network is null ? typeof(InvalidOperationException) : null, error?.GetType());
        Assert.Equal(network, office.Database.Outbox.SingleOrDefault()?.Network);
        Assert.Equal(network is null, (await office.CheckHealthAsync()).Description!.Contains("StatePath", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Waiting_message_never_expires_and_can_be_discarded_or_cancelled()
    {
        Site shop = await StartSiteAsync("shop");
        Guid[] ids = shop.Send(To.Tag("role", "printer"), [1, 2]);
        await UntilStatesAsync(shop, Enqueued, Enqueued);
        IReadOnlyList<QueuedMessage> waiting = await shop.Mesh.Queue.ListAsync();

        await shop.OperateAsync((outbox, db) => outbox.DiscardAsync(db, ids[0]));
        await shop.Mesh.Queue.CancelAsync(waiting[1].MessageId);
        await UntilEmptyAsync(shop);

        Assert.Equal([QueueState.Cancelled, QueueState.Cancelled], (await shop.Mesh.Queue.ListAsync()).Select(message => message.State));
        Assert.All(waiting, message => Assert.Equal(DateTimeOffset.MaxValue, message.ExpiresAt));
    }

    [Theory, OnSqlite, OnPostgres]
    [Trait("Tier", "Commit")]
    public async Task Unknown_addressee_and_invalid_rows_hold_back_no_other_message(Provider provider)
    {
        (Site office, Site shop) = (await StartSiteAsync("office"), await StartSiteAsync("shop", provider));
        shop.Send(To.Name("branch"), [1, 2]);
        shop.Database.Use(db =>
        {
            Array.ForEach([3, 4, 5, 6], number => shop.Outbox.Add(db, office.Address, "sales.a", number));
            OutboxMessage[] rows = [.. db.ChangeTracker.Entries<OutboxMessage>().Select(entry => entry.Entity).OrderBy(row => row.Payload[0])];
            (rows[0].Options, rows[1].Topic, rows[2].Addressee) = ("{", "sales..a", "any:everybody");
            return db.SaveChanges();
        });

        await UntilStatesAsync(shop, Pending, Pending, Failed, Failed, Failed);
        await UntilAsync(() => shop.Warnings.Any(warning => warning.Id == 2201 && warning.Text.Contains("'branch'", StringComparison.Ordinal)));
        Assert.Equal([6], office.Database.Booked);
        Assert.Contains("unknown_peer", (await shop.CheckHealthAsync()).Description, StringComparison.Ordinal);

        Site branch = await StartSiteAsync("branch");
        await UntilStatesAsync(shop, Failed, Failed, Failed);
        Assert.Equal([1, 2], branch.Database.Booked);
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Small_message_does_not_overtake_one_that_the_quota_has_no_room_for()
    {
        Site office = await StartSiteAsync("office"), shop = AddSite("shop", await NewDatabaseAsync());
        shop.Machine.Settings["PeerPigeon:Storage:QueueAddresseeBytes"] = "20000";
        await shop.StartAsync();
        shop.Send(office.Address, [1]);
        await UntilEmptyAsync(shop);
        await office.Machine.StopAsync();

        shop.Send(office.Address, [2, 3], options: new() { Headers = new Dictionary<string, string> { ["large"] = RandomText(12_000) } });
        shop.Send(office.Address, [4]);
        await UntilAsync(() => shop.Database.Outbox[1].Error?.StartsWith(MeshErrors.StoreFull, StringComparison.Ordinal) == true);
        Assert.Equal([Enqueued, Pending, Pending], shop.Database.Outbox.Select(row => row.State));

        await office.StartAsync();
        await UntilEmptyAsync(shop);
        Assert.Equal([1, 2, 3, 4], office.Database.Booked);

        // Text that compression cannot shrink much.
        static string RandomText(int length) => new(new Random(1).GetItems<char>([.. Enumerable.Range(33, 94).Select(code => (char)code)], length));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Forbidden_topic_waits_for_the_policy_and_holds_back_only_strict_messages()
    {
        Site office = AddSite("office", await NewDatabaseAsync()), shop = AddSite("shop", await NewDatabaseAsync());
        office.Machine.CreateNetwork("chain");
        await office.StartAsync();
        await SetPolicyAsync("sales.a");
        shop.Machine.Settings["PeerPigeon:Invitation"] = await office.Mesh.Roster.InviteAsync("shop", ["shop"]);
        await shop.StartAsync();
        await UntilAsync(() => shop.Mesh.Roster.GetSnapshot().Policy is not null);

        shop.Send(office.Address, [1, 2], "sales.b");
        shop.Send(office.Address, [3]);
        shop.Send(office.Address, [4], options: new() { StrictOrder = true });
        await UntilStatesAsync(shop, Pending, Pending, Pending);
        Assert.StartsWith(MeshErrors.Forbidden, shop.Database.Outbox[0].Error, StringComparison.Ordinal);

        await SetPolicyAsync("sales.*");
        await UntilEmptyAsync(shop);
        Assert.Equal([3, 1, 2, 4], office.Database.Booked);

        Task SetPolicyAsync(string topic) => office.Mesh.Roster.SetPolicyAsync(
            $$"""{ "roles": { "shop": { "publish": ["{{topic}}"] } } }""");
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Handler_continues_the_trace_in_which_the_message_was_added()
    {
        using ActivityListener listener = new()
        {
            ShouldListenTo = source => source.Name == MeshActivities.SourceName, Sample = (ref _) => ActivitySamplingResult.AllData,
        };
        ActivitySource.AddActivityListener(listener);
        (Site office, Site shop) = (await StartSiteAsync("office"), await StartSiteAsync("shop"));
        List<ActivityTraceId?> added = [];
        List<ActivityTraceId?> seen = [];
        office.OnBooking = _ => seen.Add(Activity.Current?.TraceId);

        // One row goes alone, and then three share a commit.
        foreach (int count in (int[])[1, 3])
        {
            await using Store db = shop.Database.Open();
            for (var number = 0; number < count; number++)
            {
                using Activity sale = new Activity("sale").Start();
                added.Add(sale.TraceId);
                shop.Outbox.Add(db, office.Address, "sales.a", number);
            }

            await db.SaveChangesAsync();
            await UntilEmptyAsync(shop);
        }

        Assert.Equal(added, seen);
    }

    [Fact]
    public async Task Message_that_could_never_be_sent_is_refused_before_it_is_saved()
    {
        Site shop = await StartSiteAsync("shop");
        await using Store db = shop.Database.Open();
        CallOptions full = new() { Headers = new Dictionary<string, string> { ["x"] = new('y', 16_128) } };

        Assert.Equal(MeshErrors.BadTopic, Assert.Throws<MeshException>(() => shop.Outbox.Add(db, To.Any, "sales.*", 1)).Code);
        Assert.Equal(MeshErrors.TooLarge, Assert.Throws<MeshException>(() => shop.Outbox.Add(db, To.Any, "a", new byte[1 << 20])).Code);
        Assert.Throws<ArgumentException>(() => shop.Outbox.Add(db, To.Any, "a", 1, full));
        Assert.Empty(db.ChangeTracker.Entries());
    }

    [Fact]
    public void Every_kind_of_addressee_is_stored_exactly() => Assert.All(
        [To.Any, To.Name("office"), To.Role("office"), To.Tag("site", "a:b=c"), To.Parse(new string('a', 40))],
        to => Assert.Equal((to, false), StoredAddressee.Parse(StoredAddressee.Format(to, isForAll: false))));

    [Fact]
    public async Task Options_are_stored_exactly_and_add_no_time_limit()
    {
        Site shop = await StartSiteAsync("shop");
        CallOptions[] given =
        [
            new(),
            new() { MaxAttempts = 3, StrictOrder = true, AcceptChangedId = true, WorkTimeout = TimeSpan.FromMinutes(5), CancelOnWorkTimeout = false },
        ];
        Array.ForEach(given, options => shop.Send(To.Name("absent"), [1], options: options));

        foreach ((CallOptions options, OutboxMessage row) in given.Zip(shop.Database.Outbox))
        {
            CallOptions read = StoredOptions.Parse(row.Options).ToCallOptions(row, network: default);
            Assert.Equal(
                (options.MaxAttempts, options.StrictOrder, options.AcceptChangedId), (read.MaxAttempts, read.StrictOrder, read.AcceptChangedId));
            Assert.Equal(options.CancelOnWorkTimeout, read.CancelOnWorkTimeout);
            Assert.Equal(options == given[1], read == read with { WorkTimeout = TimeSpan.FromMinutes(5) });
        }
    }

    [Fact]
    public async Task Host_does_not_start_if_the_model_lacks_the_tables()
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        World.AddMachine("shop").Attach(builder);
        builder.Services.AddPeerPigeon(builder.Configuration).AddSqlite<Plain>("Data Source=:memory:").AddMeshOutbox<Plain>();
        using IHost host = builder.Build();

        InvalidOperationException error = await Assert.ThrowsAsync<InvalidOperationException>(() => host.StartAsync());

        Assert.Contains("modelBuilder.AddMeshOutbox()", error.Message, StringComparison.Ordinal);
    }

    private sealed class Plain(DbContextOptions<Plain> options) : DbContext(options);
}
