using System.Text.RegularExpressions;
using Microsoft.Playwright;
using PeerPigeon.Actors;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Pages;

[Collection(InBrowser.Name)]
[Trait("Category", "Long")]
public sealed class QueueTests(Chromium chromium) : IDisposable
{
    private const string Reason = "<b>no paper</b>";

    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-queue");

    public void Dispose() => _state.Delete(recursive: true);

    [BrowserTheory, InlineData(1280, false), InlineData(390, true)]
    public async Task Messages_are_filtered_cancelled_retried_and_purged(int width, bool dark)
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(statePath: _state.FullName);
        JoinedPeer worker = await stage.JoinAsync("gaming", name: "edge-1");
        var runs = 0;
        await using IAsyncDisposable handler = worker.Mesh.Handle<int, int>(
            "print", (_, _) => throw new InvalidOperationException($"{Reason} {Interlocked.Increment(ref runs)}"));
        await stage.Mesh.EnqueueAsync(To.Tag("role", "player"), "print", 1, TimeSpan.FromHours(1), new() { MaxAttempts = 1 });
        EnqueuedMessage[] waiting = new EnqueuedMessage[50];
        for (var i = 0; i < waiting.Length; i++)
            waiting[i] = await stage.Mesh.EnqueueAsync(To.Any, "scan", i, TimeSpan.FromHours(1));

        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/queue", width, dark)).AliveAsync();
        await BrowserPage.ContainsTextAsync(look.Test("queued"), $"{Reason} 1");
        await BrowserPage.ContainsTextAsync(look.Page.Locator("#outgoing"), "50 waiting");
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));
        Assert.True(await look.Page.EvaluateAsync<bool>("() => document.documentElement.scrollWidth <= innerWidth"));
        Assert.True(await look.Page.EvaluateAsync<bool>("() => [...document.querySelectorAll('.scroll')].every(e => e.scrollWidth <= e.clientWidth)"));

        await look.UseAsync(look.Button("Later"));
        await BrowserPage.ContainsTextAsync(look.Test("queued"), waiting[^1].MessageId);
        await look.UseAsync(look.Button("Cancel"));
        await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Dialog), waiting[^1].MessageId);
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));
        await look.UseAsync(look.Button("Cancel it"));
        await BrowserPage.ContainsTextAsync(look.Test("queued"), "cancelled");
        await BrowserPage.ContainsTextAsync(look.Test("queued"), "content erased");
        await Assertions.Expect(look.Test("queue-result")).ToBeFocusedAsync();

        await look.UseAsync(look.Button("role=player"));
        await look.UseAsync(look.Button("Retry"));
        await BrowserPage.ContainsTextAsync(look.Test("queued"), $"{Reason} 2");
        await Assertions.Expect(look.Test("queued").Locator("tr")).ToHaveCountAsync(1);
        await look.UseAsync(look.Button(dark ? "Purge" : "Purge failed"));
        await Assertions.Expect(look.Page.GetByRole(AriaRole.Dialog)).ToBeVisibleAsync();
        await look.UseAsync(look.Dialog.Locator(".primary"));
        await BrowserPage.ContainsTextAsync(look.Test("queue-result"), "Purged");
        Assert.Empty(await stage.Mesh.Queue.ListAsync(new() { State = QueueState.Dead }));
        Assert.Empty(look.Errors);
    }

    [BrowserFact]
    public async Task Bulk_purge_touches_only_the_failed_messages_that_it_has_counted()
    {
        await using DashboardRig stage = await DashboardRig.StartAsync(statePath: _state.FullName);
        JoinedPeer worker = await stage.JoinAsync("gaming", name: "edge-1");
        await using IAsyncDisposable handler = worker.Mesh.Handle<string, int>("print.*", (_, _) => throw new IOException(Reason));
        EnqueuedMessage waiting = await stage.Mesh.EnqueueAsync(To.Any, "scan.bill", Reason, TimeSpan.FromHours(1));
        string[] kept = [waiting.MessageId, await FailAsync("print.label"), await FailAsync("fax.bill", TimeSpan.FromSeconds(1))];
        await Task.WhenAll(FailAsync("print.bill"), FailAsync("print.bill"));
        await using BrowserPage look = await (await chromium.OpenAsync($"{stage.Url}/queue")).AliveAsync();
        ILocator rows = look.Test("queued").Locator("tr"), search = look.Page.GetByLabel("Search messages");

        await search.FillAsync(waiting.MessageId);
        await Assertions.Expect(rows).ToHaveTextAsync([new Regex("scan.bill.*any member", RegexOptions.Singleline, TimeSpan.FromSeconds(1))]);
        await look.Button("Content").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Page.GetByLabel("Content"), Reason);
        await look.Button("Purge failed").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Test("queue-result"), "There are no failed messages");

        await search.FillAsync("BILL");
        await look.Page.GetByLabel("State").SelectOptionAsync("dead");
        await Assertions.Expect(rows).ToContainTextAsync(["print.bill", "print.bill"]);
        await look.Button("Purge failed").ClickAsync();
        await BrowserPage.ContainsTextAsync(look.Dialog, "Purge 2 failed messages?");
        string later = await FailAsync("print.bill");
        await look.Dialog.Locator(".primary").ClickAsync();

        await BrowserPage.ContainsTextAsync(look.Test("queue-result"), "Purged 2 failed messages.");
        Assert.Equal(
            [.. kept, later], (await stage.Mesh.Queue.ListAsync()).Where(message => message.HasContent).Select(message => message.MessageId));

        async Task<string> FailAsync(string topic, TimeSpan? lifetime = null)
        {
            EnqueuedMessage sent = await stage.Mesh.EnqueueAsync(To.Any, topic, "x", lifetime ?? TimeSpan.FromHours(1), new() { MaxAttempts = 1 });
            await Assert.ThrowsAsync<MeshException>(() => stage.Mesh.WaitForReceiptAsync(sent.MessageId));
            return sent.MessageId;
        }
    }

    [BrowserTheory, InlineData(1280, false), InlineData(390, true)]
    public async Task Failures_of_one_subscriber_are_resent_and_it_is_deleted(int width, bool isRoom)
    {
        const string Markup = "<b>billing</b>";
        await using DashboardRig stage = await DashboardRig.StartAsync(
            options => options.AuthorizeRoom = (_, _) => ValueTask.FromResult(true), statePath: isRoom ? null : _state.FullName);
        MeshOptions room = new() { SignalingUrl = new Uri(stage.HubUrl), AllowGlobalFallback = false, StatePath = _state.FullName };
        IPeerPigeonMesh publisher = isRoom ? (await stage.State.Registry!.OpenAsync("acme", room)).Mesh : stage.Mesh;
        JoinedPeer replica = await stage.JoinAsync(isRoom ? "acme" : "gaming", name: "edge-1");
        IAsyncDisposable billing = FailAs(Markup);
        await using IAsyncDisposable other = FailAs(new string('W', 64));
        await replica.Mesh.Queue.WaitUntilSubscribedAsync();
        EnqueuedMessage sent = await publisher.EnqueueAsync(To.Subscribers, "order.paid", 1, TimeSpan.FromHours(1), new() { MaxAttempts = 1 });
        await Assert.ThrowsAsync<MeshException>(() => publisher.WaitForReceiptAsync(sent.MessageId));

        string url = isRoom ? $"{stage.Url}/rooms/acme/queue" : $"{stage.Url}/queue";
        await using BrowserPage look = await (await chromium.OpenAsync(url, width, isRoom)).AliveAsync();
        ILocator row = look.Test("subscribers").Locator("tr").First;
        await BrowserPage.ContainsTextAsync(row, Markup);
        await BrowserPage.ContainsTextAsync(row, "edge-1");
        Assert.Equal("", await AccessibilityTests.ViolationsAsync(look.Page));
        Assert.True(await look.Page.EvaluateAsync<bool>("() => document.documentElement.scrollWidth <= innerWidth"));
        await ConfirmAsync("Delete");
        await BrowserPage.ContainsTextAsync(look.Test("subscriber-result"), "still handles");

        await billing.DisposeAsync();
        await BrowserPage.ContainsTextAsync(row, "none");
        await ConfirmAsync("Resend failed");
        await BrowserPage.ContainsTextAsync(look.Test("subscriber-result"), "Resent 1 failed message");
        Assert.Equal([0, 1], (await publisher.Queue.GetUsageAsync()).Subscribers.Select(subscriber => subscriber.Failed));
        await ConfirmAsync("Delete");
        await BrowserPage.ContainsTextAsync(look.Test("subscriber-result"), $"Deleted the subscriber {Markup}");
        await Assertions.Expect(look.Test("subscribers").Locator("tr")).ToHaveCountAsync(1);
        Assert.Empty(look.Errors);

        IAsyncDisposable FailAs(string subscriber) =>
            replica.Mesh.Handle<int, int>("order.*", (_, _) => throw new IOException(Reason), new() { Subscriber = subscriber });

        async Task ConfirmAsync(string button)
        {
            await look.UseAsync(row.GetByRole(AriaRole.Button, new() { Name = button }));
            await BrowserPage.ContainsTextAsync(look.Page.GetByRole(AriaRole.Dialog), Markup);
            await look.UseAsync(look.Dialog.Locator(".primary"));
        }
    }
}
