using Newtonsoft.Json.Linq;
using PeerPigeon.Lab.Machines;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class LabMachinesTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-labs-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [MachinesFact]
    public async Task Machines_have_delay_can_be_cut_and_healed_and_stale_namespaces_are_removed()
    {
        string left;
        await using (PigeonProcess killed = Start("{ wait = 0 s }, { wait = 1 h }"))
        {
            await killed.EventAsync("step", within: TestTimeouts.Start);
            killed.ForceKill();
            left = $"pigeon-lab-{killed.Id}";
        }

        Assert.Contains(left, await NamespacesAsync(), StringComparison.Ordinal);

        // A message sent during a cut arrives after the heal. The last step is meant to fail.
        await using PigeonProcess lab = Start(
            """
            { start = [hub, near, far], within = 90 s }
            { linked = everybody, within = 60 s }
            { dm = psst, from = near, to = far, within = 30 s }
            { talk = near, every = 50 ms }
            { cut = b }
            { wait = 1 s }
            { heal = b }
            { hush = near, heard-by = far, within = 60 s }
            { cut = a, from = b }
            { say = hello, from = near, heard-by = far, within = 2 s }
            """);

        Assert.True(await lab.ExitAsync(TimeSpan.FromMinutes(5)) == 3, $"{lab.Errors} {string.Join('\n', lab.Lines)}");
        JObject[] steps = [.. lab.Events.Where(line => (string?)line["event"] == "step")];
        Assert.Equal(10, steps.Length);
        Assert.All(steps.SkipLast(1), step => Assert.True((bool)step["ok"]!, (string?)step["detail"]));
        Assert.StartsWith("far did not receive 'hello", (string?)steps[^1]["detail"], StringComparison.Ordinal);
        Assert.True((double)steps[2]["seconds"]! >= 0.4, "an acknowledgement was back sooner than the way there and back takes");
        string namespaces = await NamespacesAsync();
        Assert.DoesNotContain(left, namespaces, StringComparison.Ordinal);
        Assert.DoesNotContain($"pigeon-lab-{lab.Id}", namespaces, StringComparison.Ordinal);
    }

    [MachinesFact]
    public async Task Peer_that_is_cut_off_is_not_linked_although_it_still_reports_the_link()
    {
        await using PigeonProcess lab = Start(
            "{ start = [hub, near, far], within = 90 s }, { linked = everybody, within = 60 s }, { cut = b }, { linked = everybody, within = 1 s }");

        Assert.Equal(3, await lab.ExitAsync(TimeSpan.FromMinutes(5)));
        Assert.Equal([true, true, true, false], lab.Events.Where(line => (string?)line["event"] == "step").Select(step => (bool)step["ok"]!));
    }

    private static Task<string> NamespacesAsync() => NetworkTool.RunAsync("ip", ["netns", "list"]);

    private PigeonProcess Start(string steps)
    {
        string file = Path.Combine(_directory, "machines.conf");
        File.WriteAllText(
            file,
            $$"""
            lab {
              peers { near { network = gaming }, far { network = gaming } }
              machines { a { runs = [hub, near] }, b { runs = far, delay = 200 ms } }
              steps = [
                {{steps}}
              ]
            }
            """);
        return PigeonProcess.Start(["lab", file, "--json"]);
    }
}
