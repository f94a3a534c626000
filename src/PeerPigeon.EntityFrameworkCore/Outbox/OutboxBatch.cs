using System.Diagnostics;
using System.Text.Json;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Enqueues some rows of one addressee, one at a time, so that none overtakes a row that the mesh refuses.</summary>
/// <param name="rows">The rows, in order.</param>
/// <param name="followsDeferredTopic">Whether earlier rows of the addressee have been left out, because their topic is deferred.</param>
internal sealed class OutboxBatch(IReadOnlyList<OutboxMessage> rows, bool followsDeferredTopic)
{
    private const int MaxErrorLength = 1000;

    public long Bytes { get; } = rows.Sum(row => (long)row.Payload.Length);

    public List<RowChange> Changes { get; } = [];

    /// <summary>The topics whose rows have to wait.</summary>
    public HashSet<string> DeferredTopics { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether all remaining rows of the addressee have to wait.</summary>
    public bool IsDeferred { get; private set; }

    /// <summary>Fills in the results. It never fails.</summary>
    public async Task RunAsync(IPeerPigeonMesh mesh, NetworkName network, CancellationToken cancel)
    {
        foreach (OutboxMessage row in rows.TakeWhile(_ => !IsDeferred).Where(row => !DeferredTopics.Contains(row.Topic)))
        {
            StoredOptions? options = null;
            try
            {
                options = StoredOptions.Parse(row.Options);
                if (IsDeferred = options.StrictOrder && (followsDeferredTopic || DeferredTopics.Count > 0))
                    return;
                using Activity? span = options.StartSpan();
                ((To to, bool isForAll), CallOptions call) = (StoredAddressee.Parse(row.Addressee), options.ToCallOptions(row, network));

                // The row that accepts the new id of a name waits behind the one that the change has stopped.
                if (row.Error?.StartsWith(MeshErrors.NameChanged, StringComparison.Ordinal) == true)
                    call = call with { AcceptChangedId = rows.Any(later => StoredOptions.Parse(later.Options).AcceptChangedId) };
                EnqueuedMessage sent = await (isForAll
                    ? mesh.EnqueueAllAsync(to, row.Topic, row.Payload, Timeout.InfiniteTimeSpan, call, cancel)
                    : mesh.EnqueueAsync(to, row.Topic, row.Payload, Timeout.InfiniteTimeSpan, call, cancel));
                Changes.Add(new(RowHead.Of(row), OutboxState.Enqueued, sent.MessageId));
            }
            catch (Exception error) when (IsInvalidRow(error))
            {
                Changes.Add(new(RowHead.Of(row), OutboxState.Failed, MessageId: null, Describe(error)));
            }
            catch (Exception error)
            {
                Changes.Add(new(RowHead.Of(row), OutboxState.Pending, row.MessageId, Describe(error)));

                // A policy forbids a topic, and may be corrected. Every other refusal would also hit the next row.
                if (error is MeshException { Code: MeshErrors.Forbidden } && options is { StrictOrder: false })
                    DeferredTopics.Add(row.Topic);
                else
                    IsDeferred = true;
            }
        }
    }

    private static bool IsInvalidRow(Exception error) => error is JsonException or FormatException or ArgumentException
        or MeshException { Code: MeshErrors.BadTopic or MeshErrors.BadName or MeshErrors.BadContent or MeshErrors.TooLarge };

    private static string Describe(Exception error) =>
        Labels.Escape($"{(error as MeshException)?.Code ?? error.GetType().Name}: {error.Message}", MaxErrorLength);
}
