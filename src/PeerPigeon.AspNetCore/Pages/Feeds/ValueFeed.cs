using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Threading.Channels;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Sends its pages the current value of a document, map, set or counter, or the room's network, after each change.</summary>
internal sealed class ValueFeed(FeedKey key, IPeerPigeonMesh mesh, TimeProvider time) : Feed
{
    // Each change costs the whole value for each page. A watch merges the changes of a pause.
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50), RetryDelay = TimeSpan.FromSeconds(5);
    private static readonly RawJson Null = RawJson.From(JValue.CreateNull());

    private RawJson _shown;

    public override void Start() => Run(FollowAsync);

    private static async IAsyncEnumerable<RawJson> WatchDocumentAsync(
        IMeshStorage storage, string name, [EnumeratorCancellation] CancellationToken stop)
    {
        // A subscription takes a prefix without the owner, so it also reports other documents. Each change therefore only causes a read.
        string label = DhtKey.TryName(storage.NetworkName, name, out DhtKey? parsed, out _) ? parsed.Label : name;
        IAsyncEnumerable<DocumentChange> changes = storage.SubscribeAsync(label, stop);
        await using IAsyncEnumerator<DocumentChange> next =
            changes.Where(change => change.Name.EndsWith(label, StringComparison.Ordinal)).GetAsyncEnumerator(stop);
        do
        {
            (bool isRead, Document? document) = await Watches.UntilCaughtUpAsync(() => storage.GetAsync(name, options: null, stop));
            if (isRead)
                yield return ValueOf(document);
        }
        while (await next.MoveNextAsync());
    }

    private static async IAsyncEnumerable<RawJson> WatchStatusAsync(IPeerPigeonMesh mesh, [EnumeratorCancellation] CancellationToken stop)
    {
        var changed = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });
        mesh.StatusChanged += OnChanged;
        try
        {
            do
                yield return new(JsonSerializer.SerializeToUtf8Bytes(PageStatus.Of(mesh.GetStatus()), JsonSerializerOptions.Web));
            while (await changed.Reader.ReadAsync(stop));
        }
        finally
        {
            mesh.StatusChanged -= OnChanged;
        }

        void OnChanged(object? sender, MeshStatusChanged change) => changed.Writer.TryWrite(true);
    }

    // Private is the default space. Such a document is a secret of this replica, and pages at the others would see nothing.
    private static RawJson ValueOf(Document? document) => document switch
    {
        null => Null,
        { Space: DocumentSpace.Private } => throw new MeshException(
            MeshErrors.NotReadable, "a page cannot watch a private document; delete it, and store it with Space = DocumentSpace.Shared"),
        _ => RawTokens.ToJson(document.Json.Raw),
    };

    private static RawJson ToObject(IEnumerable<KeyValuePair<string, JToken>> fields) =>
        RawJson.From(new JObject(fields.Select(field => new JProperty(field.Key, field.Value))));

    private IAsyncEnumerable<RawJson> Watch() => key.Kind switch
    {
        FeedKey.Document => WatchDocumentAsync(mesh.Storage, key.Name, Stop),
        FeedKey.Map => mesh.Storage.Map(key.Name).WatchAsync(Stop).Select(fields => ToObject(fields)),
        FeedKey.Set => mesh.Storage.Set(key.Name).WatchAsync(Stop).Select(elements => RawJson.From(new JArray(elements))),
        FeedKey.Counter => mesh.Storage.Counter(key.Name).WatchAsync(Stop).Select(count => RawJson.From(count)),
        _ => WatchStatusAsync(mesh, Stop),
    };

    private async Task FollowAsync()
    {
        while (true)
        {
            try
            {
                await foreach (RawJson value in Watch())
                {
                    Show(value);
                    await Task.Delay(Pause, time, Stop);
                }

                return;
            }
            catch (MeshException error)
            {
                Fail(PageError.Of(error));
            }

            await Task.Delay(RetryDelay, time, Stop);
        }
    }

    private void Show(RawJson value)
    {
        if (value.Utf8.Length > PageLimits.MaxWatchedBytes)
        {
            Fail(new(MeshErrors.TooLarge, $"the value has {value.Utf8.Length} bytes, and a page can watch {PageLimits.MaxWatchedBytes}; split it"));
        }
        else if (value != _shown)
        {
            _shown = value;
            CatchUp = PageMessage.Value(key, value);
            SendCatchUp();
        }
    }

    private void Fail(PageError error)
    {
        _shown = default;
        CatchUp = PageMessage.Failed(key, error);
        SendCatchUp();
    }
}
