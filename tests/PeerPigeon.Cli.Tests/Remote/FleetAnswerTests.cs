using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;

namespace PeerPigeon.Cli.Tests.Remote;

/// <summary>The fleet verbs against prepared answers, which real members take too long to produce.</summary>
public sealed class FleetAnswerTests : IAsyncLifetime
{
    private const string Status = """
        {"peerId":"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa","networkName":"chain","originalNetworkName":"chain","connected":true,"privacy":"open",
         "isInFallbackMode":false,"allowGlobalFallback":false,"connectedCount":0,"fallback":{"state":"home"},"storageLosses":["a file was lost"]
        """;

    private readonly Dictionary<string, string> _answers = new(StringComparer.Ordinal)
    {
        ["/api/status"] = Status + "}",
        ["/api/peers"] = "[]",
        ["/api/members"] = $$"""{"networkName":"chain","members":[{"peerId":"{{new string('b', 40)}}","name":"edge","path":"direct"}]}""",
        ["/api/roster"] = """{"members":[]}""",
        ["/api/queue"] = """{"outgoing":[],"maxBytes":1}""",
        ["/api/queue/retry"] = """{"retried":1}""",
        ["/api/queue/purge"] = """{"purged":1}""",
        ["/api/ask/all"] = $$"""{"replies":[{"from":"{{new string('b', 40)}}","fromName":"edge","content":7}]}""",
    };

    private ApiHost _node = null!;
    private string _error = "";

    public async Task InitializeAsync() => _node = await ApiHost.StartAsync(static _ => { }, routes => routes.Map("{**path}", AnswerAsync));

    public async Task DisposeAsync() => await _node.DisposeAsync();

    [Theory]
    [InlineData("""{"messageId":"1","mayLackAddressees":true}""", true)]
    [InlineData("""{"messageId":"1"}""", false)]
    public async Task Message_to_all_warns_if_members_may_be_missing(string answer, bool warns)
    {
        _answers["/api/enqueue/all"] = answer;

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
        _answers["/api/status"] = Status + """
            ,"problems":[{"code":"damaged_state","detail":"a file was lost","remedy":"restore it"},
                         {"code":"no_server","detail":"no \u001b[2Jserver","remedy":"start one"}]}
            """;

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
        _answers["/api/fleet"] = $$"""
            {"members":[{"peerId":"{{new string('c', 40)}}","name":"barn","tags":{"site":"north"},"nodeType":"leaf","agent":"ours/1",
                         "online":false,"lastSeen":{{lastSeen}},"offlineReason":"it \u001bleft","path":null,"problems":[]}]}
            """;

        Assert.Equal(["name", "barn", "edge"], (await RunAsync(0, "members")).Select(line => line.Split(' ')[0]));
        Assert.Matches($"^barn +c+ +leaf +offline +{age} +site=north +ours/1 +it ", Assert.Single((await RunAsync(0, "members north")).Skip(1)));
    }

    private async Task AnswerAsync(HttpContext http)
    {
        if (_answers.TryGetValue(http.Request.Path.Value!, out string? answer))
            await http.Response.WriteAsync(answer, http.RequestAborted);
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
