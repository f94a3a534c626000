using System.Collections.Concurrent;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;
using PeerPigeon.EntityFrameworkCore;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>A host whose rooms have an outbox. The user may open all but "secret".</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class OutboxPageTests(Chromium chromium) : IDisposable
{
    private const string Reason = "<b>no such customer</b>", Past = "2020-01-01T00:00";

    private static readonly string[] Rooms = ["acme", "globex", "secret"];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pigeon-outbox");
    private readonly ConcurrentQueue<(string Room, bool IsReplay)> _handled = [];
    private volatile bool _rejects;

    public void Dispose() => _folder.Delete(recursive: true);

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Failed_events_are_found_by_time_and_resent_in_the_rooms_of_the_user(int width)
    {
        _rejects = true;
        await using DashboardRig rig = await StartAsync(OutboxState.Failed);
        _rejects = false;
        await using BrowserPage look = await (await chromium.OpenAsync($"{rig.Url}/rooms", width)).AliveAsync();
        ILocator until = look.Page.GetByLabel("Before (UTC)");

        await until.FillAsync(Past);
        await look.UseAsync(look.Button("Find failed"));
        await BrowserPage.ContainsTextAsync(look.Test("failures-result"), "Found 0 failed messages in 2 rooms.");
        await until.FillAsync("");
        await look.Page.GetByLabel("Since (UTC)").FillAsync(Past);
        await look.UseAsync(look.Button("Find failed"));
        await Assertions.Expect(look.Test("failures").Locator("tr")).ToContainTextAsync([Reason, Reason]);
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));
        Assert.True(await look.Page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"));
        await look.UseAsync(look.Button("Resend failed"));
        await BrowserPage.ContainsTextAsync(look.Dialog, "since 2020-01-01 00:00 UTC in 2 rooms");
        await look.UseAsync(look.Dialog.Locator(".primary"));

        await BrowserPage.ContainsTextAsync(look.Test("failures-result"), "Resent 2 failed messages.");
        await UntilAsync(() => _handled.Count == 2);
        Assert.Equal([("acme", false), ("globex", false)], _handled.Order());
        Assert.Empty(look.Errors);
    }

    [BrowserTheory, InlineData(1280), InlineData(390)]
    public async Task Replay_is_started_shown_and_cancelled(int width)
    {
        await using DashboardRig rig = await StartAsync(OutboxState.Handled);
        await using BrowserPage look = await (await chromium.OpenAsync($"{rig.Url}/rooms/acme/queue", width)).AliveAsync();

        await ReplayAsync("billing");
        await UntilAsync(() => _handled.Any(one => one.IsReplay));
        await ReplayAsync("search");
        await BrowserPage.ContainsTextAsync(look.Test("subscribers").Locator("tr").Last, "Replay: starting");
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));
        Assert.True(await look.Page.EvaluateAsync<bool>("document.documentElement.scrollWidth <= innerWidth"));
        await look.UseAsync(look.Button("Cancel replay").Last);

        await BrowserPage.ContainsTextAsync(look.Test("subscriber-result"), "Cancelled the replay of search.");
        Assert.Equal([("acme", true)], _handled.Where(one => one.IsReplay));
        Assert.Empty(look.Errors);

        async Task ReplayAsync(string subscriber)
        {
            await look.Page.GetByLabel("Subscriber", new() { Exact = true }).FillAsync(subscriber);
            await look.Page.GetByLabel("Replay from").FillAsync(Past);
            await look.UseAsync(look.Button("Replay"));
            await look.UseAsync(look.Dialog.Locator(".primary"));
            await BrowserPage.ContainsTextAsync(look.Test("replay-result"), $"Requested the replay of {subscriber}.");
        }
    }

    private static Task UntilAsync(Func<bool> condition) => Polling.UntilAsync(condition, TimeSpan.FromMinutes(1), "outcome");

    /// <summary>Publishes an event in each room, and waits until its row has a state.</summary>
    private async Task<DashboardRig> StartAsync(OutboxState state)
    {
        string connection = new SqliteConnectionStringBuilder { DataSource = Path.Combine(_folder.FullName, "shop.db"), Pooling = false }.ToString();
        await using (Shop db = new(new DbContextOptionsBuilder<Shop>().UseSqlite(connection).Options))
            await db.Database.EnsureCreatedAsync();
        DashboardRig rig = await DashboardRig.StartAsync(
            options => options.AuthorizeRoom = (_, room) => ValueTask.FromResult(room != "secret"),
            host: host => host.Services.AddSqlite<Shop>(connection).AddMeshOutbox<Shop>(outbox => outbox.KeepEvents = TimeSpan.FromDays(1)));
        await Task.WhenAll(Rooms.Select(PublishAsync));
        return rig;

        async Task PublishAsync(string name)
        {
            MeshRegistry registry = rig.State.Registry!;
            MeshHandle room = await registry.OpenAsync(name, new MeshOptions { NetworkName = name, SignalingUrl = new Uri(rig.HubUrl) });
            room.AddHandler("paid", (TopicMessage<int> order) => Bill(name, order), new() { Subscriber = "billing" });
            await room.Mesh.Queue.WaitUntilSubscribedAsync();
            await using AsyncServiceScope scope = registry.CreateScope(name);
            Shop db = scope.ServiceProvider.GetRequiredService<Shop>();
            Guid id = scope.ServiceProvider.GetRequiredService<MeshOutbox<Shop>>().Add(db, To.Subscribers, "paid", 1);
            await db.SaveChangesAsync();
            await UntilAsync(() => db.Set<OutboxMessage>().Any(row => row.Id == id && row.State == state));
        }
    }

    private void Bill(string room, TopicMessage<int> order)
    {
        if (_rejects)
            order.Reject(Reason);
        else
            _handled.Enqueue((room, order.IsReplay));
    }

    private sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
    {
        protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddMeshOutbox();
    }
}
