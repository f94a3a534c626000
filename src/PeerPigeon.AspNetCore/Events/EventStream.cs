using System.Threading.Channels;
using Microsoft.AspNetCore.Http;

namespace PeerPigeon.AspNetCore;

/// <summary>The peer's events as Server-Sent Events, to be resumed by <c>Last-Event-ID</c>.</summary>
/// <param name="history">The source of the events.</param>
/// <param name="streams">The open streams of the peer.</param>
internal sealed class EventStream(EventHistory history, ServerSentEvents streams)
{
    /// <summary>
    /// The maximum number of events queued for a slow client. Beyond it the client is disconnected, and a browser reconnects by itself.
    /// </summary>
    public const int MaxWaiting = 1024;

    /// <summary>Bytes of events that may wait for one slow client, 8 MiB; it is cut off beyond that, too.</summary>
    public const long MaxWaitingBytes = 8 << 20;

    public Task ServeAsync(HttpContext http) => streams.ServeAsync(http, async stop =>
    {
        Channel<NumberedLine> waiting = Channel.CreateBounded<NumberedLine>(new BoundedChannelOptions(MaxWaiting) { SingleReader = true });
        var backlog = new Backlog();
        void Take(NumberedLine line)
        {
            if (!backlog.TryAdd(line) || !waiting.Writer.TryWrite(line))
                waiting.Writer.TryComplete();
        }

        // A new EventSource cannot set the header, so it uses the query. After an automatic reconnect the header has the later id.
        string after = http.Request.Headers["Last-Event-ID"].ToString() is { Length: > 0 } last ? last : http.Request.Query["lastEventId"].ToString();
        IReadOnlyList<NumberedLine> first = history.Subscribe(after.Length == 0 ? null : after, Take);
        try
        {
            await streams.WriteAsync(http, first, waiting.Reader, backlog.Remove, stop);
        }
        finally
        {
            history.Unsubscribe(Take);
        }
    });

    // Tracks the memory used by one client's queued events.
    private sealed class Backlog
    {
        private long _bytes;

        public bool TryAdd(NumberedLine line) => Interlocked.Add(ref _bytes, BytesOf(line)) <= MaxWaitingBytes;

        public void Remove(NumberedLine line) => Interlocked.Add(ref _bytes, -BytesOf(line));

        private static long BytesOf(NumberedLine line) => sizeof(char) * (long)line.Line.Length;
    }
}
