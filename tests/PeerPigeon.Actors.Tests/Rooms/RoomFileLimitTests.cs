using System.Diagnostics;

namespace PeerPigeon.Actors.Tests;

[Trait("Category", "Long")]
[Trait("Tier", "Commit")]
public sealed class RoomFileLimitTests : IDisposable
{
    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("rooms-");

    public void Dispose() => _state.Delete(recursive: true);

    [UnixFact("ulimit")]
    public async Task Room_is_refused_before_the_process_runs_out_of_files_and_the_others_keep_working()
    {
        string worker = Path.Combine(AppContext.BaseDirectory, "PeerPigeon.Actors.Worker.dll");
        string[] arguments = ["-c", "ulimit -n 400; exec dotnet \"$@\"", "sh", worker, $"--Rooms={_state.FullName}", "--PeerPigeon:NetworkName=host"];
        using CancellationTokenSource guard = new(HostedNetwork.HangGuard * 3);
        ProcessStartInfo start = new("sh", arguments) { UseShellExecute = false, RedirectStandardOutput = true };

        using Process process = Process.Start(start)!;
        string output = await process.StandardOutput.ReadToEndAsync(guard.Token);
        await process.WaitForExitAsync(guard.Token);

        Assert.Contains("cannot open, because the process is close to its limit of 400 open files", output, StringComparison.Ordinal);
        Assert.EndsWith("after\n", output, StringComparison.Ordinal);
        Assert.Equal(0, process.ExitCode);
    }
}
