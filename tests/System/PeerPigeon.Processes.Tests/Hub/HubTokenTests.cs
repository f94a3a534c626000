namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class HubTokenTests : IDisposable
{
    private const string Token = "a-token-for-friends-alone";

    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-token").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Peer_with_a_wrong_token_gets_an_error_and_connects_once_its_token_file_is_fixed()
    {
        string right = Path.Combine(_directory, "right"), late = Path.Combine(_directory, "late");
        await File.WriteAllTextAsync(right, $"{Token}\n");
        await File.WriteAllTextAsync(late, "an-old-token-of-this-hub");
        await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0", "--token-file", right, "--verbose");
        var url = (string)hub.Events[0]["listen"]![0]!;

        await using PigeonProcess one = await JoinAsync(url, right);
        await using PigeonProcess two = await JoinAsync(url, late);
        await two.EventAsync("error", line => ((string)line["message"]!).Contains("the token is not valid for this hub", StringComparison.Ordinal));
        await File.WriteAllTextAsync(late, Token);
        await one.LinkedAsync(1);

        await using PigeonProcess list = PigeonProcess.Start("networks", url, "--hub-token-file", right, "--json");
        Assert.Equal(0, await list.ExitAsync(TestTimeouts.Mesh));
        Assert.Contains(list.Events, line => (string?)line["name"] == "den");
        await using PigeonProcess stranger = PigeonProcess.Start("networks", url);
        Assert.Equal(1, await stranger.ExitAsync(TestTimeouts.Mesh));
        Assert.Contains("this hub requires a token", stranger.Errors, StringComparison.Ordinal);

        foreach (PigeonProcess process in (PigeonProcess[])[hub, one, two])
            Assert.DoesNotContain("friends", process.Errors + string.Join('\n', process.Lines), StringComparison.Ordinal);
    }

    private static Task<PigeonProcess> JoinAsync(string hub, string token) =>
        PigeonProcess.ReadyAsync("join", hub, "--hub-token-file", token, "--network", "den", "--link", "direct");
}
