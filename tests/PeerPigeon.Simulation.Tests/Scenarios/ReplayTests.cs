using System.Diagnostics;
using System.Globalization;
using System.Text;

namespace PeerPigeon.Simulation.Tests;

[Trait("Category", "Long")]
public sealed class ReplayTests
{
    // The replays run at a low priority, so they get little CPU time while the process tests of other projects run.
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(20);

    [Fact]
    public async Task Two_processes_produce_identical_traces_for_two_hundred_peers()
    {
        byte[][] outputs = await Task.WhenAll(PlayAsync("mesh", nodes: 200, seed: 1), PlayAsync("mesh", nodes: 200, seed: 1));

        Assert.True(outputs[0].AsSpan().SequenceEqual(outputs[1]), "the outputs differ");
        Assert.True(outputs[0].Length > 100_000, $"{outputs[0].Length} bytes are too few to prove anything");
    }

    [Fact]
    public async Task Two_processes_produce_identical_traces_with_every_fault()
    {
        byte[][] outputs = await Task.WhenAll(PlayAsync("soak", nodes: 20, seed: 7), PlayAsync("soak", nodes: 20, seed: 7));

        Assert.True(outputs[0].AsSpan().SequenceEqual(outputs[1]), "the outputs differ");
        Assert.True(outputs[0].Length > 50_000, $"{outputs[0].Length} bytes are too few to prove anything");
    }

    [Fact]
    public async Task Two_processes_produce_identical_traces_for_hours_of_records()
    {
        byte[][] outputs = await Task.WhenAll(PlayAsync("cut-off", nodes: 6, seed: 3), PlayAsync("cut-off", nodes: 6, seed: 3));

        Assert.True(outputs[0].AsSpan().SequenceEqual(outputs[1]), "the outputs differ");
        Assert.True(outputs[0].Length > 20_000, $"{outputs[0].Length} bytes are too few to prove anything");
    }

    [Fact]
    public async Task Another_seed_gives_another_order()
    {
        byte[][] outputs = await Task.WhenAll(PlayAsync("mesh", nodes: 10, seed: 1), PlayAsync("mesh", nodes: 10, seed: 2));

        Assert.NotEqual(Encoding.UTF8.GetString(outputs[0]), Encoding.UTF8.GetString(outputs[1]));
    }

    private static async Task<byte[]> PlayAsync(string scenario, int nodes, int seed)
    {
        string program = Path.Combine(AppContext.BaseDirectory, "PeerPigeon.Simulation.Replay.dll");
        string[] arguments = [program, scenario, nodes.ToString(CultureInfo.InvariantCulture), seed.ToString(CultureInfo.InvariantCulture)];
        using Process process = Process.Start(new ProcessStartInfo("dotnet", arguments)
        {
            UseShellExecute = false, RedirectStandardOutput = true, RedirectStandardError = true
        })!;
        using var stop = new CancellationTokenSource(HangGuard);
        Task<string> errors = process.StandardError.ReadToEndAsync(stop.Token);
        using var output = new MemoryStream();
        await process.StandardOutput.BaseStream.CopyToAsync(output, stop.Token);
        await process.WaitForExitAsync(stop.Token);

        Assert.True(process.ExitCode == 0, $"exit code {process.ExitCode}: {await errors}");
        return output.ToArray();
    }
}
