namespace PeerPigeon.Bench;

/// <summary>A metric that benchmarks report, as a table column and a JSON field.</summary>
/// <param name="Field">Its name in JSON.</param>
/// <param name="Title">Its column heading, including the unit.</param>
/// <param name="Digits">Decimal places in the table.</param>
internal sealed record BenchColumn(string Field, string Title, int Digits)
{
    public static readonly BenchColumn MegabytesPerSecond = new("megabytesPerSecond", "MB/s", 1);
    public static readonly BenchColumn MessagesPerSecond = new("messagesPerSecond", "messages/s", 0);
    public static readonly BenchColumn Cpu = new("cpuMillisPerMegabyte", "CPU ms/MB", 2);
    public static readonly BenchColumn SenderCpu = new("senderCpuMillisPerMegabyte", "sender", 2);
    public static readonly BenchColumn ReceiverCpu = new("receiverCpuMillisPerMegabyte", "receiver", 2);
    public static readonly BenchColumn CpuEach = new("cpuMicrosEach", "CPU µs each", 0);
    public static readonly BenchColumn MedianMicros = new("p50Micros", "p50 µs", 0);
    public static readonly BenchColumn P99Micros = new("p99Micros", "p99 µs", 0);
    public static readonly BenchColumn MedianMillis = new("p50Millis", "p50 ms", 1);
    public static readonly BenchColumn P99Millis = new("p99Millis", "p99 ms", 1);
    public static readonly BenchColumn Samples = new("samples", "samples", 0);
    public static readonly BenchColumn Rss = new("rssBytesPerConnection", "RSS B each", 0);
    public static readonly BenchColumn Managed = new("managedBytesPerConnection", "managed B each", 0);
    public static readonly BenchColumn Threads = new("threads", "threads", 0);
    public static readonly BenchColumn ThreadsBefore = new("threadsBefore", "threads before", 0);
    public static readonly BenchColumn CorePercent = new("corePercent", "% of a core", 2);
    public static readonly BenchColumn DeliveriesPerSecond = new("deliveriesPerSecond", "deliveries/s", 0);
    public static readonly BenchColumn RecordsPerSecond = new("recordsPerSecond", "records/s", 0);
    public static readonly BenchColumn JoinsPerSecond = new("joinsPerSecond", "joins/s", 0);
    public static readonly BenchColumn Seconds = new("secondsInAll", "total s", 2);
    public static readonly BenchColumn Errors = new("errors", "errors", 0);
    public static readonly BenchColumn Lost = new("lost", "lost", 0);
    public static readonly BenchColumn Duplicates = new("doubled", "duplicates", 0);
}
