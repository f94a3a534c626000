using System.Diagnostics;
using System.Globalization;
using PeerPigeon.Protocol;
using PeerPigeon.Storage;
using Xunit.Abstractions;

namespace PeerPigeon.Actors.Tests;

/// <summary>A sender with a heap of 96 MiB. <c>PIGEON_SIZE_PERCENT=1</c> sends a hundredth of the messages.</summary>
[Trait("Category", "Long")]
[Trait("Size", "Huge")]
public sealed class FinishedMessageMemoryTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const long KeysPerDay = 50 * 86_400, FileBytesWithoutWarning = (1L << 30) * 8 / 10;

    private static readonly int Percent = int.Parse(Environment.GetEnvironmentVariable("PIGEON_SIZE_PERCENT") ?? "100", CultureInfo.InvariantCulture);

    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-").FullName;
    private HostedNetwork _network = null!;
    private IPeerPigeonMesh _receiver = null!;
    private string[] _settings = [];

    public async Task InitializeAsync()
    {
        _network = await HostedNetwork.StartAsync();
        _receiver = HostedNetwork.Of(await _network.HostAsync(options =>
        {
            options.Name = "accounting";
            options.StatePath = Path.Combine(_directory, "receiver");
        }));
    }

    public async Task DisposeAsync()
    {
        await _network.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Two_million_keys_fit_also_after_a_restart_and_an_upgrade()
    {
        int count = 20_000 * Percent;
        string file = Path.Combine(_directory, "sender", SqliteDocumentStorage.FileName);
        DateTimeOffset start = TimeProvider.System.GetUtcNow();
        _receiver.HandleBatch<int>("orders.>", (_, _) => Task.CompletedTask);

        await RunSenderAsync(count, isForAll: false, "send", "repeat");
        await RunSenderAsync(count, isForAll: false, "repeat");
        long bytesPerKey = new FileInfo(file).Length / count;
        output.WriteLine($"{bytesPerKey} bytes on the disk for each key");
        Assert.InRange(bytesPerKey * KeysPerDay, 0, FileBytesWithoutWarning);

        await using (var storage = SqliteDocumentStorage.Of(file, new SqliteRecordOptions { Sync = DiskSync.Normal }, output.WriteLine))
            await KeyArchiveTests.UnarchiveAsync(storage, NetworkName.Parse("team"), start);
        await RunSenderAsync(count, isForAll: false, "repeat");
    }

    [Fact]
    public async Task Million_scheduled_jobs_fit_also_after_a_restart()
    {
        int count = 10_000 * Percent;
        _settings = ["--PeerPigeon:Storage:QueueBytes=4 GiB", "--PeerPigeon:Dht:Store:FileBytes=4 GiB"];

        await RunSenderAsync(count, isForAll: false, "schedule");
        await RunSenderAsync(count, isForAll: false, "scheduled");
    }

    [Theory]
    [InlineData("bursts")]
    [InlineData("singles")]
    public async Task Million_waiting_jobs_fit_also_after_a_restart(string step)
    {
        int count = 10_000 * Percent;
        _settings = ["--PeerPigeon:Storage:QueueBytes=4 GiB", "--PeerPigeon:Dht:Store:FileBytes=4 GiB", "--PeerPigeon:Dht:Store:Sync=normal"];

        await RunSenderAsync(count, isForAll: false, step);
        await RunSenderAsync(count, isForAll: false, "waiting");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Hundred_thousand_failed_messages_are_listed_retried_and_purged(bool isForAll)
    {
        int count = 1000 * Percent;
        await using (RejectAll())
            await RunSenderAsync(count, isForAll, "send", "list");

        // Without a handler, all retried messages wait at once.
        await RunSenderAsync(count, isForAll, "list", "retry", "list");
        await using (RejectAll())
            await RunSenderAsync(count, isForAll, "drain", "purge");
    }

    private IAsyncDisposable RejectAll() => _receiver.HandleBatch<int>("orders.>", (batch, _) =>
    {
        foreach (TopicMessage<int> message in batch)
            message.Reject("the customer is unknown");
        return Task.CompletedTask;
    });

    private async Task RunSenderAsync(int count, bool isForAll, params string[] steps)
    {
        string[] arguments =
        [
            Path.Combine(AppContext.BaseDirectory, "PeerPigeon.Actors.Worker.dll"), $"--Steps={string.Join(',', steps)}", $"--Count={count}",
            $"--ForAll={isForAll}", $"--PeerPigeon:SignalingUrl={_network.Hub}", "--PeerPigeon:NetworkName=team", "--PeerPigeon:Links=direct",
            "--PeerPigeon:AllowGlobalFallback=false", "--PeerPigeon:Name=sender", $"--PeerPigeon:StatePath={Path.Combine(_directory, "sender")}",
            .. _settings,
        ];
        ProcessStartInfo start = new("dotnet", arguments) { UseShellExecute = false, RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["DOTNET_GCHeapHardLimit"] = "6000000";
        using Process sender = Process.Start(start)!;
        Task<string[]> printed = Task.WhenAll(sender.StandardOutput.ReadToEndAsync(), sender.StandardError.ReadToEndAsync());

        // Only a hang takes this long.
        await sender.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(3 + Percent)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        sender.Kill();
        string text = string.Concat(await printed);
        output.WriteLine(text);
        Assert.Equal(steps.Length, text.Split('\n').Count(line => line.Split(' ') is ["step", _, var result, _] && result == $"{count}"));
    }
}
