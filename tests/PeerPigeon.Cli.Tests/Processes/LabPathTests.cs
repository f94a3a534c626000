using PeerPigeon.Cli.Tests.Docs;

namespace PeerPigeon.Cli.Tests.Processes;

/// <summary>Peers behind real NATs and firewalls. The lab files hold the expectations.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class LabPathTests
{
    [RoutersFact]
    public Task Peers_behind_routers_connect_directly_where_possible_and_through_the_relay_otherwise() => PlayAsync("routers.conf");

    [RoutersFact]
    public Task Link_survives_a_move_from_WiFi_to_mobile_without_losing_or_duplicating_messages() => PlayAsync("roaming.conf");

    private static async Task PlayAsync(string file)
    {
        await using PigeonProcess lab = PigeonProcess.Start(["lab", Repository.PathOf($"hocon/lab/{file}")]);

        Assert.True(await lab.ExitAsync(TimeSpan.FromMinutes(5)) == 0, $"{lab.Errors}\n{string.Join('\n', lab.Lines)}");
    }
}
