using System.Globalization;
using System.Reflection;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;

namespace PeerPigeon.Cli.Tests.Remote;

/// <summary><c>pigeon queue</c>, through a real peer.</summary>
public sealed class QueueVerbTests : IAsyncLifetime
{
    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-queue");
    private TwoPeers _peers = null!;
    private string _error = "";
    private string? _typed;      // the input of a person at a terminal

    public async Task InitializeAsync() => _peers = await TwoPeers.StartDurableAsync(_state.FullName);

    public async Task DisposeAsync()
    {
        await _peers.DisposeAsync();
        _state.Delete(recursive: true);
    }

    [Fact]
    public async Task Dead_letter_is_listed_with_its_escaped_reason_retried_and_purged()
    {
        await using IAsyncDisposable handler = _peers.Second.Handle<int, int>(
            "jobs", (value, _) => value > 0 ? Task.FromResult(value) : throw new InvalidOperationException("jam\u001b[2J\nnext"));
        await RunAsync(0, "add", "jobs", "1", "--to", "edge", "--wait", "60");
        string id = (await RunAsync(1, "add", "jobs", "0", "--to", "edge", "--max-attempts", "1", "--wait", "60"))[0];
        Assert.EndsWith("its state is dead", _error, StringComparison.Ordinal);

        string row = Assert.Single((await RunAsync(0, "list", "--state", "dead")).Skip(1));
        Assert.Matches($"^{id} +edge +jobs +dead +1 .*jam.*next", row);
        Assert.True(Printable.Is(row), row);
        string[] summary = await RunAsync(0);
        Assert.Equal(["outgoing:", "addressee", "edge", "incoming:", "custody:"], summary.Select(line => line.Split(' ')[0]));
        Assert.Matches("^edge +0 .* - +1 +1 +0 +0 +0 +1$", summary[2]);

        Assert.Equal([$"{id} dead"], await RunAsync(1, "cancel", id));
        Assert.Equal([$"{id} waiting"], await RunAsync(0, "retry", id));
        Assert.Equal("dead", (string?)Screen.Parse(Assert.Single(await RunAsync(1, "show", id, "--wait", "60", "--json")))["state"]);
        Assert.Equal(["1 dead letter purged"], await RunAsync(0, "purge", id));
        Assert.Equal(["no messages"], await RunAsync(0, "list", "--state", "dead"));
    }

    [Fact]
    public async Task Event_is_sent_and_its_subscribers_are_listed_retried_purged_and_deleted()
    {
        IAsyncDisposable[] handlers = [FailAs("billing", "paid"), FailAs("shipping", "paid"), FailAs("shipping", "quoted.*")];
        await _peers.Second.Queue.WaitUntilSubscribedAsync();
        await RunAsync(1, "add", "paid", "1", "--subscribers", "--max-attempts", "1", "--wait", "60");

        Assert.Matches(@"^shipping +0 .* - +1 +paid, quoted\.\* +edge$", (await RunAsync(0))[^1]);
        Assert.Matches(" subscriber:billing +paid +dead ", Assert.Single((await RunAsync(0, "list", "--subscriber", "billing")).Skip(1)));
        Assert.Equal(["no messages"], await RunAsync(0, "list", "--to", "subscriber:billing"));
        Assert.Contains("use --subscriber NAME", _error, StringComparison.Ordinal);
        await RunAsync(1, "unsubscribe", "shipping");
        Assert.Contains("still handles", _error, StringComparison.Ordinal);

        foreach (IAsyncDisposable handler in handlers)
            await handler.DisposeAsync();
        await Polling.UntilAsync(
            async () => (await _peers.First.Queue.GetUsageAsync()).Subscribers[1] is { Replicas.Count: 0 } stopped ? stopped : null,
            TimeSpan.FromMinutes(1), "the end of the replica");
        Assert.Equal(["1 message retried"], await RunAsync(0, "retry", "--subscriber", "shipping"));
        Assert.Equal(["1 dead letter purged"], await RunAsync(0, "purge", "--subscribers"));
        Assert.Matches("^shipping +1 .* none$", (await RunAsync(0))[^1]);

        _typed = "n\n";
        await RunAsync(1, "unsubscribe", "shipping");
        _typed = "y\n";
        Assert.Equal(["shipping unsubscribed from quoted.*"], await RunAsync(0, "unsubscribe", "shipping", "--topic", "quoted.*"));
        _typed = "n\n";
        Assert.Equal(["shipping unsubscribed from paid"], await RunAsync(0, "unsubscribe", "shipping", "--force"));
        Assert.Equal("unsubscribed", (string?)Screen.Parse(Assert.Single(await RunAsync(0, "unsubscribe", "billing", "--json")))["event"]);

        IAsyncDisposable FailAs(string subscriber, string topic) =>
            _peers.Second.Handle<int, int>(topic, (_, _) => throw new IOException("jam"), new() { Subscriber = subscriber });
    }

    [Fact]
    public async Task Every_durable_option_has_a_flag_and_a_field()
    {
        Dictionary<string, (string Flag, string Field)> surfaces = new()
        {
            [nameof(CallOptions.AcceptChangedId)] = ("--accept-changed-id", "acceptChangedId"),
            [nameof(CallOptions.CancelOnWorkTimeout)] = ("--cancel-on-work-timeout", "cancelOnWorkTimeout"),
            [nameof(CallOptions.DeduplicationKey)] = ("--dedup-key", "dedupKey"),
            [nameof(CallOptions.Headers)] = ("--header", "headers"),
            [nameof(CallOptions.MaxAttempts)] = ("--max-attempts", "maxAttempts"),
            [nameof(CallOptions.NotBefore)] = ("--not-before", "notBefore"),
            [nameof(CallOptions.OrderingKey)] = ("--ordering-key", "orderingKey"),
            [nameof(CallOptions.StrictOrder)] = ("--strict-order", "strictOrder"),
            [nameof(CallOptions.WorkTimeout)] = ("--work-timeout", "workTimeoutMs"),
        };
        string[] ofOtherCalls = ["Idempotent", "IncludeAbsent", "InGlobal", "Serializer", "Timeout"];
        const string AllFields = """
            {"acceptChangedId":true,"cancelOnWorkTimeout":false,"dedupKey":"k","headers":{"a":"b"},"maxAttempts":2,"notBefore":1900000000000,
             "orderingKey":"o","strictOrder":true,"workTimeoutMs":5}
            """;
        PropertyInfo[] options = typeof(CallOptions).GetProperties(BindingFlags.Public | BindingFlags.Instance);
        string help = string.Join('\n', await RunAsync(0, "add", "--help"));

        Assert.Equivalent(options.Select(option => option.Name).Except(ofOtherCalls), surfaces.Keys, strict: true);
        Assert.All(options.Where(option => surfaces.ContainsKey(option.Name)), option =>
        {
            (string flag, string field) = surfaces[option.Name];
            JObject request = new() { ["topic"] = "jobs", ["content"] = 1, [field] = JObject.Parse(AllFields)[field] };
            CallOptions parsed = QueueFields.EnqueueOptions(CommandFields.Of(request).Read<EnqueueRequest>());
            Assert.NotEqual(option.GetValue(CallOptions.Default), option.GetValue(parsed));
            Assert.Contains(flag, help, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Message_is_scheduled_listed_and_cancelled()
    {
        DateTimeOffset due = DateTimeOffset.FromUnixTimeSeconds(TimeProvider.System.GetUtcNow().AddDays(3).ToUnixTimeSeconds());
        string time = due.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        string id = (await RunAsync(0, "add", "jobs", "1", "--to", "edge", "--not-before", time, "--cancel-on-work-timeout", "off"))[0];

        Assert.Equal(due, (await _peers.First.Queue.GetAsync(id)).NotBefore);
        Assert.StartsWith("outgoing: 1 waiting (1 scheduled)", (await RunAsync(0))[0], StringComparison.Ordinal);
        Assert.Contains($"due {due:u}", (await RunAsync(0, "list"))[1], StringComparison.Ordinal);
        Assert.Equal([$"{id} cancelled"], await RunAsync(0, "cancel", id));
        await RunAsync(2, "add", "jobs", "1", "--to", "edge", "--not-before", time[..^1]);
        await RunAsync(1, "add", "jobs", "1", "--to", "edge", "--not-before", time, "--expires-in", "60");
        Assert.Contains("but the message expires", _error, StringComparison.Ordinal);
        await RunAsync(1, "add", "jobs", "1", "--to", "edge", "--ordering-key", "a");
        Assert.Contains("applies only to work", _error, StringComparison.Ordinal);
        await RunAsync(1, "reject", id);
        Assert.Contains("keeps failing at this peer", _error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rejected_message_to_all_shows_its_content_and_is_retried_in_bulk()
    {
        var isFixed = false;
        await using IAsyncDisposable handler = _peers.Second.Handle<string, bool>("recall", (_, message, _) =>
        {
            if (!Volatile.Read(ref isFixed))
                message.Reject("unknown article");
            return Task.FromResult(true);
        });
        string[] added = await RunAsync(1, "add", "recall", "\"47\\u001b11\"", "--to-all", "--dedup-key", "r-1", "--wait", "60");
        Assert.EndsWith("its state is rejected", _error, StringComparison.Ordinal);
        string id = added[0];

        string[] shown = await RunAsync(0, "show", id);
        Assert.All(shown, line => Assert.True(Printable.Is(line), line));
        Assert.Contains(shown, line => line.StartsWith("content: \"47", StringComparison.Ordinal));
        var part = Screen.Parse(Assert.Single(await RunAsync(0, "list", "--parent", id, "--json")));
        Assert.Equal(("edge", "rejected", null), ((string?)part["addressee"], (string?)part["state"], (long?)part["expiresAt"]));
        Assert.Equal(["0 dead letters purged"], await RunAsync(0, "purge", "--all"));

        Volatile.Write(ref isFixed, true);
        Assert.Equal(["1 message retried"], await RunAsync(0, "retry", "--all", "--topic", "recall", "--expires-in", "600"));
        Assert.Equal(1, (int)Screen.Parse(Assert.Single(await RunAsync(0, "show", id, "--wait", "60", "--json")))["parts"]!["handled"]!);
    }

    [Fact]
    [Trait("Category", "Long")]
    public async Task List_follows_pages_and_says_when_a_limit_cuts_it()
    {
        EnqueuedMessage[] sent = await Task.WhenAll(Enumerable.Range(0, QueueFields.DefaultLimit + 1).Select(
            n => _peers.First.EnqueueAsync(To.Tag("role", "a&b"), "jobs", n, TimeSpan.FromHours(1))));
        await RunAsync(0, "add", "jobs", "1", "--any-worker");

        string[] lines = await RunAsync(0, "list", "--tag", "role=a&b", "--json");
        Assert.Equal(sent.Select(message => message.MessageId).Order(), lines.Select(line => (string?)Screen.Parse(line)["messageId"]).Order());
        Assert.Empty(_error);
        Assert.Equal(2, (await RunAsync(0, "list", "--limit", "2", "--json")).Length);
        Assert.Contains("more messages follow", _error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unclear_selection_is_a_usage_error()
    {
        foreach (string line in (string[])["purge", "purge 1 --all", "purge --to edge --all", "add jobs 1", "add jobs 1 --to edge --any-worker",
            "add jobs 1 --tag role", "list --state gone", "lst", "cancel", "retry", "retry 1 --no-expiry", "retry --all --state waiting",
            "add jobs 1 --to-all --any-worker", "add jobs 1 --to edge --no-expiry --expires-in 5", "add jobs 1 --subscribers --to-all",
            "add jobs 1 --subscribers --to edge", "purge --subscriber a --all", "list --subscriber *", "unsubscribe", "unsubscribe a --topic a..b",
            "unsubscribe a --member edge", "--member edge unsubscribe a"])
        {
            Assert.Empty(await RunAsync(2, line.Split(' ')));
            Assert.StartsWith("pigeon queue", _error, StringComparison.Ordinal);
        }

        await RunAsync(2, "--node", "ftp://127.0.0.1");
        Assert.Contains("--node", _error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Forget_refuses_a_present_member_and_removes_an_absent_one()
    {
        await RunAsync(0, "add", "jobs", "1", "--to", "edge");
        await RunVerbAsync(2, "forget");
        await RunVerbAsync(2, "forget", "edge", "--tag", "role=edge");
        await RunVerbAsync(1, "forget", "edge");
        Assert.Contains("is present", _error, StringComparison.Ordinal);
        Assert.Equal(["0 members forgotten"], await RunVerbAsync(0, "forget", "--tag", "role=none"));

        await _peers.Second.DisconnectAsync();
        await Polling.UntilAsync(() => _peers.First.GetMemberTable().Any(member => !member.IsOnline), TimeSpan.FromMinutes(1), "goodbye");

        Assert.Equal(["1 member forgotten"], await RunVerbAsync(0, "forget", "edge"));
        Assert.Single(_peers.First.GetMemberTable());
    }

    private Task<string[]> RunAsync(int exit, params string[] arguments) => RunVerbAsync(exit, ["queue", .. arguments]);

    private async Task<string[]> RunVerbAsync(int exit, params string[] arguments)
    {
        using Screen output = new(), error = new();
        using MemoryStream input = new(Encoding.UTF8.GetBytes(_typed ?? ""));
        int code = await PigeonProgram.RunAsync(arguments, new()
        {
            In = input, Out = output, Error = error, InIsTerminal = _typed is not null, ErrorIsTerminal = _typed is not null,
            Variable = name => name == "PIGEON_NODE" ? _peers.Host.Url : null,
        });
        _error = string.Join('\n', error.Lines);
        Assert.True(code == exit, $"exit code {code}: {_error}");
        return [.. output.Lines];
    }
}
