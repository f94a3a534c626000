using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.CommandLine;

namespace PeerPigeon.Cli.Tests.Remote;

/// <summary>The tool against responses that were recorded from a node of 0.7.0.</summary>
public sealed class PreviousReleaseTests
{
    private static readonly JObject Responses =
        JObject.Parse(File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "Remote", "responses-0.7.0.json")));

    [Theory]
    [InlineData("status", "dead letters, rejected or expired")]
    [InlineData("status --member shop", "peerpigeon-actors/0.7.0")]
    [InlineData("peers", "webrtc")]
    [InlineData("members", "site=north")]
    [InlineData("queue", "shop")]
    [InlineData("queue --member shop", "no_receiver")]
    [InlineData("queue list", "1a2f82f7982-6cfba54e3566d3c7-2-1a2f82f7d6a")]
    [InlineData("store usage", "compared")]
    [InlineData("roster", "office invited shop")]
    public async Task Command_shows_the_response(string command, string shown)
    {
        await using ApiHost node = await ApiHost.StartAsync(static _ => { }, routes => routes.Map("{**path}", AnswerAsync));
        using Screen output = new(), error = new();

        int exit = await PigeonProgram.RunAsync(
            command.Split(' '), new() { In = Stream.Null, Out = output, Error = error, Variable = name => name == "PIGEON_NODE" ? node.Url : null });

        Assert.True(exit == 0, string.Join('\n', error.Lines));
        Assert.Contains(output.Lines, line => line.Contains(shown, StringComparison.Ordinal));
    }

    private static Task AnswerAsync(HttpContext http) =>
        http.Response.WriteAsync(Responses[http.Request.Path.Value!]!.ToString(), http.RequestAborted);
}
