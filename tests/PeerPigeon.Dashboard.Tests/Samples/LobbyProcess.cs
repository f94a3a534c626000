using System.Collections.Concurrent;
using System.Diagnostics;

namespace PeerPigeon.Dashboard.Tests.Samples;

/// <summary>The Lobby sample as a child process: its server, or a console player.</summary>
internal sealed class LobbyProcess : IDisposable
{
    private readonly Process _process;

    public LobbyProcess(params string[] arguments)
    {
        DirectoryInfo output = new(AppContext.BaseDirectory);
        string program = Path.Combine("bin", output.Parent!.Name, output.Name, "Lobby.dll");
        _process = Process.Start(new ProcessStartInfo("dotnet", [program, .. arguments])
        {
            WorkingDirectory = Repository.PathOf("docs/samples/Lobby"),
            UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true,
        })!;
        _process.OutputDataReceived += (_, line) => Lines.Enqueue(line.Data ?? "");
        _process.BeginOutputReadLine();
    }

    public ConcurrentQueue<string> Lines { get; } = [];

    public Task TypeAsync(string line) => _process.StandardInput.WriteLineAsync(line);

    public void EndInput() => _process.StandardInput.Close();

    public Task PrintsAsync(string text) => Polling.UntilAsync(
        () => Lines.Any(line => line.Contains(text, StringComparison.Ordinal)), TimeSpan.FromMinutes(1), $"line with '{text}'");

    public void Dispose()
    {
        _process.Kill();
        _process.Dispose();
    }
}
