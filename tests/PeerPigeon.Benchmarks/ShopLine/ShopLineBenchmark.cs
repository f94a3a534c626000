using System.Diagnostics;

namespace PeerPigeon.Benchmarks;

/// <summary>How uploads and requests share a shop's line, and what a value costs on it.</summary>
internal static class ShopLineBenchmark
{
    private const int SlowKilobits = 256, FastKilobits = 10_000, IdleSeconds = 4, BusySeconds = 30, Sales = 10;
    private const string Idle = "Idle", Busy = "During the uploads";

    public static Section MixedLoad { get; } = new(
        "mixed",
        "Mixed load",
        $"""
        A leaf behind a NAT uploads to its server in four ways at once, for {BusySeconds} s: durable messages and documents of
        {LineClient.ItemBytes / 1000} kB, a file and a byte stream, all of random bytes. Meanwhile it makes one small request after another. Its
        uplink has {SlowKilobits} kbit/s, a round trip of {ShopLine.RttMillis} ms and a buffer of {ShopLine.BufferMillis} ms. Only payload that has
        reached the application counts. Each round starts new processes, with default settings.
        """,
        MeasureMixedLoadAsync);

    public static Section Bytes { get; } = new(
        "bytes",
        "Bytes on the line",
        $"""
        A leaf sends values to its server in an open network, one at a time, over an open WebRTC link with {FastKilobits / 1000} Mbit/s and a round
        trip of {ShopLine.RttMillis} ms. Its IP bytes in both directions are counted until 1.5 s after the last value has arrived, so they include
        headers, encryption, acknowledgements and receipts. A sale and a price list are JSON, and a photo is random bytes. A round has {Sales} sales,
        or one of the larger values.
        """,
        MeasureBytesAsync);

    private static async Task MeasureMixedLoadAsync(SectionRun run)
    {
        Way[] ways = [Way.Durable, Way.Document, Way.File, Way.Stream];
        ResultTable latencies = run.AddTable("Round trip of a request, ms", (Busy, Idle)), shares = run.AddTable("Upload");
        for (var round = 0; round < run.Rounds; round++)
        {
            await using ShopLine line = new(run.Stop);
            await line.StartAsync(SlowKilobits);
            await MeasureLatencyAsync(line, Idle, IdleSeconds);
            var watch = Stopwatch.StartNew();
            foreach (Way way in ways)
                await line.BeginUploadAsync(way);
            await MeasureLatencyAsync(line, Busy, BusySeconds);

            const string Share = "Payload, % of the line's rate";
            double total = 0;
            foreach (Way way in ways)
            {
                double percent = 100 * 8 * await line.UploadedBytesAsync(way) / (SlowKilobits * 1000 * watch.Elapsed.TotalSeconds);
                shares.Add(Title(way), Share, percent);
                total += percent;
            }

            shares.Add("All four", Share, total);
        }

        async Task MeasureLatencyAsync(ShopLine line, string column, int seconds)
        {
            List<double> millis = [];
            for (var watch = Stopwatch.StartNew(); watch.Elapsed.TotalSeconds < seconds; await Task.Delay(100, run.Stop))
                millis.Add(await line.PingAsync());
            latencies.Add("Median", column, Spread.Of(millis).Median);
            latencies.Add("95th percentile", column, millis.Order().ElementAt(millis.Count * 95 / 100));
        }
    }

    private static async Task MeasureBytesAsync(SectionRun run)
    {
        Way[] ways = [Way.Request, Way.Topic, Way.Durable, Way.Document];
        await using ShopLine line = new(run.Stop);
        await line.StartAsync(FastKilobits);
        foreach (Way way in ways)
            await CountAsync(way, Payloads.Sale, 1);     // the handshakes

        ResultTable table = run.AddTable("kB for each value");
        for (var round = 0; round < run.Rounds; round++)
        {
            foreach ((string payload, int count) in ((string, int)[])[(Payloads.Sale, Sales), (Payloads.PriceList, 1), (Payloads.Photo, 1)])
            {
                foreach (Way way in ways)
                {
                    (double size, double cost) = await CountAsync(way, payload, count);
                    table.Add("The value itself", payload, size / 1000);
                    table.Add(Title(way), payload, cost / 1000);
                }
            }
        }

        async Task<(double Size, double Cost)> CountAsync(Way way, string payload, int count)
        {
            double before = line.IpBytes, size = 0;
            for (var i = 0; i < count; i++)
                size += await line.SendAsync(way, payload);
            await Task.Delay(TimeSpan.FromSeconds(1.5), run.Stop);
            return (size / count, (line.IpBytes - before) / count);
        }
    }

    private static string Title(Way way) => way switch
    {
        Way.Topic or Way.Durable => $"{way} message",
        Way.Stream => "Byte stream",
        _ => $"{way}",
    };
}
