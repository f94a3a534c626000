using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Remote;

namespace PeerPigeon.Cli.Tests.Remote;

/// <summary><c>pigeon pub --lines</c> sends batches, and reports only what the peer has confirmed.</summary>
[Trait("Tier", "Commit")]
public sealed class PublishLinesTests : IDisposable
{
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);
    private readonly Screen _out = new(), _error = new();

    public void Dispose()
    {
        _out.Dispose();
        _error.Dispose();
    }

    [Fact]
    public async Task Many_batches_arrive_in_order_and_a_refused_line_is_named()
    {
        const int Count = 10_000;
        await using TwoPeers peers = await TwoPeers.StartOwnersAsync();
        await peers.LinkedAsync();
        Task<int[]> received = peers.First.SubscribeAsync<int>("log").Take(Count).Select(message => message.Value).ToArrayAsync().AsTask();
        string tooDeep = new string('[', 63) + new string(']', 63);

        Assert.Equal(2, await PublishAsync(peers.Host.Url, $"{string.Join('\n', Enumerable.Range(1, Count))}\n{tooDeep}\n1"));

        Assert.Equal(Enumerable.Range(1, Count), await received.WaitAsync(HangGuard));
        Assert.Equal(Enumerable.Range(1, Count), PublishedLines());
        Assert.Matches("line 10001 is nested deeper.*after publishing 10.?000 messages", Assert.Single(_error.Lines));
    }

    [Fact]
    public async Task Peer_reports_the_first_message_that_it_cannot_publish()
    {
        await using TwoPeers peers = await TwoPeers.StartOwnersAsync();
        await peers.LinkedAsync();

        Assert.Equal(1, await PublishAsync(peers.Host.Url, $"1\n\n2\n{new string('x', (1 << 20) - 1)}\n3"));

        Assert.Equal([1, 3], PublishedLines());
        Assert.EndsWith("(too_large) (at line 4, after publishing 2 messages)", Assert.Single(_error.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Line_that_makes_its_whole_batch_invalid_is_found()
    {
        await using TwoPeers peers = await TwoPeers.StartOwnersAsync();
        await peers.LinkedAsync();

        Assert.Equal(1, await PublishAsync(peers.Host.Url, $"{string.Join('\n', Enumerable.Range(1, 499))}\n{{\"\\ud800\":1}}\n1"));

        Assert.Equal(Enumerable.Range(1, 499), PublishedLines());
        Assert.Contains("at line 500", Assert.Single(_error.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Batch_ends_at_its_first_invalid_message()
    {
        await using TwoPeers peers = await TwoPeers.StartOwnersAsync();
        await peers.LinkedAsync();
        using NodeClient node = new("pub", new Uri(peers.Host.Url), token: null, CancellationToken.None);
        JRaw tooDeep = new(new string('[', 50) + new string(']', 50));

        PublishedBatchBody answer = await node.CallAsync(
            MessagingOperations.PublishBatch, new PublishBatchRequest("log", [new(1), new(new JArray()), new(tooDeep), new(4)]));

        Assert.Equal(2, answer.Published);
        Assert.Contains("flatten it", answer.Error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Unconfirmed_rest_of_a_batch_is_sent_again_and_a_lost_answer_names_the_uncertain_lines()
    {
        List<int> firstOfEach = [];
        await using ApiHost peer = await ApiHost.StartAsync(static _ => { }, host => host.MapPost("/api/publish/batch", async http =>
        {
            using StreamReader body = new(http.Request.Body);
            firstOfEach.Add((int)JObject.Parse(await body.ReadToEndAsync())["contents"]![0]!);
            if (firstOfEach.Count < 3)
                await http.Response.WriteAsJsonAsync(new { published = 1 });
            else
                http.Abort();
        }));

        Assert.Equal(1, await PublishAsync(peer.Url, "1\n2\n3\n4\n5"));

        Assert.Equal([1, 2, 3], firstOfEach);
        Assert.Equal([1, 2], PublishedLines());
        Assert.Matches(@"\((line 3|lines 3 to [45]) may have been published, after publishing 2 messages\)", Assert.Single(_error.Lines));
    }

    [Fact]
    public async Task Peer_without_batches_must_be_upgraded()
    {
        await using TwoPeers peers = await TwoPeers.StartOwnersAsync();
        using HttpClient client = new();
        string status = await client.GetStringAsync($"{peers.Host.Url}/api/status");
        await using ApiHost older = await ApiHost.StartAsync(static _ => { }, host =>
        {
            host.MapGet("/api/status", () => status);
            host.MapPost("/api/{**rest}", () => Results.NotFound(new { code = MeshErrors.NotFound }));
        });

        Assert.Equal(1, await PublishAsync(older.Url, "1"));

        Assert.Contains("version 0.8.0 or later; upgrade that peer", Assert.Single(_error.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Input_is_read_only_a_little_ahead_of_a_slow_peer()
    {
        using MemoryStream input = new(Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat($"{new string('x', 999)}\n", 5000))));
        long taken = 0;

        await foreach (List<ValueLine> batch in ValueLines.ReadBatchesAsync(input, isText: true, CancellationToken.None))
        {
            taken += batch.Count;
            Assert.InRange(input.Position - (1000 * taken), 0, 300_000);
        }

        Assert.Equal(5000, taken);
    }

    private IEnumerable<int> PublishedLines() => _out.Lines.Select(line => (int)JObject.Parse(line)["line"]!);

    private async Task<int> PublishAsync(string node, string lines)
    {
        using MemoryStream input = new(Encoding.UTF8.GetBytes(lines));
        return await PigeonProgram.RunAsync(["pub", "log", "--lines", "--json", "--node", node], new() { In = input, Out = _out, Error = _error })
            .WaitAsync(HangGuard);
    }
}
