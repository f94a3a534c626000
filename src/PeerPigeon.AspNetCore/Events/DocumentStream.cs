using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Changes of documents, maps, sets and counters as Server-Sent Events.</summary>
/// <param name="commands">Know the documents.</param>
/// <param name="streams">The open streams of the peer.</param>
internal sealed class DocumentStream(MeshCommands commands, ServerSentEvents streams)
{
    // Changes on their way to one client. Of those behind them the subscription keeps the last of each document, however slow the client is.
    private const int MaxWaiting = 16;

    /// <param name="http">The request.</param>
    /// <param name="prefix">What the names begin with.</param>
    /// <param name="withCurrent">Whether the documents that are there come first.</param>
    public Task ServeAsync(HttpContext http, string prefix, bool withCurrent) => ServeAsync(
        http, stop => withCurrent ? commands.Storage.WatchAsync(prefix, stop) : commands.Storage.SubscribeAsync(prefix, stop), MeshJson.Of);

    public Task ServeAsync<T>(
        HttpContext http, Func<CancellationToken, IAsyncEnumerable<T>> subscribe, Func<T, JObject> toJson) => streams.ServeAsync(http, async stop =>
    {
        Channel<NumberedLine> waiting = Channel.CreateBounded<NumberedLine>(MaxWaiting);
        using CancellationTokenSource ends = CancellationTokenSource.CreateLinkedTokenSource(stop);
        // Before the client sees the beginning of the answer: it then lists what there is, and must miss nothing in between.
        Task reading = ReadAsync(subscribe(ends.Token), toJson, waiting.Writer, ends.Token);
        try
        {
            await streams.WriteAsync(http, [], waiting.Reader, static _ => { }, stop);
        }
        finally
        {
            await ends.CancelAsync();
            await reading;
        }
    });

    private static async Task ReadAsync<T>(
        IAsyncEnumerable<T> changes, Func<T, JObject> toJson, ChannelWriter<NumberedLine> waiting, CancellationToken stop)
    {
        try
        {
            await foreach (T change in changes)
                await waiting.WriteAsync(new(Id: "", JsonText.Of(toJson(change))), stop);
        }
        catch (Exception ended) when (ended is OperationCanceledException or MeshException)
        {
            // Nobody listens any more, or the value cannot be read. The client asks again, and is told why.
        }
        finally
        {
            waiting.TryComplete();
        }
    }
}
