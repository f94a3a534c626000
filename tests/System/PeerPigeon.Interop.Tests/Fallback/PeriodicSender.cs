using System.Globalization;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Interop.Tests;

/// <summary>Sends a numbered line from one peer every 100 ms, and records the outcome of each.</summary>
internal sealed class PeriodicSender : IAsyncDisposable
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(100);

    // A message that is not carried over gets its reply only when the peer returns, or after outbox.age (60 s).
    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(60) + TestTimeouts.Command;

    private readonly PigeonProcess _peer;
    private readonly List<Line> _lines = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _sending;

    public PeriodicSender(PigeonProcess peer)
    {
        _peer = peer;
        _sending = SendLoopAsync();
    }

    /// <summary>A sent line and its outcome.</summary>
    /// <param name="Content">The text.</param>
    /// <param name="SentAt">The send time in Unix milliseconds.</param>
    /// <param name="NetworkName">The network in which it was sent, or null if it failed.</param>
    /// <param name="Error">Why it failed.</param>
    internal sealed record SentLine(string Content, long SentAt, string? NetworkName, string? Error);

    private sealed record Line(string Content, long SentAt, Task<JObject> Reply);

    public static long Now => DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();

    /// <summary>Stops sending and waits for every reply.</summary>
    public async Task<List<SentLine>> EndAsync()
    {
        await _stop.CancelAsync();
        await _sending;
        List<SentLine> spoken = [];
        foreach (Line line in _lines)
        {
            JObject reply = await line.Reply;
            spoken.Add(new(line.Content, line.SentAt, (string?)reply["result"]?["networkName"], (string?)reply["error"]?["code"]));
        }

        return spoken;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _sending;
        _stop.Dispose();
    }

    private async Task SendLoopAsync()
    {
        using PeriodicTimer pace = new(Pace);
        try
        {
            for (var number = 0; await pace.WaitForNextTickAsync(_stop.Token); number++)
            {
                string content = $"line {number.ToString("0000", CultureInfo.InvariantCulture)}";
                _lines.Add(new(content, Now, _peer.CommandAsync(ReplyTimeout, "send", ("content", content))));
            }
        }
        catch (OperationCanceledException)
        {
            // Sending was stopped.
        }
    }
}
