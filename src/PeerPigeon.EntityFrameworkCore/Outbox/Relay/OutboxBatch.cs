using System.Diagnostics;
using System.Text.Json;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Enqueues some rows of one addressee, so that none overtakes a row that the mesh refuses.</summary>
/// <remarks>Consecutive rows share a commit. If the mesh refuses that, they go one at a time, which gives each its own result.</remarks>
/// <param name="rows">The rows, in order.</param>
/// <param name="followsDeferredTopic">Whether earlier rows of the addressee have been left out, because their topic has to wait.</param>
internal sealed class OutboxBatch(IReadOnlyList<OutboxMessage> rows, bool followsDeferredTopic)
{
    private const int MaxErrorLength = 1000;

    // This leaves room for the row that exceeds it, and for the headers that the mesh adds.
    private const int BytesPerCommit = DurableProtocol.EnqueueBatch.MaxBytes / 2;

    /// <summary>Changes the options with which a row is enqueued.</summary>
    public Func<OutboxMessage, CallOptions, CallOptions> Adapt { get; init; } = static (_, options) => options;

    public long Bytes { get; } = rows.Sum(row => (long)row.Payload.Length);

    public List<RowChange> Changes { get; } = [];

    /// <summary>The topics whose rows have to wait.</summary>
    public HashSet<string> DeferredTopics { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether all remaining rows of the addressee have to wait.</summary>
    public bool IsDeferred { get; private set; }

    /// <summary>Fills in the results. It never fails.</summary>
    public async Task RunAsync(IPeerPigeonMesh mesh, NetworkName network, CancellationToken cancel)
    {
        for (var next = 0; next < rows.Count && !IsDeferred;)
        {
            // An application's decorator may know only EnqueueAsync, and has to see every message.
            List<(OutboxMessage Row, StoredOptions Options)> run = mesh is PeerPigeonMesh ? FindRun(next) : [];
            int count = Math.Max(run.Count, 1);
            bool isSettled = count > 1 && await TryEnqueueTogetherAsync(run, mesh, network, cancel);
            if (!isSettled)
            {
                foreach (OutboxMessage row in rows.Skip(next).Take(count).TakeWhile(_ => !IsDeferred))
                    await EnqueueAloneAsync(row, mesh, network, cancel);
            }

            next += count;
        }
    }

    /// <summary>The rows from an index on that can share a commit. A row that has been refused before is tried alone.</summary>
    private List<(OutboxMessage Row, StoredOptions Options)> FindRun(int start)
    {
        List<(OutboxMessage, StoredOptions)> run = [];
        long bytes = 0;
        try
        {
            (_, bool isForAll) = StoredAddressee.Parse(rows[start].Addressee);
            if (isForAll)
                return run;
            foreach (OutboxMessage row in rows.Skip(start).TakeWhile(row => row.Error is null && !DeferredTopics.Contains(row.Topic)))
            {
                var options = StoredOptions.Parse(row.Options);
                if (bytes >= BytesPerCommit || WaitsForOtherTopic(options))
                    break;
                run.Add((row, options));
                bytes += row.Payload.Length + row.Options.Length;
            }
        }
        catch (Exception error) when (IsInvalidRow(error))
        {
            // The run ends before the invalid row, which then fails alone.
        }

        return run;
    }

    /// <returns>False if the rows have to go one at a time. Their keys make that safe, even if they were stored.</returns>
    private async Task<bool> TryEnqueueTogetherAsync(
        List<(OutboxMessage Row, StoredOptions Options)> run, IPeerPigeonMesh mesh, NetworkName network, CancellationToken cancel)
    {
        try
        {
            IReadOnlyList<EnqueuedMessage> sent = await mesh.EnqueueBatchAsync(MessagesOf(run, network), cancel);
            Changes.AddRange(run.Zip(sent, (one, message) => new RowChange(RowHead.Of(one.Row), OutboxState.Enqueued, message.MessageId)));
            return true;
        }
        catch (MeshException error) when (error.Code == MeshErrors.UnknownPeer)
        {
            // A second search for the addressee would take seconds again.
            Defer(run[0].Row, run[0].Options, error.InnerException ?? error);
            return true;
        }
        catch (Exception)
        {
            return false;
        }
    }

    // The mesh serializes each message before it takes the next, so each continues the trace of its own row.
    private IEnumerable<MeshPubSub.Enqueue> MessagesOf(List<(OutboxMessage Row, StoredOptions Options)> run, NetworkName network)
    {
        (To to, _) = StoredAddressee.Parse(run[0].Row.Addressee);
        foreach ((OutboxMessage row, StoredOptions options) in run)
        {
            using Activity? span = options.StartSpan();
            yield return new(to, row.Topic, row.Payload, Timeout.InfiniteTimeSpan, Adapt(row, options.ToCallOptions(row, network)));
        }
    }

    private async Task EnqueueAloneAsync(OutboxMessage row, IPeerPigeonMesh mesh, NetworkName network, CancellationToken cancel)
    {
        if (DeferredTopics.Contains(row.Topic))
            return;
        StoredOptions? options = null;
        try
        {
            options = StoredOptions.Parse(row.Options);
            IsDeferred = WaitsForOtherTopic(options);
            if (IsDeferred)
                return;
            using Activity? span = options.StartSpan();
            (To to, bool isForAll) = StoredAddressee.Parse(row.Addressee);
            CallOptions call = Adapt(row, options.ToCallOptions(row, network));

            // The row that accepts the new id of a name waits behind the one that the change has stopped.
            if (row.Error?.StartsWith(MeshErrors.NameChanged, StringComparison.Ordinal) == true)
                call = call with { AcceptChangedId = rows.Any(later => StoredOptions.Parse(later.Options).AcceptChangedId) };
            EnqueuedMessage sent = await (isForAll
                ? mesh.EnqueueAllAsync(to, row.Topic, row.Payload, Timeout.InfiniteTimeSpan, call, cancel)
                : mesh.EnqueueAsync(to, row.Topic, row.Payload, Timeout.InfiniteTimeSpan, call, cancel));
            Changes.Add(new RowChange(RowHead.Of(row), OutboxState.Enqueued, sent.MessageId));
        }
        catch (Exception error) when (IsInvalidRow(error))
        {
            Changes.Add(new RowChange(RowHead.Of(row), OutboxState.Failed, MessageId: null, Describe(error)));
        }
        catch (Exception error)
        {
            Defer(row, options, error);
        }
    }

    private bool WaitsForOtherTopic(StoredOptions options) => options.IsOrdered && (followsDeferredTopic || DeferredTopics.Count > 0);

    private void Defer(OutboxMessage row, StoredOptions? options, Exception error)
    {
        Changes.Add(new RowChange(RowHead.Of(row), OutboxState.Pending, row.MessageId, Describe(error)));

        // A policy forbids a topic, and may be corrected. Every other refusal would also hit the next row.
        if (error is MeshException { Code: MeshErrors.Forbidden } && options is { StrictOrder: false })
            DeferredTopics.Add(row.Topic);
        else
            IsDeferred = true;
    }

    private static bool IsInvalidRow(Exception error) => error is JsonException or FormatException or ArgumentException
        or MeshException { Code: MeshErrors.BadTopic or MeshErrors.BadName or MeshErrors.BadContent or MeshErrors.TooLarge };

    private static string Describe(Exception error) =>
        Labels.Escape($"{(error as MeshException)?.Code ?? error.GetType().Name}: {error.Message}", MaxErrorLength);
}
