using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Writes Server-Sent Events responses, and limits the number of open streams of all kinds for one peer.</summary>
internal sealed class ServerSentEvents
{
    /// <summary>Streams open at once, 32; one more is answered with <c>busy</c>. Each costs a connection and its queue.</summary>
    public const int MaxStreams = 32;

    public const string MediaType = "text/event-stream";

    private const int MaxUnflushedBytes = 32 * 1024;

    // A browser's delay before it reconnects, in milliseconds.
    private const int RetryMilliseconds = 2000;

    // The delay after it was refused because too many streams were open.
    private const int BusyRetryMilliseconds = 10_000;
    private static readonly TimeSpan KeepAlive = TimeSpan.FromSeconds(15), StopTimeout = TimeSpan.FromSeconds(2);

    private readonly TimeProvider _time;
    private readonly Func<MeshException, string> _lineOf;
    private int _open;

    /// <summary>The streams of one peer.</summary>
    /// <param name="time">The clock for keep-alive comments.</param>
    /// <param name="lineOf">Formats an error event.</param>
    public ServerSentEvents(TimeProvider time, Func<MeshException, string> lineOf)
    {
        _time = time;
        _lineOf = lineOf;
    }

    /// <summary>Serves one stream until its events end, the client disconnects or the host stops.</summary>
    /// <param name="writeAsync">Writes the events, using <see cref="WriteAsync"/>.</param>
    /// <exception cref="MeshException"><see cref="MeshErrors.Busy"/>: too many streams are open.</exception>
    public async Task ServeAsync(HttpContext http, Func<CancellationToken, Task> writeAsync)
    {
        if (Interlocked.Increment(ref _open) > MaxStreams)
        {
            Interlocked.Decrement(ref _open);
            MeshException busy = new(MeshErrors.Busy, $"{MaxStreams} event streams are open; close one");
            if (!IsEventSource(http.Request))
                throw busy;
            await WriteBusyAsync(http, busy);
            return;
        }

        try
        {
            using CancellationTokenSource ends = CancellationTokenSource.CreateLinkedTokenSource(
                http.RequestAborted, http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping);
            await writeAsync(ends.Token);
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException)
        {
            // The client disconnected or the peer is stopping, and neither is an error.
        }
        finally
        {
            Interlocked.Decrement(ref _open);
        }
    }

    /// <summary>Serves a subscription, which lasts as long as the connection.</summary>
    /// <param name="format">Formats one item as JSON.</param>
    /// <param name="capacity">The number of items queued for the client. Further ones wait in the subscription.</param>
    public Task ServeAsync<T>(HttpContext http, Func<CancellationToken, IAsyncEnumerable<T>> subscribe, Func<T, string> format, int capacity) =>
        ServeAsync(http, async stop =>
        {
            var lines = Channel.CreateBounded<NumberedLine>(capacity);

            // A stopping host ends only the subscription. No other member of a group gets the items that have been taken from it, so they are sent.
            using StopDeadline deadline = new(http, StopTimeout, _time);
            using var writing = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted);
            using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop, writing.Token);
            // Subscribe before the response starts, so that bad input gets an error status and the client misses nothing after the headers.
            Task reading = ReadAsync(subscribe(ended.Token).GetAsyncEnumerator(CancellationToken.None), format, lines.Writer, writing.Token);
            try
            {
                await WriteAsync(http, [], lines.Reader, static _ => { }, writing.Token);
            }
            finally
            {
                await writing.CancelAsync();
                await reading;
            }
        });

    /// <summary>Writes events as they arrive, and periodic keep-alive comments.</summary>
    /// <param name="first">The events to send first.</param>
    /// <param name="waiting">The later events. The stream ends when the channel completes.</param>
    /// <param name="written">Called for each event of <paramref name="waiting"/> that went out.</param>
    public async Task WriteAsync(
        HttpContext http, IReadOnlyList<NumberedLine> first, ChannelReader<NumberedLine> waiting, Action<NumberedLine> written,
        CancellationToken stop)
    {
        http.Response.ContentType = MediaType;
        http.Response.Headers.CacheControl = "no-store";
        http.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        await http.Response.WriteAsync($"retry: {RetryMilliseconds}\n\n", stop);
        foreach (NumberedLine line in first)
            await WriteLineAsync(http, line, stop);
        await http.Response.BodyWriter.FlushAsync(stop);

        // One timer at a time, however many events come.
        Task keepAlive = Task.Delay(KeepAlive, _time, stop);
        while (true)
        {
            Task<bool> more = waiting.WaitToReadAsync(stop).AsTask();
            while (await Task.WhenAny(more, keepAlive) != more)
            {
                stop.ThrowIfCancellationRequested();
                await http.Response.WriteAsync(": still here\n\n", stop);
                await http.Response.BodyWriter.FlushAsync(stop);
                keepAlive = Task.Delay(KeepAlive, _time, stop);
            }

            if (!await more)
                return;
            while (waiting.TryRead(out NumberedLine? line))
            {
                await WriteLineAsync(http, line, stop);
                written(line);
            }

            await http.Response.BodyWriter.FlushAsync(stop);
        }
    }

    private static async Task ReadAsync<T>(
        IAsyncEnumerator<T> items, Func<T, string> format, ChannelWriter<NumberedLine> lines, CancellationToken stop)
    {
        try
        {
            await using (items)
            {
                while (await items.MoveNextAsync())
                    await lines.WriteAsync(new(Id: "", format(items.Current)), stop);
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or MeshException)
        {
            // The client has disconnected, or the subscription has failed. In that case the client reconnects and gets the error.
        }
        finally
        {
            lines.TryComplete();
        }
    }

    private static bool IsEventSource(HttpRequest request) =>
        request.Headers.Accept.ToString().Contains(MediaType, StringComparison.OrdinalIgnoreCase);

    // Events that are ready together are sent together.
    private static async ValueTask WriteLineAsync(HttpContext http, NumberedLine line, CancellationToken stop)
    {
        PipeWriter output = http.Response.BodyWriter;
        Encoding.UTF8.GetBytes(line.Id.Length == 0 ? "data: " : $"id: {line.Id}\ndata: ", output);
        Encoding.UTF8.GetBytes(line.Line, output);
        output.Write("\n\n"u8);
        if (!output.CanGetUnflushedBytes || output.UnflushedBytes >= MaxUnflushedBytes)
            await output.FlushAsync(stop);
    }

    // A browser's EventSource reconnects when a stream ends, but never after a status other than 200. The event has no id, so the client's last event
    // id is unchanged.
    private async Task WriteBusyAsync(HttpContext http, MeshException why)
    {
        http.Response.ContentType = MediaType;
        http.Response.Headers.CacheControl = "no-store";
        await http.Response.WriteAsync($"retry: {BusyRetryMilliseconds}\ndata: {_lineOf(why)}\n\n", http.RequestAborted);
    }
}
