using System.Runtime.InteropServices;
using PeerPigeon.Cli.Sim;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public class ServerGcProcessTests
{
    [ServerGcFact]
    public async Task Interrupted_large_simulation_leaves_no_child_process()
    {
        await using PigeonProcess sim = PigeonProcess.Start("sim", "churn", "--nodes", "1000");
        string[] children = await ChildProcesses.OfAsync(sim);

        sim.Signal(PosixSignal.SIGINT);

        Assert.Equal(130, await sim.ExitAsync(TestTimeouts.Stop));
        await ChildProcesses.EndAsync(children);
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class ServerGcFactAttribute : FactAttribute
    {
        public ServerGcFactAttribute()
        {
            Skip = SkipReason.UnlessLinux("signals and /proc");
            if (!ServerGcProcess.HasRoom)
                Skip ??= "a crowd gets a process of its own only on a machine with two processors and 4 GiB of memory";
        }
    }
}
