using System.Collections.Concurrent;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Feed;
using PeerPigeon.Dashboard.Tests.Host;
using Xunit.Abstractions;

namespace PeerPigeon.Dashboard.Tests.Pages;

/// <summary>Over a slow line, no control crashes its tab, acts twice, or acts on another row.</summary>
[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class EveryControlTests(Chromium chromium, ITestOutputHelper output)
{
    private const string Token = "0123456789abcdef0123";

    private readonly ConcurrentQueue<string> _changes = new();
    private readonly List<string> _targets = [];
    private long _logged;
    private int _statements;

    [BrowserTheory, InlineData(false), InlineData(true)]
    public async Task Every_control_is_double_clicked_with_empty_and_filled_fields(bool isManaged)
    {
        await using DashboardRig stage = isManaged ? await DashboardRig.StartAdminAsync(Token) : await DashboardRig.StartOwnerAsync();
        JoinedPeer friend = isManaged ? await AddShopsAsync(stage) : await stage.JoinAsync("gaming", name: "edge-1");
        await using IAsyncDisposable handler = await AddMessagesAsync(stage.Mesh, friend.Mesh);
        await AddDocumentsAsync(stage.Mesh, friend.Mesh);
        await using CuttableProxy line = CuttableProxy.To(stage.Url, roundTrip: TimeSpan.FromMilliseconds(150));
        await using BrowserPage look = await chromium.OpenAsync(line.Url);
        await (isManaged ? look.LogInAsync(Token) : look.AliveAsync());
        WatchSettings(stage.Mesh);
        TakeEffects(stage);
        ControlCrawler crawler = new(look, () => TakeEffects(stage), _targets, friend.Mesh.PeerId.ToShortString())
        {
            Restock = () => FailMessagesAsync(stage.Mesh),
        };

        try
        {
            await crawler.VisitTabsAsync();
        }
        finally
        {
            foreach ((string kind, List<string> effects) in crawler.Effects)
                output.WriteLine($"{kind} => {string.Join(" | ", effects)}");
        }

        string[] acted = [.. crawler.Effects.Where(kind => kind.Value.Count == 1).Select(kind => kind.Key.Split(": ")[^1])];
        string[] expected = isManaged ? ["Invite", "Remove…", "Revert", "Disconnect"] : ["Switch", "work", "Disconnect", "Connect"];
        Assert.Empty(expected.Concat(["Retry", "Purge", "Cancel", "Purge failed", "Save", "Delete document", "Put", "Send"]).Except(acted));
    }

    private async Task<JoinedPeer> AddShopsAsync(DashboardRig stage)
    {
        _targets.AddRange("shop-5", "shop-6", "shop-7", "shop-8", "shop-9");
        await stage.Mesh.Roster.InviteAsync("shop-8", ["shop"]);
        await stage.Mesh.Roster.InviteAsync("shop-9", ["shop"]);
        foreach (string name in (string[])["shop-5", "shop-6"])
            await (await stage.AdmitAsync(await stage.Mesh.Roster.InviteAsync(name, ["shop"]))).DisposeAsync();
        await stage.Mesh.Roster.SetPolicyAsync("""{ "roles": { "shop": {} } }""");
        return await stage.AdmitAsync(await stage.Mesh.Roster.InviteAsync("shop-7", ["admin"]));
    }

    private async Task<IAsyncDisposable> AddMessagesAsync(IPeerPigeonMesh mesh, IPeerPigeonMesh friend)
    {
        IAsyncDisposable handler = friend.Handle<int, int>("print", (_, _) => throw new IOException("no paper"), new() { Subscriber = "printer" });
        await friend.Queue.WaitUntilSubscribedAsync();
        for (var i = 0; i < 3; i++)
            _targets.Add((await mesh.EnqueueAsync(To.Any, "scan", i, TimeSpan.FromHours(1))).MessageId);
        await FailMessagesAsync(mesh);
        await friend.SendMessageAsync(new string('x', MeshFeed.MaxText + 1));
        return handler;
    }

    private async Task<bool> FailMessagesAsync(IPeerPigeonMesh mesh)
    {
        if (mesh.GetStatus().ConnectedCount == 0 || (await mesh.Queue.GetUsageAsync()).Subscribers is not [{ Failed: 0, Waiting: 0 }])
            return false;
        for (var i = 0; i < 3; i++)
        {
            EnqueuedMessage failing = await mesh.EnqueueAsync(To.Subscribers, "print", i, TimeSpan.FromHours(1), new() { MaxAttempts = 1 });
            await Assert.ThrowsAsync<MeshException>(() => mesh.WaitForReceiptAsync(failing.MessageId));
        }

        _targets.AddRange((await mesh.Queue.ListAsync(new() { State = QueueState.Dead })).Select(message => message.MessageId));
        return true;
    }

    private async Task AddDocumentsAsync(IPeerPigeonMesh mesh, IPeerPigeonMesh friend)
    {
        foreach (string name in (string[])["note-1", "note-2", "note-3"])
        {
            _targets.Add(name);
            await mesh.Storage.StoreAsync(name, 0);
            await mesh.Storage.GrantAsync(name, friend.PeerId);
        }
    }

    private void WatchSettings(IPeerPigeonMesh mesh)
    {
        MeshStatus last = mesh.GetStatus();
        mesh.StatusChanged += (_, change) =>
        {
            MeshStatus now = change.Status;
            if (now.OriginalNetworkName != last.OriginalNetworkName)
                _changes.Enqueue($"home: {now.OriginalNetworkName}");
            if (now.AllowGlobalFallback != last.AllowGlobalFallback)
                _changes.Enqueue($"fallback: {now.AllowGlobalFallback}");
            if (now.IsActive != last.IsActive)
                _changes.Enqueue($"connected: {now.IsActive}");
            last = now;
        };
    }

    private string[] TakeEffects(DashboardRig stage)
    {
        List<string> effects = [];
        while (_changes.TryDequeue(out string? change))
            effects.Add(change);

        // A switch disconnects and connects by itself.
        if (effects.Exists(effect => effect.StartsWith("home", StringComparison.Ordinal)))
            effects.RemoveAll(effect => effect.StartsWith("connected", StringComparison.Ordinal));

        // The entries that begin with a quotation mark report a record's change to a subscription.
        MeshFeed feed = stage.State.Mesh!;
        effects.AddRange(feed.Log.Snapshot()
            .Where(entry => entry.Number > _logged && entry is { Kind: LogKind.Data or LogKind.Message, Peer: null } && !entry.Text.Contains("': "))
            .Select(entry => entry.Text));
        effects.AddRange(feed.Chat.Snapshot().Where(line => line.Number > _logged && line.IsOwn).Select(line => $"sent {line.Text}"));
        _logged = feed.NextNumber();
        if (stage.State.IsManaged)
        {
            MeshRoster.Statement[] history = [.. stage.Mesh.Roster.GetHistory()];
            effects.AddRange(history.Skip(_statements).Select(statement => statement.Description));
            _statements = history.Length;
        }

        return [.. effects];
    }
}
