using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class HubClusterTests
{
    [Fact]
    public async Task A_cluster_port_that_is_taken_is_reported_in_one_line_with_the_option()
    {
        using TcpListener taken = new(IPAddress.Loopback, 0);
        taken.Start();

        await using PigeonProcess hub = PigeonProcess.Start("hub", "--listen", "http://127.0.0.1:0", "--cluster", $"{taken.LocalEndpoint}");

        Assert.Equal(1, await hub.ExitAsync(TestTimeouts.Start));
        Assert.Equal(
            $"pigeon hub: cannot listen on {taken.LocalEndpoint}: another program is using the port; stop that program, or choose another port with --cluster",
            hub.Errors.Trim());
    }

    [MachinesFact]
    public async Task Cluster_survives_the_loss_of_one_process_while_the_others_stall()
    {
        await using PigeonProcess lab = PigeonProcess.Start("lab", Repository.PathOf("hocon/lab/hub-failover.conf"));

        Assert.True(await lab.ExitAsync(TimeSpan.FromMinutes(5)) == 0, $"{lab.Errors}\n{string.Join('\n', lab.Lines)}");
    }
}
