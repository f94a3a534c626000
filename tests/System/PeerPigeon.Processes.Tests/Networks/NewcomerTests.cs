namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class NewcomerTests
{
    [Fact]
    public async Task A_peer_joins_by_the_address_of_a_member_without_a_hub_and_stays_when_that_member_is_killed()
    {
        await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");
        var url = (string)hub.Events[0]["listen"]![0]!;
        await using PigeonProcess member = await JoinAsync(url, "--http", "0"), other = await JoinAsync(url);
        await Task.WhenAll(member.LinkedAsync(1), other.LinkedAsync(1));
        hub.ForceKill();
        await hub.ExitAsync(TestTimeouts.Stop);

        await using PigeonProcess newcomer = await JoinAsync((string)member.Events[0]["http"]!);
        await newcomer.LinkedAsync(2);
        await BroadcastAsync(other, "welcome", newcomer, member);
        member.ForceKill();
        await newcomer.EventAsync("peer-disconnected", line => (string?)line["peerId"] == member.PeerId);
        await BroadcastAsync(newcomer, "still here", other);
        await BroadcastAsync(other, "here too", newcomer);
    }

    private static Task<PigeonProcess> JoinAsync(string hub, params string[] more) =>
        PigeonProcess.ReadyAsync(["join", hub, "--network", "den", .. more]);

    private static async Task BroadcastAsync(PigeonProcess sender, string text, params PigeonProcess[] listeners)
    {
        Assert.True((bool)(await sender.CommandAsync("send", ("content", text)))["ok"]!);
        foreach (PigeonProcess listener in listeners)
            await listener.EventAsync("message", line => (string?)line["content"] == text);
    }
}
