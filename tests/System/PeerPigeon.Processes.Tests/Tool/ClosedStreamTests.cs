using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.Processes.Tests;

/// <summary>Standard streams that a shell closed, or whose reader has gone.</summary>
/// <remarks>Standard input stays open, because the runtime of .NET 11 fails to start any program without it.</remarks>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public class ClosedStreamTests
{
    [UnixTheory("sh closes the streams")]
    [InlineData("sim --list >&-", 0)]
    [InlineData("networks nowhere >&- 2>&-", 2)]
    public async Task Verb_runs_silently_with_closed_standard_streams(string command, int code)
    {
        using Process shell = Shell(command);
        Task<string> errors = shell.StandardError.ReadToEndAsync();
        await shell.WaitForExitAsync().WaitAsync(TestTimeouts.End);

        Assert.Equal((code, ""), (shell.ExitCode, await errors));
    }

    [UnixFact("sh closes the streams")]
    public async Task Hub_keeps_serving_when_started_with_closed_output()
    {
        int port = FreePort();
        using Process hub = Shell($"hub --listen http://127.0.0.1:{port} >&- 2>&-");
        using HttpClient http = new();
        try
        {
            string health = await Polling.UntilAsync(
                () => TryAsync(hub, http, $"http://127.0.0.1:{port}/health/live"), TestTimeouts.Start, "answer of the hub");
            Assert.Contains("live", health, StringComparison.Ordinal);
        }
        finally
        {
            hub.Kill();
            await hub.WaitForExitAsync();
        }
    }

    private static async Task<string?> TryAsync(Process hub, HttpClient http, string url)
    {
        Assert.False(hub.HasExited, "the hub has ended");
        try
        {
            return await http.GetStringAsync(url);
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    private static Process Shell(string command) => Process.Start(new ProcessStartInfo("/bin/sh", ["-c", $"exec dotnet '{Path.Combine(AppContext.BaseDirectory, "pigeon.dll")}' {command}"])
    {
        UseShellExecute = false,
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;

    private static int FreePort()
    {
        using TcpListener free = new(IPAddress.Loopback, 0);
        free.Start();
        return ((IPEndPoint)free.LocalEndpoint).Port;
    }
}
