using System.Diagnostics;
using System.Security.Cryptography;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Routers;

namespace PeerPigeon.Benchmarks;

/// <summary>Two machines with an emulated line between them, and the loads that run over it.</summary>
internal sealed class SlowLine(Testbed testbed, int megabits, int rttMillis, int lossPercent, RouterKind router)
{
    public const int MinBufferMillis = 50;

    // Office firewalls allow only ports 80 and 443.
    private const string TcpPort = "443";
    private static readonly TimeSpan MessageInterval = TimeSpan.FromMilliseconds(250);

    private readonly LabMachine _from = testbed.AddMachine(testbed.AddRouter(router), rttMillis / 2.0, lossPercent / 100.0);
    private readonly LabMachine _to = testbed.AddMachine(testbed.AddRouter(RouterKind.Public));
    private TestbedPeer _sender = null!, _receiver = null!;

    public string Title =>
        $"{megabits} Mbit/s, {rttMillis} ms RTT{(lossPercent > 0 ? $", {lossPercent}% loss" : "")}{(router == RouterKind.Office ? ", relayed" : "")}";

    public async Task StartAsync(string directory)
    {
        await Testbed.LimitRateToAsync(_to, megabits * 1_000, Math.Max(MinBufferMillis, rttMillis));
        _sender = testbed.Join(_from, _from.Name);
        _receiver = testbed.Join(_to, _from.Name, "--save", Path.Combine(directory, _to.Name));
        await Task.WhenAll(_sender.NextAsync("member-joined"), _receiver.NextAsync("member-joined"));
    }

    /// <summary>Sends a file that would take <paramref name="seconds"/> at the line's rate, and returns the Mbit/s achieved.</summary>
    public async Task<double> SendFileAsync(string directory, int seconds)
    {
        string path = Path.Combine(directory, _from.Name);
        await File.WriteAllBytesAsync(path, RandomNumberGenerator.GetBytes(megabits * seconds * 1_000_000 / 8));
        string receiver = (string)(await _sender.FirstLink)["peerId"]!;
        var watch = Stopwatch.StartNew();
        JToken? result = await _sender.CommandAsync("stream", new("to", receiver), new("path", path), new("confirm", true));
        return (bool?)result?["confirmed"] == true
            ? megabits * seconds / watch.Elapsed.TotalSeconds
            : throw new BenchmarkFailedException($"{Title}: the receiver did not confirm the file");
    }

    /// <summary>Runs one TCP flow and returns the Mbit/s that arrived.</summary>
    public async Task<double> SendTcpAsync(string congestionControl, int seconds, CancellationToken stop)
    {
        // A new server for each flow: on a lossy line the previous one may still be waiting for its client's last packet.
        await using ChildProcess server = Tool.Start(testbed.On(_to, new("iperf3", ["--server", "--one-off", "--forceflush", "--port", TcpPort])));
        await Tool.ReadLineAsync(server, stop);
        string[] arguments = ["-c", $"{testbed.AddressOf(_to)}", "-p", TcpPort, "-C", congestionControl, "-t", $"{seconds}", "-l", "16K", "--json"];
        JObject report = JObject.Parse(await Tool.RunAsync(testbed.On(_from, new("iperf3", arguments)), stop));
        return (double?)report.SelectToken("end.sum_received.bits_per_second") / 1e6
            ?? throw new BenchmarkFailedException($"{Title}: iperf3 failed: {report["error"]}");
    }

    /// <summary>Sends one message at a time until a task completes, and returns their median latency in milliseconds.</summary>
    public async Task<double> MessageLatencyAsync(Task until)
    {
        List<double> millis = [];
        while (await Task.WhenAny(until, Task.Delay(MessageInterval)) != until)
        {
            var watch = Stopwatch.StartNew();
            await Task.WhenAll(_receiver.NextAsync("message"), _sender.CommandAsync("send", new JProperty("content", "hello")));
            millis.Add(watch.Elapsed.TotalMilliseconds);
        }

        await until;
        return Spread.Of(millis).Median;
    }
}
