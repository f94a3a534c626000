using Microsoft.Data.Sqlite;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Storage;

namespace PeerPigeon.Processes.Tests;

/// <summary>A leaf with the documented minimum of memory. <c>PIGEON_FULL_SIZE=1</c> sends 100,000 messages and 200 MB.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class SmallMachineTests : IAsyncLifetime
{
    private const int Batch = 200, Burst = 6;

    private static readonly bool IsFullSize = Environment.GetEnvironmentVariable("PIGEON_FULL_SIZE") == "1";
    private static readonly int Messages = IsFullSize ? 100_000 : 4000, FileBytes = IsFullSize ? 200_000_000 : 20_000_000;
    private static readonly TimeSpan TransferTimeout = TimeSpan.FromMinutes(IsFullSize ? 20 : 5);

    private readonly DirectoryInfo _state = Directory.CreateTempSubdirectory("pigeon-small");
    private readonly List<PigeonProcess> _processes = [];

    public async Task InitializeAsync() => _processes.Add(await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0"));

    public async Task DisposeAsync()
    {
        foreach (PigeonProcess process in _processes)
            await process.DisposeAsync();
        _state.Delete(recursive: true);
    }

    [Fact]
    public async Task Leaf_with_96_MiB_receives_a_price_list_a_backlog_and_a_file_together_and_keeps_answering()
    {
        PigeonProcess office = await JoinAsync("office", "server", []), shop = await JoinShopAsync();
        await office.EventAsync("member-joined", line => (string?)line["name"] == "shop", TestTimeouts.Mesh);
        await EnqueueAsync(office, 0, 1);
        await StopAsync(shop);

        for (var first = 1; first < Messages; first += Batch)
            await EnqueueAsync(office, first, Math.Min(Batch, Messages - first));
        string prices = JsonConvert.SerializeObject(Enumerable.Range(0, 120_000).Select(id => new { Id = id, Net = 1.95m, Vat = 19 }));
        await ResultAsync(office, "storePut", ("name", "prices"), ("space", "shared"), ("value", new JRaw(prices)));
        string file = Path.Combine(_state.FullName, "update.bin");
        await using (FileStream created = File.Create(file))
            created.SetLength(FileBytes);

        shop = await JoinShopAsync();
        await shop.LinkedAsync(1);
        await ResultAsync(shop, "subscribe", ("topic", "orders"), ("acceptDurable", true));
        await ResultAsync(shop, "serve", ("topic", "till"));
        await ResultAsync(shop, "dm", ("to", office.PeerId), ("content", "open"));
        Task<JToken> sent = ResultAsync(office, "stream", ("to", shop.PeerId), ("path", file), ("confirm", true));
        Task<JObject> read = Polling.UntilAsync(
            async () => (await shop.CommandAsync(TransferTimeout, "storeGet", ("name", "prices")))["result"] as JObject, TransferTimeout, "prices");
        Task all = Task.WhenAll(sent, read, shop.EventAsync("message", line => (int)line["content"]!["number"]! == Messages - 1, TransferTimeout));
        for (var number = 0; !all.IsCompleted; number++)
        {
            await AskAsync(office, shop, number);
            await Task.WhenAny(all, Task.Delay(TimeSpan.FromSeconds(1)));      // paces the requests, which would otherwise be the main load
        }

        await all;
        Assert.Equal(prices, (await read)["value"]!.ToString(Formatting.None));
        Assert.True((bool)(await sent)["confirmed"]!);
        Assert.Equal(Enumerable.Range(0, Messages), OrdersOf(shop));

        // A burst of reads waits or is refused.
        await shop.WriteLineAsync(string.Join('\n', Enumerable.Repeat("""{"id":0,"cmd":"storeGet","name":"prices"}""", Burst)));
        await shop.UntilAsync("replies to the burst", events => events.Count(line => (int?)line["id"] == 0) == Burst, TransferTimeout);
        Assert.DoesNotContain(shop.Lines.Append(shop.Errors), line => line.Contains("OutOfMemory", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Write_that_waits_for_copies_blocks_no_other_and_an_oversized_map_is_refused()
    {
        PigeonProcess shop = await JoinShopAsync();
        using HttpClient http = new() { BaseAddress = new((string)(await shop.EventAsync("ready"))["http"]!) };
        using CancellationTokenSource abort = new();
        string large = new('x', 200_000);
        await ResultAsync(shop, "storeWatch");
        Task waiting = http.PutAsJsonAsync("api/storage/first?copies=1&timeout=60", large, abort.Token);
        await shop.EventAsync("document-changed", within: TestTimeouts.Mesh);

        Assert.True((bool)(await shop.CommandAsync("storePut", ("name", "second"), ("value", large)))["ok"]!);

        Assert.False(waiting.IsCompleted);
        await abort.CancelAsync();
        for (var field = 0; field < 300; field++)
            (await http.PutAsJsonAsync($"api/maps/all?field={field}", large[..40_000], CancellationToken.None)).EnsureSuccessStatusCode().Dispose();
        using HttpResponseMessage read = await http.GetAsync("api/maps/all", CancellationToken.None);
        Assert.Contains("give the process more memory", await read.Content.ReadAsStringAsync(CancellationToken.None), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Leaf_that_has_filled_its_store_offline_restarts_and_hands_everything_to_the_office()
    {
        PigeonProcess shop = await JoinShopAsync();
        await ResultAsync(shop, "storePut", ("name", "prices"), ("space", "shared"), ("value", new string('x', 4_000_000)));
        JObject last;
        var count = 0;
        do
        {
            await shop.WriteLineAsync(string.Join('\n', Enumerable.Range(count, Batch).Select(number => JsonConvert.SerializeObject(
                new { id = -1 - number, cmd = "storePut", name = $"receipts/{number}", space = "shared", value = number }))));
            count += Batch;
            last = await shop.EventAsync("reply", reply => (int?)reply["id"] == -count, TestTimeouts.Mesh);
        }
        while ((bool)last["ok"]!);
        Assert.Contains("give the process more memory", $"{last["error"]}", StringComparison.Ordinal);
        await StopAsync(shop);

        (PigeonProcess office, shop) = (await JoinAsync("office", "server", []), await JoinShopAsync());
        using CancellationTokenSource hang = new(TransferTimeout);
        while ((int)(await ResultAsync(shop, "storeUsage"))["pending"]! > 0)
            await Task.Delay(TimeSpan.FromSeconds(2), hang.Token);      // each query scans the store

        Assert.Equal(4_000_000, ((string)(await ResultAsync(shop, "storeGet", ("name", "prices")))["value"]!).Length);
        Assert.Equal(30_000, (int)(await ResultAsync(office, "storeGet", ("name", "receipts/30000")))["value"]!);
        await StopAsync(shop);
        Assert.DoesNotContain("OutOfMemory", shop.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Index_that_exceeds_the_heap_is_reported_and_kept()
    {
        PigeonProcess shop = await JoinShopAsync();
        await ResultAsync(shop, "storePut", ("name", "prices"), ("value", 1));
        await StopAsync(shop);

        // Writing the rows through the peer would take minutes. Only their heads are valid, so a row that is read is removed as damaged.
        await ChangeRowsAsync(
            """
            WITH RECURSIVE numbers(n) AS (VALUES (1) UNION ALL SELECT n + 1 FROM numbers WHERE n < 200000)
            INSERT INTO entries SELECT 'fleet', n, 0, head, checksum_of(n, head), 0, 0, NULL, 0, x''
            FROM numbers, (SELECT head FROM entries WHERE instr(head, CAST('prices' AS BLOB)) LIMIT 1)
            """);
        shop = await JoinShopAsync();

        Assert.Contains("more memory", $"{(await shop.CommandAsync("storeGet", ("name", "prices")))["error"]}", StringComparison.Ordinal);
        Assert.Contains("memory", (await ResultAsync(shop, "status"))["problems"]!.Select(problem => (string?)problem["code"]), StringComparer.Ordinal);
        await StopAsync(shop);
        Assert.Equal(200_000, await ChangeRowsAsync("DELETE FROM entries WHERE length(entry) = 0"));
        Assert.Equal(1, (int)(await ResultAsync(await JoinShopAsync(), "storeGet", ("name", "prices")))["value"]!);
    }

    private static async Task StopAsync(PigeonProcess peer)
    {
        await peer.CommandAsync("quit");
        await peer.ExitAsync(TestTimeouts.End);
    }

    private static IEnumerable<int> OrdersOf(PigeonProcess shop) =>
        shop.Events.Where(line => (string?)line["event"] == "message").Select(line => (int)line["content"]!["number"]!);

    private static async Task AskAsync(PigeonProcess office, PigeonProcess shop, int number)
    {
        Task<JToken> asked = ResultAsync(office, "ask", ("to", "shop"), ("topic", "till"), ("content", number), ("timeoutSeconds", 60));
        JObject request = await shop.EventAsync("request", line => (int)line["content"]! == number, TestTimeouts.Mesh);
        await ResultAsync(shop, "answer", ("requestId", request["requestId"]!), ("content", number));
        Assert.Equal(number, (int)(await asked)["content"]!);
    }

    // Only the last reply is awaited. A refused message would be missing at the shop.
    private static async Task EnqueueAsync(PigeonProcess office, int first, int count)
    {
        await office.WriteLineAsync(string.Join('\n', Enumerable.Range(first, count).Select(number => JsonConvert.SerializeObject(new
        {
            id = -1 - number, cmd = "enqueue", to = "shop", topic = "orders", expiresInSeconds = 3600,
            content = new { number, text = new string('x', 80) },
        }))));
        Assert.True((bool)(await office.EventAsync("reply", reply => (int?)reply["id"] == -first - count, TestTimeouts.Mesh))["ok"]!);
    }

    private static async Task<JToken> ResultAsync(PigeonProcess peer, string command, params (string Name, JToken Value)[] fields)
    {
        JObject reply = await peer.CommandAsync(TransferTimeout, command, fields);
        Assert.True((bool)reply["ok"]!, $"{command}: {reply["error"]}");
        return reply["result"]!;
    }

    private async Task<int> ChangeRowsAsync(string statement)
    {
        await using SqliteConnection database = new($"Data Source={Path.Combine(_state.FullName, "shop", "documents.db")};Pooling=False");
        await database.OpenAsync();
        database.CreateFunction<long, byte[], long>("checksum_of", DocumentLayout.ChecksumOf);
        await using SqliteCommand command = new(statement, database);
        return await command.ExecuteNonQueryAsync();
    }

    private Task<PigeonProcess> JoinShopAsync() => JoinAsync("shop", "leaf", [("DOTNET_GCHeapHardLimit", "6000000")]);

    private async Task<PigeonProcess> JoinAsync(string name, string type, IReadOnlyList<(string Name, string Value)> environment)
    {
        _processes.Add(await PigeonProcess.ReadyAsync(
            environment, "join", (string)_processes[0].Events[0]["listen"]![0]!, "--network", "fleet", "--no-fallback", "--name", name,
            "--node-type", type, "--http", "0", "--state", Path.Combine(_state.FullName, name), "--save", Path.Combine(_state.FullName, "files")));
        return _processes[^1];
    }
}
