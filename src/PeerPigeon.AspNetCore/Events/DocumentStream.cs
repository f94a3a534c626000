using System.Threading.Channels;
using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Changes of documents, maps, sets and counters as Server-Sent Events.</summary>
/// <param name="commands">Provides the storage.</param>
/// <param name="streams">The open streams of the peer.</param>
internal sealed class DocumentStream(MeshCommands commands, ServerSentEvents streams)
{
    // Changes queued for one client. Beyond that the subscription keeps only the latest change of each document, however slow the client is.
    private const int MaxWaiting = 16;

    /// <param name="http">The request.</param>
    /// <param name="prefix">The name prefix to watch.</param>
    /// <param name="withCurrent">Whether to send the existing documents first.</param>
    public Task ServeAsync(HttpContext http, string prefix, bool withCurrent) => ServeAsync(
        http, stop => withCurrent ? commands.Storage.WatchAsync(prefix, stop) : commands.Storage.SubscribeAsync(prefix, stop), MeshJson.Of);

    public Task ServeAsync<T>(
        HttpContext http, Func<CancellationToken, IAsyncEnumerable<T>> subscribe, Func<T, JObject> toJson) => streams.ServeAsync(http, async stop =>
    {
        Channel<NumberedLine> waiting = Channel.CreateBounded<NumberedLine>(MaxWaiting);
        using CancellationTokenSource ends = CancellationTokenSource.CreateLinkedTokenSource(stop);
        // Subscribe before the response starts: the client may then list the documents, and must miss no change in between.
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
            // The client has disconnected, or the value cannot be read. In that case the client reconnects and gets the error.
        }
        finally
        {
            waiting.TryComplete();
        }
    }
}
