using System.Globalization;
using PeerPigeon.Bench.Processes;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Routers;

namespace PeerPigeon.Benchmarks;

/// <summary>A public office, and a shop behind a NAT whose uplink is slow. Each is a <see cref="LineClient"/>.</summary>
internal sealed class ShopLine(CancellationToken stop) : IAsyncDisposable
{
    public const int RttMillis = 40, BufferMillis = 500;

    private readonly Testbed _testbed = new(stop);
    private readonly TemporaryDirectory _directory = new();
    private ChildProcess _office = null!, _shop = null!;

    /// <summary>The shop's traffic so far, in both directions.</summary>
    public long IpBytes => Testbed.CountIpBytes(_shop);

    public async Task StartAsync(int kilobits)
    {
        LabMachine office = _testbed.AddMachine(_testbed.AddRouter(RouterKind.Public));
        LabMachine shop = _testbed.AddMachine(_testbed.AddRouter(RouterKind.Home), RttMillis / 2.0);
        await _testbed.StartAsync();
        await Testbed.LimitRateToAsync(office, kilobits, BufferMillis);
        _office = await StartClientAsync(office, LineClient.Office);
        _shop = await StartClientAsync(shop, LineClient.Shop);
        await PingAsync();
    }

    /// <summary>Makes one request, and returns its milliseconds.</summary>
    public Task<double> PingAsync() => CallAsync(_shop, LineClient.Ping);

    /// <summary>Sends one of the <see cref="Payloads"/>, waits until the office has it, and returns its size.</summary>
    public async Task<double> SendAsync(Way way, string payload)
    {
        double before = await ReceivedAsync(way);
        double size = await CallAsync(_shop, $"{LineClient.Send},{way},{payload}");
        while (await ReceivedAsync(way) <= before)
            await Task.Delay(10, stop);
        return size;
    }

    public Task BeginUploadAsync(Way way) => CallAsync(_shop, $"{LineClient.Upload},{way}");

    public async Task<double> UploadedBytesAsync(Way way) => await ReceivedAsync(way) * (way is Way.File or Way.Stream ? 1 : LineClient.ItemBytes);

    public async ValueTask DisposeAsync()
    {
        await _testbed.DisposeAsync();
        _directory.Dispose();
    }

    private Task<double> ReceivedAsync(Way way) => CallAsync(_office, $"{LineClient.Received},{way}");

    private async Task<ChildProcess> StartClientAsync(LabMachine machine, string name)
    {
        string[] arguments = ["--line-client", _testbed.HubUrlFor(machine), name, Path.Combine(_directory.Path, name)];
        ChildProcess process = _testbed.Start(machine, OwnProgram.With(typeof(LineClient).Assembly.Location, arguments));
        await Tool.ReadLineAsync(process, stop);
        return process;
    }

    private async Task<double> CallAsync(ChildProcess process, string command)
    {
        process.WriteLine(command);
        return double.Parse(await Tool.ReadLineAsync(process, stop), CultureInfo.InvariantCulture);
    }
}
