using Newtonsoft.Json.Linq;

namespace PeerPigeon.Bench.WebRtc;

/// <summary>Builds the result rows of the WebRTC benchmark.</summary>
internal static class WebRtcCases
{
    public static BenchCase Throughput(string from, string to, string? sockets, int bytes, (BenchColumn, double?)[] figures) =>
        Between(from, to, sockets, "throughput", $"{bytes:N0} B", [("messageBytes", bytes)], figures);

    public static BenchCase RoundTrip(
        string from, string to, string? sockets, string label, (string, JToken)[] parameters, double[] micros, double? megabytes) =>
        Between(from, to, sockets, "round-trip", label, parameters,
        [
            (BenchColumn.MedianMicros, Percentiles.Of(micros, 0.5)),
            (BenchColumn.P99Micros, Percentiles.Of(micros, 0.99)),
            (BenchColumn.Samples, micros.Length),
            (BenchColumn.MegabytesPerSecond, megabytes),
        ]);

    public static BenchCase Connect(string from, string to, string? sockets, double[] millis) => Between(from, to, sockets, "connect", "", [],
    [
        (BenchColumn.MedianMillis, Percentiles.Of(millis, 0.5)),
        (BenchColumn.P99Millis, Percentiles.Of(millis, 0.99)),
        (BenchColumn.Samples, millis.Length),
    ]);

    /// <summary>A result row for a connection between two sides.</summary>
    /// <param name="from">One of <see cref="BenchSide"/>: the side that sends, pings or connects.</param>
    /// <param name="to">The other side.</param>
    /// <param name="sockets">The socket type of the .NET side; null if both sides are Chromium.</param>
    /// <param name="kind">throughput, round-trip, connect, memory or idle.</param>
    /// <param name="label">Further parameters as text, for the table.</param>
    /// <param name="parameters">The same parameters as JSON fields.</param>
    /// <param name="figures">The measured values; null where this platform cannot measure one.</param>
    public static BenchCase Between(
        string from, string to, string? sockets, string kind, string label, (string Name, JToken Value)[] parameters,
        (BenchColumn, double?)[] figures) =>
        new(
            kind,
            $"{Name(from)} to {Name(to)}{(sockets is null ? "" : $", {sockets}")}{(label.Length > 0 ? $", {label}" : "")}",
            [("from", from), ("to", to), ("sockets", sockets), .. parameters],
            figures);

    private static string Name(string side) => side == BenchSide.Dotnet ? ".NET" : "Chromium";
}

/// <summary>The WebRTC implementations that can be at either end of a connection, as named in JSON.</summary>
internal static class BenchSide
{
    public const string Dotnet = "dotnet";
    public const string Chromium = "chromium";
}
