using System.Runtime.InteropServices;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class LabRouterProcessTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [RoutersFact]
    public async Task Interrupted_lab_removes_its_processes_and_namespaces()
    {
        await File.WriteAllTextAsync(
            _file,
            """
            lab {
              peers { ada { link = webrtc }, bob { link = webrtc } }
              routers { cloud { kind = public, ip = both }, wifi { kind = home }, company { kind = office } }
              machines { server { runs = [hub, bob], behind = cloud }, laptop { runs = ada, behind = wifi } }
              steps = [
                { start = [hub, everybody], within = 90 s }
                { linked = everybody, within = 60 s }
                { renumber = wifi }
                { move = laptop, to = company }
                { wait = 1 h }
              ]
            }
            """);
        await using PigeonProcess lab = PigeonProcess.Start(["lab", _file, "--json"]);
        await lab.EventAsync("step", step => (int)step["number"]! == 4 && (bool)step["ok"]!, TestTimeouts.Start);
        string[] children = await ChildProcesses.OfAsync(lab);

        lab.Signal(PosixSignal.SIGINT);

        Assert.Equal(130, await lab.ExitAsync(TestTimeouts.Stop));
        await ChildProcesses.EndAsync(children);
        Assert.DoesNotContain($"pigeon-lab-{lab.Id}", await NetworkTool.RunAsync("ip", ["netns", "list"]), StringComparison.Ordinal);
    }

    [RoutersFact]
    public async Task Missing_tool_is_reported_before_anything_starts()
    {
        await using PigeonProcess lab = PigeonProcess.Start([("PATH", "/nonexistent")], "lab", Repository.PathOf("hocon/lab/routers.conf"));

        Assert.Equal(2, await lab.ExitAsync(TestTimeouts.Start));
        Assert.Matches("with iproute2 and nftables.*'nft' was not found in PATH", lab.Errors);
    }
}
