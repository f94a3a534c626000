using System.Text.Json;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;

namespace PeerPigeon.AspNetCore.Tests.Pages;

/// <summary>A page on SignalR's .NET client. It records each message of the gateway as its name and its arguments in JSON.</summary>
internal sealed class TestPage : IAsyncDisposable
{
    public static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(1);

    private static readonly Dictionary<string, int> ArgumentsOf = new(StringComparer.Ordinal)
    {
        ["joined"] = 3, ["closed"] = 1, ["leaving"] = 0, ["message"] = 5, ["gap"] = 1, ["value"] = 3, ["failed"] = 3, ["presence"] = 2,
    };

    private readonly HubConnection _hub;
    private readonly Channel<string> _received = Channel.CreateUnbounded<string>();
    private readonly TaskCompletionSource _disconnected = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private TestPage(string url)
    {
        _hub = new HubConnectionBuilder().WithUrl(url, HttpTransportType.WebSockets, http => http.SkipNegotiation = true).Build();
        foreach ((string name, int count) in ArgumentsOf)
            _hub.On(name, [.. Enumerable.Repeat(typeof(object), count)], values => RecordAsync($"{name} {JsonSerializer.Serialize(values)}"));
        _hub.Closed += _ => Task.FromResult(_disconnected.TrySetResult());
    }

    public static async Task<TestPage> ConnectAsync(PageReplica replica, string room, string user, string path = "pages")
    {
        TestPage page = new($"{replica.Url}/{path}?room={Uri.EscapeDataString(room)}&access_token={Uri.EscapeDataString(user)}");
        await page._hub.StartAsync();
        return page;
    }

    public static async Task<TestPage> JoinAsync(PageReplica replica, string room = "acme", string user = "anna")
    {
        TestPage page = await ConnectAsync(replica, room, user);
        Assert.StartsWith("joined ", await page.NextAsync());
        return page;
    }

    /// <returns>The message with which the gateway refuses a new page.</returns>
    public static async Task<string> RefusalAsync(PageReplica replica, string room, string user)
    {
        await using TestPage page = await ConnectAsync(replica, room, user);
        string refusal = await page.NextAsync();
        Assert.StartsWith("closed ", refusal);
        return refusal;
    }

    /// <summary>The next message, apart from the status of the network.</summary>
    public Task<string> NextAsync() => NextAsync(message => !message.StartsWith("value [\"status\"", StringComparison.Ordinal));

    /// <summary>Skips messages until one has the text.</summary>
    public Task<string> UntilAsync(string text) => NextAsync(message => message.Contains(text, StringComparison.Ordinal));

    public Task UntilDisconnectedAsync() => _disconnected.Task.WaitAsync(HangGuard);

    public Task<string> SubscribeAsync(string name, string kind = "topic") => CallAsync("Subscribe", kind, name);

    public Task UnsubscribeAsync(string name, string kind = "topic") => _hub.InvokeAsync("Unsubscribe", kind, name);

    public Task<string> PublishAsync(string topic, object? value = null) => CallAsync("Publish", topic, value);

    public Task<string> AskAsync(string topic, object? value = null, int timeoutMs = 60_000) => CallAsync("Ask", topic, value, timeoutMs, false);

    /// <returns>The error's code, the value as JSON, or "ok".</returns>
    public async Task<string> CallAsync(string method, params object?[] arguments)
    {
        JsonElement result = await _hub.InvokeCoreAsync<JsonElement>(method, arguments);
        if (result.TryGetProperty("error", out JsonElement error))
            return error.GetProperty("code").GetString() + (error.GetProperty("mayHaveRun").GetBoolean() ? ", may have run" : "");
        return result.TryGetProperty("value", out JsonElement value) ? value.GetRawText() : "ok";
    }

    public ValueTask DisposeAsync() => _hub.DisposeAsync();

    private Task RecordAsync(string message) => _received.Writer.WriteAsync(message).AsTask();

    private Task<string> NextAsync(Func<string, bool> isWanted) => _received.Reader.ReadAllAsync().FirstAsync(isWanted).AsTask().WaitAsync(HangGuard);
}
