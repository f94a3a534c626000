using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using PeerPigeon.Actors;
using PeerPigeon.AspNetCore;
using PeerPigeon.AspNetCore.Tests;
using PeerPigeon.Dashboard.Tests.Host;

namespace PeerPigeon.Dashboard.Tests.Gateway;

/// <summary>The module that the gateway serves. The page has a <c>room</c>, and <c>note</c>, which records a value as JSON.</summary>
[Collection(InBrowser.Name)]
[Trait("Tier", "Commit")]
public sealed class ClientTests(Chromium chromium) : IAsyncLifetime
{
    private const string Html = """
        <!DOCTYPE html><link rel="icon" href="data:,"><script src="/signalr.js"></script>
        <script type="module">
          import { connect } from '/pages/client.js';
          window.notes = [];
          window.note = value => notes.push(JSON.stringify(value));
          window.failure = error => `${error.code} ${error.mayHaveRun}`;
          window.room = connect('/pages', { room: 'acme', accessTokenFactory: () => 'anna' });
        </script>
        """;

    private readonly PageReplica _replica = new() { Map = (web, _) => MapPage(web) };
    private MeshHandle _room = null!;
    private CuttableProxy _line = null!;
    private BrowserPage _tab = null!;
    private int _state;

    internal static string SignalR => Path.Combine(NpmPackage.Folder, "node_modules/@microsoft/signalr/dist/browser/signalr.min.js");

    public async Task InitializeAsync()
    {
        await _replica.StartAsync();
        _room = await _replica.OpenAsync("acme", room => room.AddHandler("state", (TopicMessage<object?> _) => Volatile.Read(ref _state)));
        _line = CuttableProxy.To(_replica.Url);
        _tab = await chromium.OpenAsync(_line.Url);
        await _tab.Page.WaitForFunctionAsync("() => room.getStatus().connected");
    }

    public async Task DisposeAsync()
    {
        await _tab.DisposeAsync();
        await _line.DisposeAsync();
        await _replica.DisposeAsync();
    }

    [BrowserFact]
    public async Task Listeners_share_a_subscription_and_end_separately()
    {
        await RunAsync("""
            const stop = room.subscribe('chat.*', () => { note('first'); throw new Error('a faulty listener'); });
            room.subscribe('chat.*', ({ topic, value, user }) => { note([topic, value, user]); stop(); });
            await room.publish('chat.a', { text: '<b>é</b>' });
            await room.publish('chat.b');
            """);

        await ExpectNotesAsync("\"first\"", """["chat.a",{"text":"<b>é</b>"},"anna"]""", """["chat.b",null,"anna"]""");
    }

    [BrowserFact]
    public async Task Live_view_reloads_after_a_message_and_after_a_reconnection_that_lost_the_last_one()
    {
        await RunAsync("room.live('changed', 'state', note, { refreshMs: 3600000 });");
        await ExpectNotesAsync("0");
        await ChangeStateAsync(1);
        await ExpectNotesAsync("0", "1");

        await _line.CutAsync();
        await ChangeStateAsync(2);
        _line.Restore(_replica.Url);

        await ExpectNotesAsync("0", "1", "2");
    }

    [BrowserFact]
    public async Task Live_view_reloads_after_a_gap_and_finds_a_change_that_nobody_has_announced()
    {
        await RunAsync("room.live('changed', 'state', note, { refreshMs: 3600000, apply: state => state });");
        await ExpectNotesAsync("0");
        Volatile.Write(ref _state, 1);
        await _room.Mesh.PublishAsync("changed", "not JSON", new CallOptions { Serializer = PayloadSerializer.Raw });
        await ExpectNotesAsync("0", "1");

        await RunAsync("room.live('other', 'state', state => note(`refreshed ${state}`), { refreshMs: 100 });");
        await ExpectNotesAsync("0", "1", "\"refreshed 1\"");
        Volatile.Write(ref _state, 2);

        await ExpectNotesAsync("0", "1", "\"refreshed 1\"", "\"refreshed 2\"");
    }

    [BrowserFact]
    public async Task Live_view_shows_an_unchanged_state_again_after_a_failure()
    {
        int loads = 0;
        _room.AddHandler("flaky", (TopicMessage<object?> _) => Interlocked.Increment(ref loads) == 2 ? throw new IOException("no database") : 7);

        await RunAsync("room.live('changed', 'flaky', note, { refreshMs: 100, onError: error => note(error.code) });");

        await ExpectNotesAsync("7", "\"handler_failed\"", "7");
    }

    [BrowserFact]
    public async Task Live_view_applies_a_message_that_overtakes_its_snapshot()
    {
        TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource<int> snapshot = new();
        _room.AddHandler("slow", (TopicMessage<object?> _) =>
        {
            asked.TrySetResult();
            return snapshot.Task;
        });
        await RunAsync("""
            room.live('changed', 'slow', note, { refreshMs: 3600000, apply: (state, { value }) => Math.max(state, value) });
            room.subscribe('changed', () => note('message'));
            """);
        await asked.Task.WaitAsync(TimeSpan.FromMinutes(1));

        await ChangeStateAsync(5);
        await ExpectNotesAsync("\"message\"");
        snapshot.SetResult(4);

        await ExpectNotesAsync("\"message\"", "5");
    }

    [BrowserFact]
    public async Task Unanswered_request_says_whether_it_may_have_run_and_an_idempotent_one_is_repeated()
    {
        int runs = 0;
        TaskCompletionSource<int> reply = new();
        _room.AddHandler("slow", (TopicMessage<object?> _) =>
        {
            Interlocked.Increment(ref runs);
            return reply.Task;
        });
        await RunAsync("""
            room.ask('slow', null, { timeoutMs: 60000 }).catch(failure).then(note);
            room.ask('slow', null, { timeoutMs: 60000, idempotent: true }).catch(failure).then(note);
            """);
        await Until.HoldsAsync(() => Volatile.Read(ref runs) == 2, "start of both requests");

        await _line.CutAsync();
        await ExpectNotesAsync("\"outcome_unknown true\"");
        await RunAsync("note(await room.ask('slow', null, { timeoutMs: 100 }).catch(failure));");
        reply.SetResult(7);
        _line.Restore(_replica.Url);

        await ExpectNotesAsync("\"outcome_unknown true\"", "\"not_connected false\"", "7");
        Assert.Equal(3, runs);
    }

    [BrowserFact]
    public async Task Publications_wait_for_the_connection_in_order_and_a_subscription_reports_the_gap()
    {
        await RunAsync("""
            room.subscribe('count', ({ value }) => note(value), { onGap: () => note('gap') });
            await room.publish('count', 0);
            """);
        await ExpectNotesAsync("0");
        await _line.CutAsync();
        await _tab.Page.WaitForFunctionAsync("() => !room.getStatus().connected");

        await RunAsync("for (const number of [1, 2, 3]) room.publish('count', number, { timeoutMs: 60000 });");
        _line.Restore(_replica.Url);

        await ExpectNotesAsync("0", "\"gap\"", "1", "2", "3");
    }

    [BrowserFact]
    public async Task Refusals_reach_the_caller_and_keep_the_connection()
    {
        await RunAsync("""
            room.on('statusChanged', note);
            note(await room.publish('chat', 'x'.repeat(300000)).catch(failure));
            note(await room.ask('misspelt').catch(failure));
            note(await room.ask('state', 1, { timeoutMs: -1 }).catch(error => error.name));
            room.subscribe('bad..topic', note, { onError: error => note(error.code) });
            """);

        await ExpectNotesAsync("\"too_large false\"", "\"no_handler false\"", "\"RangeError\"", "\"bad_topic\"");
    }

    [BrowserFact]
    public async Task Revoked_page_reports_it_and_returns_when_it_has_rights_again()
    {
        await _room.Mesh.Storage.Counter("guests").AddAsync(1);
        await RunAsync("""
            room.watch('counter', 'guests', note);
            room.on('statusChanged', ({ type, code, networkName }) => note(`${type} ${code ?? networkName}`));
            """);
        await ExpectNotesAsync("1");

        _replica.Grant = (_, _) => null;
        await _room.Mesh.RevokePagesAsync("anna");
        await ExpectNotesAsync("1", "\"disconnected acme\"", "\"error forbidden\"");
        await _room.Mesh.Storage.Counter("guests").AddAsync(1);
        Assert.Equal("forbidden false", await _tab.Page.EvaluateAsync<string>("() => room.ask('state').catch(failure)"));
        _replica.Grant = (_, _) => PageReplica.Everything;
        Assert.Equal(0, await _tab.Page.EvaluateAsync<int>("() => room.ask('state', null, { idempotent: true })"));

        // The repetition of the revocation can add further events.
        await _tab.Page.WaitForFunctionAsync("() => notes.includes('2')");
        Assert.Equal(["\"connected acme\"", "2"], await _tab.Page.EvaluateAsync<string[]>("() => notes.slice(3, 5)"));
    }

    private static void MapPage(WebApplication web)
    {
        web.MapGet("/", () => Results.Content(Html, "text/html; charset=utf-8"));
        web.MapGet("/signalr.js", () => Results.File(SignalR, "text/javascript"));
    }

    private Task ChangeStateAsync(int state)
    {
        Volatile.Write(ref _state, state);
        return _room.Mesh.PublishAsync("changed", state);
    }

    private async Task RunAsync(string script) => await _tab.Page.EvaluateAsync($"async () => {{ {script} }}");

    private async Task ExpectNotesAsync(params string[] expected)
    {
        await _tab.Page.WaitForFunctionAsync("count => notes.length >= count", expected.Length);
        Assert.Equal(expected, await _tab.Page.EvaluateAsync<string[]>("() => notes"));
    }
}
