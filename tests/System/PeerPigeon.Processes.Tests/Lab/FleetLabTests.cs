namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class FleetLabTests
{
    [RoutersFact]
    public async Task Ledger_has_every_confirmed_sale_once_after_kills_an_outage_and_a_deployment()
    {
        // The sample is built with this project, and so in the same configuration.
        string output = Path.GetRelativePath(Repository.PathOf("tests/System/PeerPigeon.Processes.Tests"), AppContext.BaseDirectory);
        string sample = Repository.PathOf("docs/samples/Fleet");
        await using PigeonProcess lab = PigeonProcess.Start(
            [("FLEET_DLL", Path.Combine(sample, output, "Fleet.dll"))], "lab", Path.Combine(sample, "lab.conf"));

        Assert.True(await lab.ExitAsync(TimeSpan.FromMinutes(10)) == 0, $"{lab.Errors}\n{string.Join('\n', lab.Lines)}");
    }
}
