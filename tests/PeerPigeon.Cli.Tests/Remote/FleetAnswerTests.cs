using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;

namespace PeerPigeon.Cli.Tests.Remote;

/// <summary>The fleet verbs against prepared answers, which real members take too long to produce.</summary>
public sealed class FleetAnswerTests : IAsyncLifetime
{
    private static readonly StatusBody Status = SampleBodies.Status with { StorageLosses = ["a file was lost"] };

    private readonly Dictionary<string, object> _answers = new(StringComparer.Ordinal)
    {
        ["/api/status"] = Status,
        ["/api/peers"] = Array.Empty<PeerBody>(),
        ["/api/members"] = new MembersBody("chain", Estimate: 2, [SampleBodies.Member], Managed: false),
    };

    private ApiHost _node = null!;
    private string _error = "";

    public async Task InitializeAsync() => _node = await ApiHost.StartAsync(static _ => { }, routes => routes.Map("{**path}", AnswerAsync));

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Message_to_all_warns_if_members_may_be_missing(bool warns)
    {
        _answers["/api/enqueue/all"] = new EnqueuedBody("1", To: null, ExpiresAt: null, Duplicate: false, MayLackAddressees: warns ? true : null);

        Assert.Equal(["1"], await RunAsync(0, "queue add work 1 --to-all"));

        Assert.Equal(warns, _error.Contains("there may be others", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Unclear_choice_of_members_is_a_usage_error()
    {
        foreach (string line in (string[])["queue purge --all --member shop", "queue --member shop purge --all", "queue --member-role shop purge --all",
            "queue show 1 --member shop", "queue retry --all --member ..", "queue retry --all --member shop --member-role shop",
            "queue retry --all --role shop", "queue cancel 1 --topic a", "hubs set", "hubs set a.example:3000", "servers set",
            "ask work 1 --require-all"])
        {
            Assert.Empty(await RunAsync(2, line));
        }
    }

    [Fact]
    public async Task Each_problem_is_shown_once_and_escaped()
    {
        _answers["/api/status"] = Status with
        {
            Problems = [new("damaged_state", "a file was lost", "restore it"), new("no_server", "no \e[2Jserver", "start one")],
        };

        Assert.Equal(["loss", "problem"], (await RunAsync(0, "status")).Select(line => line.Split(' ')[0]).TakeLast(2));
        JObject[] findings = [.. (await RunAsync(exit: null, "doctor --json")).Select(Screen.Parse)];
        Assert.Equal(2, findings.Count(finding => (string?)finding["check"] == "node" && (string?)finding["severity"] == "warning"));
    }

    [Theory]
    [InlineData(40, "40 d 0 h ago")]
    [InlineData(800, "2 y 70 d ago")]
    public async Task Server_of_an_unmanaged_network_lists_a_member_that_left_long_ago(int days, string age)
    {
        long lastSeen = (TimeProvider.System.GetUtcNow() - TimeSpan.FromDays(days)).ToUnixTimeMilliseconds();
        FleetMemberBody barn = new(
            new('c', 40), "barn", Roles: [], new() { ["site"] = "north" }, "leaf", "ours/1", Online: false, lastSeen, "it \eleft", Path: null,
            Problems: []);
        _answers["/api/fleet"] = new FleetBody(Managed: false, [barn]);

        Assert.Equal(["name", "barn", "edge"], (await RunAsync(0, "members")).Select(line => line.Split(' ')[0]));
        Assert.Matches($"^barn +c+ +leaf +offline +{age} +site=north +ours/1 +it ", Assert.Single((await RunAsync(0, "members north")).Skip(1)));
    }

    [Fact]
    public async Task Text_of_other_members_is_escaped_in_every_list()
    {
        const string Text = "a\e[2J\ud83d";
        QueuedBody message = QueuedBody.Of(new(Text, Text, Text, QueueState.Dead) { Reason = Text });
        _answers["/api/queue/messages"] = new QueuePageBody([message], Next: null);
        _answers["/api/queue"] = new QueueUsageBody(
            [], [new(Text, Text, 1, 1, 1)], [], MaxBytes: 1, Scheduled: 0, [new(Text, Text, 1, 1, Text)], [new(Text, Text, 1, 1)],
            [new(Text, [Text], [new(Text, Text)], 1, 1, 1, 1)]);
        _answers["/api/peers"] = new[] { SampleBodies.Peer with { Name = Text, Agent = Text, PathFault = Text, PathRemedy = Text } };
        _answers["/api/members"] = new MembersBody(
            "global", Estimate: 2, [SampleBodies.Member with { Name = Text, Agent = Text, Tags = new() { [Text] = Text } }], Managed: false);

        foreach (string line in (string[])["queue", "queue list", "peers", "members"])
            Assert.Contains(await RunAsync(0, line), shown => shown.Contains("[2J", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Answer_that_lacks_a_field_is_refused_by_its_path()
    {
        JObject status = Status.ToJson();
        status["fallback"]!["state"]!.Parent!.Remove();
        _answers["/api/status"] = new AnyJson(status);

        Assert.Empty(await RunAsync(1, "status"));
        Assert.Contains("it answered no field fallback.state for /api/status", _error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Usage_finds_a_bucket_whose_name_was_typed_with_a_combining_accent()
    {
        StoreShareBody[] shares = [new("map", "stock", Owner: null, Entries: 1, Bytes: 1, "caf\u00e9")];
        BucketBody bucket = new("caf\u00e9", "1", Kept: true, "alone", Incomplete: false, 0, 1, 1, Quota: null, 0, Keepers: [], shares);
        _answers["/api/store"] = new StoreBody("chain", "alone", 0, 1, 1, 1, 1, shares, [bucket], Blocked: []);

        Assert.EndsWith("map stock", (await RunAsync(0, "store usage --bucket cafe\u0301"))[^1], StringComparison.Ordinal);
    }

    private async Task AnswerAsync(HttpContext http)
    {
        if (_answers.TryGetValue(http.Request.Path.Value!, out object? answer))
            await http.Response.WriteAsync(JsonText.Of(BodyJson.Of(answer)), http.RequestAborted);
        else
            await Problems.WriteProblemAsync(http, MeshErrors.NotFound, "no API route matches this path");
    }

    private async Task<string[]> RunAsync(int? exit, string line)
    {
        using Screen output = new(), error = new();
        int code = await PigeonProgram.RunAsync(
            line.Split(' '), new() { In = Stream.Null, Out = output, Error = error, Variable = name => name == "PIGEON_NODE" ? _node.Url : null });
        _error = string.Join('\n', error.Lines);
        Assert.True(code == (exit ?? code), $"{line}: exit code {code}: {_error}");
        Assert.All(output.Lines, shown => Assert.True(Printable.Is(shown), shown));
        return [.. output.Lines];
    }
}
