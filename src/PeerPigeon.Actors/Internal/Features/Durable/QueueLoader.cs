using PeerPigeon.Core;
using static PeerPigeon.Actors.Compatibility.V030.QueueDocumentProtocol;

namespace PeerPigeon.Actors.Internal.Features.Durable;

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
        _context.Await(_context.Queue.OtherNetworks.ReloadAsync(Storage, _context.Network, _context.Log), OnCounted, then);

        void OnCounted(OtherNetworkQueues others)
        {
            _context.Queue.OtherNetworks = others;
            if (notes.HasV030Messages)
                AskDocuments(new ListAll(), answer => Start(notes, rows, (Snapshot[])answer!));
            else
                Start(notes, rows, v030Messages: null);
        }
    }

    private void Start(StoredNotes notes, IReadOnlyList<QueueRow> rows, Snapshot[]? v030Messages)
    {
        try
        {
            queues.Start(notes, rows, v030Messages);
        }
        catch (IOException error)
        {
            then(error.Message);
            return;
        }

        // The outbox has requested the content of the messages that it adopts.
        if (v030Messages is not null)
            AskDocuments(new AwaitReads(), _ => then(null));
        else
            then(null);
    }

    private void AskDocuments(IOperation operation, Action<object?> onAnswer) => queues.V030Store.Ask(operation, answer =>
    {
        if (answer is MeshProtocol.Refused refused)
            then($"some are stored as documents, for version 0.3.0, and {refused.Message}");
        else
            onAnswer(answer);
    });
}
