using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Benchmarks;

/// <summary>The office or the shop of a <see cref="ShopLine"/>, in a process of its own and with default settings.</summary>
internal sealed class LineClient(IPeerPigeonMesh mesh)
{
    public const string Office = "office", Shop = "shop";

    /// <summary>The commands. Their arguments follow after commas, and each is answered with a number.</summary>
    public const string Ping = "ping", Send = "send", Upload = "upload", Received = "received";

    /// <summary>The size of each durable message and document of an upload.</summary>
    public const int ItemBytes = 20_000;

    // More than the line carries in a round.
    private const int UploadItems = 100;

    private static readonly To ToOffice = To.Name(Office);

    // Bytes for files and streams, and values for the other ways.
    private readonly long[] _received = new long[Enum.GetValues<Way>().Length];
    private readonly Payloads _payloads = new();
    private readonly List<Task> _background = [];
    private int _documents;

    public static async Task RunAsync(string hub, string name, string directory)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddPeerPigeon(options =>
        {
            (options.SignalingUrl, options.NetworkName, options.AllowGlobalFallback) = (new(hub), "chain", false);
            (options.Name, options.StatePath, options.NodeType) = (name, directory, name == Office ? NodeType.Server : NodeType.Leaf);
        });
        using IHost host = builder.Build();
        await host.StartAsync();
        LineClient client = new(host.Services.GetRequiredService<IPeerPigeonMesh>());
        if (name == Office)
            client.Receive();
        Console.WriteLine("ready");
        while (await Task.Factory.StartNew(Console.ReadLine, default, TaskCreationOptions.LongRunning, TaskScheduler.Default) is { } line)
            Console.WriteLine((await client.ExecuteAsync(line.Split(','))).ToString(CultureInfo.InvariantCulture));
    }

    private async Task<double> ExecuteAsync(string[] command)
    {
        // A failed transfer must fail the benchmark, instead of leaving more of the line to the others.
        await Task.WhenAll(_background.Where(task => task.IsCompleted));
        switch (command)
        {
            case [Ping]:
                var watch = Stopwatch.StartNew();
                await mesh.AskAsync<bool>(ToOffice, Ping, true);
                return watch.Elapsed.TotalMilliseconds;
            case [Send, var way, var kind]:
                object value = _payloads.Next(kind);
                await SendAsync(Enum.Parse<Way>(way), value);
                return Payloads.SizeOf(value);
            case [Upload, var way]:
                _background.Add(UploadAsync(Enum.Parse<Way>(way), _payloads.NextBytes(UploadItems * ItemBytes)));
                return 0;
            case [Received, var way]:
                return Interlocked.Read(ref _received[(int)Enum.Parse<Way>(way)]);
            default:
                throw new BenchmarkFailedException($"unknown command '{string.Join(',', command)}'");
        }
    }

    private Task SendAsync(Way way, object value) => way switch
    {
        Way.Request => mesh.AskAsync<long>(ToOffice, nameof(Way.Request), value),
        Way.Topic => mesh.PublishAsync(nameof(Way.Topic), value),
        Way.Durable => mesh.EnqueueAsync(ToOffice, nameof(Way.Durable), value, TimeSpan.FromHours(1)),
        Way.Document => mesh.Storage.StoreAsync($"document-{++_documents}", value, new() { Space = DocumentSpace.Shared }),
        _ => throw new ArgumentOutOfRangeException(nameof(way), way, null),
    };

    private async Task UploadAsync(Way way, byte[] bytes)
    {
        if (way == Way.File)
        {
            await mesh.SendStreamAsync(ToOffice, new MemoryStream(bytes), new() { Confirm = false });
        }
        else if (way == Way.Stream)
        {
            await using ServiceStream stream = await mesh.OpenAsync(ToOffice, Upload);
            await stream.WriteAsync(bytes);
        }
        else
        {
            foreach (byte[] item in bytes.Chunk(ItemBytes))
                await SendAsync(way, item);
        }
    }

    private void Receive()
    {
        _background.Add(CountAllAsync(Way.Topic, mesh.SubscribeAsync<JToken>(nameof(Way.Topic)), _ => 1));
        _background.Add(CountAllAsync(Way.Document, mesh.Storage.WatchAsync(), _ => 1));
        mesh.Handle<JToken, long>(nameof(Way.Request), (_, _) => Task.FromResult(Count(Way.Request, 1)));
        mesh.Handle<JToken, long>(nameof(Way.Durable), (_, _) => Task.FromResult(Count(Way.Durable, 1)));
        mesh.StreamReceived += (sender, file) => _ = CountAllAsync(Way.File, file.ReadAllAsync(), piece => piece.Length);
        mesh.Accept(Upload, async (stream, _, cancel) =>
        {
            var buffer = new byte[ItemBytes];
            while (await stream.ReadAsync(buffer, cancel) is > 0 and var length)
                Count(Way.Stream, length);
        });
        mesh.Handle<bool, bool>(Ping, (_, _) => Task.FromResult(true));
    }

    private async Task CountAllAsync<T>(Way way, IAsyncEnumerable<T> items, Func<T, int> amount)
    {
        await foreach (T item in items)
            Count(way, amount(item));
    }

    private long Count(Way way, int amount) => Interlocked.Add(ref _received[(int)way], amount);
}
