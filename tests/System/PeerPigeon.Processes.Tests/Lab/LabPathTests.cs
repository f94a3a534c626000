namespace PeerPigeon.Processes.Tests;

/// <summary>Peers behind real NATs and firewalls. The lab files hold the expectations.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class LabPathTests
{
    [RoutersFact]
    public Task Links_leave_a_path_with_a_small_MTU_or_a_DTLS_filter_and_return_to_a_healthy_one() => PlayAsync("bad-paths.conf");

    [RoutersFact]
    [Trait("Tier", "Commit")]
    public Task Peers_behind_routers_connect_directly_where_possible_and_through_the_relay_otherwise() => PlayAsync("routers.conf");

    [RoutersFact]
    public Task Link_survives_a_move_from_WiFi_to_mobile_without_losing_or_duplicating_messages() => PlayAsync("roaming.conf");

    [RoutersFact]
    public Task Leaves_ask_their_server_directly_or_through_the_relay_and_forward_nothing() => PlayAsync("fleet.conf");

    // The second round has 1 MB of payload, of which the ten bystanders may carry a twentieth.
    [RoutersFact]
    public async Task Busy_sessions_of_ordinary_members_move_to_their_own_links()
    {
        string file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(
                file,
                await File.ReadAllTextAsync(Repository.PathOf("hocon/lab/fleet.conf")) + """
                lab.peers { office.node-type = member, shop.node-type = member, truck.node-type = member, kiosk.node-type = member }
                lab.steps = [
                  { start = [hub, everybody], within = 120 s }
                  { linked = everybody, within = 60 s }
                  { wait = 20 s }      # new members still hand over links and compare documents, which bystanders forward too
                  { ask = price, from = [shop, truck, kiosk], to = office, count = 30, within = 60 s }
                  { path = direct, between = office, and = shop, within = 60 s }
                  { path = relay, between = office, and = [truck, kiosk], within = 60 s }
                  { ask = price, from = [shop, truck, kiosk], to = office, count = 50, forwarded = 5000, by = [shop, truck, kiosk], within = 60 s }
                ]
                """);
            await PlayFileAsync(file);
        }
        finally
        {
            File.Delete(file);
        }
    }

    private static Task PlayAsync(string file) => PlayFileAsync(Repository.PathOf($"hocon/lab/{file}"));

    private static async Task PlayFileAsync(string path)
    {
        await using PigeonProcess lab = PigeonProcess.Start(["lab", path]);

        Assert.True(await lab.ExitAsync(TimeSpan.FromMinutes(5)) == 0, $"{lab.Errors}\n{string.Join('\n', lab.Lines)}");
    }
}
