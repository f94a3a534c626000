using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;

namespace PeerPigeon.Benchmarks;

/// <summary>Runs unmodified parts of npm peerpigeon 1.1.3 in a Node child process, as a baseline.</summary>
internal sealed class NodePeer : IAsyncDisposable
{
    private const string Version = "1.1.3";
    private readonly ChildProcess _process;

    private NodePeer(ChildProcess process) => _process = process;

    /// <summary>Checks that the directory has version 1.1.3 installed; returns an error message, or null if it has.</summary>
    public static string? Fault(string directory)
    {
        string package = Path.Combine(directory, "node_modules", "peerpigeon", "package.json");
        string? version = File.Exists(package) ? (string?)JObject.Parse(File.ReadAllText(package))["version"] : null;
        return version == Version ? null : $"--npm '{directory}' holds {(version is null ? "no peerpigeon" : $"peerpigeon {version}")}; run npm install peerpigeon@{Version} --ignore-scripts there";
    }

    public static NodePeer Start(string npm, string[] arguments, IEnumerable<string> lines)
    {
        string script = Path.Combine(AppContext.BaseDirectory, "JavaScript", $"peer-{Version}.mjs");
        ChildProcess process = new(new("node", [script, Path.GetFullPath(npm), .. arguments]));
        foreach (string line in lines.Append(""))
            process.WriteLine(line);
        return new(process);
    }

    /// <summary>One round over all lines.</summary>
    public async Task RoundAsync(RoundTimer timer, int lines, int sends)
    {
        _process.WriteLine("round");
        string answer = await _process.ReadLineAsync().WaitAsync(TimeSpan.FromMinutes(1))
            ?? throw new BenchmarkFailedException("the Node process ended");
        JObject round = JObject.Parse(answer);
        if ((int?)round["delivered"] != lines || (long?)round["sent"] != (long)lines * sends)
            throw new BenchmarkFailedException($"1.1.3 delivered {round["delivered"]} of {lines} and sent {round["sent"]}");
        timer.Record((double)round["seconds"]!, lines);
    }

    public ValueTask DisposeAsync() => _process.CloseAsync(TimeSpan.FromSeconds(15));
}
