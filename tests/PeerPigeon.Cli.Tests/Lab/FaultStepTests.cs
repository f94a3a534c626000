using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab;
using PeerPigeon.Lab.Faults;
using PeerPigeon.Lab.Machines;
using PeerPigeon.TestKit;

namespace PeerPigeon.Cli.Tests.Lab;

public sealed class FaultStepTests : IDisposable
{
    private const string Machines = "machines { server { runs = [hub, db] }, north { runs = shop-1 }, south { runs = shop-2 } }";

    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public void Seed_decides_the_schedule_and_the_option_replaces_it()
    {
        string[] first = Describe(Read("faults = All, seed = 7", Machines));

        Assert.Equal(8, first.Length);
        Assert.Equal(first, Describe(Read("faults = All, seed = 7", Machines)));
        Assert.Equal(first, Describe(Read("faults = All, seed = 8", Machines, seed: 7)));
        Assert.NotEqual(first, Describe(Read("faults = All, seed = 8", Machines)));

        static string[] Describe(LabFault[] faults) => [.. faults.Select(fault => $"{fault}")];
    }

    [Fact]
    public void Faults_end_with_the_step_and_spare_other_peers_and_the_machine_of_a_hub()
    {
        LabFault[] faults = Read("faults = All, for = 30 m, count = 200, on = shop", Machines);

        Assert.All(faults, fault => Assert.InRange(fault.End, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(30)));
        Assert.Equal(["hub", "north", "shop-1", "shop-2", "south"], faults.SelectMany(fault => fault.Subjects).Distinct().Order());
        Assert.All(faults.Where(fault => fault.Kind == FaultKinds.Partition), fault => Assert.DoesNotContain("server", fault.From));
        FaultKinds expected = FaultKinds.All & ~FaultKinds.ClockJump & ~(OperatingSystem.IsWindows() ? FaultKinds.Pause : FaultKinds.None);
        Assert.Equal(expected, faults.Aggregate(FaultKinds.None, (all, fault) => all | fault.Kind));
    }

    [Fact]
    public void Process_has_one_fault_at_a_time()
    {
        LabFault[] faults = Read("faults = [crash, Deployment], count = 50, for = 5 m, on = db", "");

        Assert.All(faults.Zip(faults.Skip(1)), pair => Assert.True(pair.First.End < pair.Second.Start));
    }

    [Fact]
    public void End_of_a_fault_leaves_the_cut_of_a_step()
    {
        MachineCuts cuts = new(["a", "b"]);
        MachineCut fault = new(["a"], ["b"], CutDirections.Both) { Fault = 1 };
        cuts.Add(new(["a"], ["b"], CutDirections.Outgoing));
        cuts.Add(fault);

        cuts.Heal(fault);

        Assert.Equal("b (outgoing)", cuts.Describe("a"));
    }

    [Fact]
    public void Faults_never_improve_a_line_and_their_end_restores_it()
    {
        List<string> applied = [];
        NetworkImpairment line = new(TimeSpan.Zero, TimeSpan.Zero, 0.05) { BitsPerSecond = 64_000 };
        MachineLines lines = new([new(1, "a", [], line)], (_, changed) => applied.Add($"{changed}"), new());

        lines.AddLimit("a", new(128_000, 0));
        lines.AddLimit("a", new(null, 0.1));
        lines.RemoveLimit("a", new(null, 0.1));

        Assert.Equal(["64 kbit/s, 5 % loss", "64 kbit/s, 10 % loss", "64 kbit/s, 5 % loss"], applied);
    }

    [Theory]
    [InlineData("faults = Crahs", "faults 'Crahs' is unknown; did you mean Crash?")]
    [InlineData("faults = ClockJump", "has ClockJump, which is not possible with real processes; remove it")]
    [InlineData("faults = slow-line", "has SlowLine, which needs one of its peers on a machine that runs no hub")]
    [InlineData("faults = Partition", "has Partition, which needs peers on two machines that run no hub")]
    [InlineData("faults = All, for = 1 s", "for '1 s' must be from 2 s to 3600 s")]
    [InlineData("faults = All, for = 60", "'60' has no unit")]
    [InlineData("faults = All, for = 60 ms", "for '60 ms' must be from 2 s to 3600 s")]
    [InlineData("faults = All, on = hub", "on names hub, a hub and not a peer")]
    [InlineData("wait = 1 s", "has no faults step that could use --seed 3; add one, or omit --seed")]
    public void Impossible_faults_are_reported_with_a_remedy(string step, string named) =>
        Assert.Contains(named, Assert.Throws<CliException>(() => Read(step, "", seed: 3)).Message, StringComparison.Ordinal);

    private LabFault[] Read(string step, string machines, int? seed = null)
    {
        File.WriteAllText(_file, $"lab {{ peers {{ shop.count = 2, db {{}} }}\n{machines}\nsteps = [ {{ {step} }} ] }}");
        return [.. ((LabStep.InjectFaults)LabFile.Read(new(_file), seed).Steps[0]).Faults];
    }
}
