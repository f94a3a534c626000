using PeerPigeon.Actors.Migrations;
using PeerPigeon.Core;

namespace PeerPigeon.Actors.Durable;

/// <summary>Reads the durable messages of a home network, and starts its queues. Each instance makes one attempt.</summary>
/// <remarks>
/// It waits for the documents only if some are this peer's messages in the format of version 0.3.0. Those must stay ahead of new messages, and their
/// receipts prevent a second delivery.
/// </remarks>
/// <param name="queues">The queues to start.</param>
/// <param name="then">Called with null when the queues are ready for calls and packets, or with the error.</param>
internal sealed class QueueLoader(DurableQueues queues, Action<string?> then)
{
    private readonly QueueContext _context = queues.Context;

    private IDocumentStorage Storage => _context.Mesh.Ports.Documents;

    public void Begin() => _context.Await(StoredNotes.SearchAsync(Storage, _context.Network, _context.Self), ReadNotes, then);

    private void ReadNotes(IEnumerable<object> rows)
    {
        StoredNotes notes;
        try
        {
            notes = new(_context, rows);
        }
        catch (IOException error)
        {
            then(error.Message);
            return;
        }

        _context.Await(queues.LoadAsync(), firstPage => CountOtherNetworks(notes, firstPage), then);
    }

    private void CountOtherNetworks(StoredNotes notes, IReadOnlyList<QueueRow> rows)
    {
        _context.Await(_context.Queue.Snapshot.OtherNetworks.ReloadAsync(Storage, _context.Network, _context.Log), OnCounted, then);

        void OnCounted(OtherNetworkQueues others)
        {
            _context.Queue.Publish(queues => queues with { OtherNetworks = others });
            if (notes.HasQueueDocuments)
                _context.ReadDocuments(QueueDocuments.List, documents => Start(notes, rows, documents), OnUnreadable);
            else
                Start(notes, rows, documents: []);
        }
    }

    private void Start(StoredNotes notes, IReadOnlyList<QueueRow> rows, QueueDocument[] documents)
    {
        try
        {
            queues.Start(notes, rows);
        }
        catch (IOException error)
        {
            then(error.Message);
            return;
        }

        // A message that cannot be read at the moment must not stop the others, so the migration retries it by itself.
        queues.Migration.Convert(_context.Mesh.Ports.Key is null ? [] : documents, _ => then(null));
    }

    private void OnUnreadable(string error) => then($"some are stored as documents, and {error}");
}
