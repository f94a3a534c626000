using System.Globalization;
using PeerPigeon.Actors.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>
/// Keeps the rows of durable messages as notes in a document storage that has no tables for them: the in-memory one, or an application's own.
/// They stay in memory.
/// </summary>
/// <remarks>An archived row keeps its note, which earlier versions can read, and is archived again after each start.</remarks>
internal sealed class EntryQueueStorage(IDocumentStorage storage) : IQueueStorage
{
    private const string Head = "head", Body = "body";

    private readonly Dictionary<long, byte[]> _heads = [], _bodies = [];
    private readonly MemoryQueueArchive _archive = new();

    public IQueueArchive Archive => _archive;

    public async ValueTask<IReadOnlyList<QueueRow>> LoadQueueAsync(NetworkName network)
    {
        List<QueueRow> rows = [];
        foreach (DocumentEntry entry in (await storage.LoadAsync(NetworkOf(network))).Select(row => row.Entry!.Entry))
        {
            long number = long.Parse(entry.Item, CultureInfo.InvariantCulture);
            byte[] content = entry.Value.TryGetString(out string? text) ? Convert.FromBase64String(text) : [];
            if (entry.Key.Label == Head)
            {
                _heads[number] = content;
                rows.Add(new QueueRow(number, content));
            }
            else
            {
                _bodies[number] = content;
            }
        }

        return rows;
    }

    public byte[]? ReadQueueHead(NetworkName network, long number) => _heads.GetValueOrDefault(number);

    public byte[]? ReadQueueBody(NetworkName network, long number) => _bodies.GetValueOrDefault(number);

    public ValueTask<string?> WriteQueueAsync(
        NetworkName network, IReadOnlyList<QueueRow> changes, bool mayUseReserve, IReadOnlyList<ArchiveBlock>? blocks = null)
    {
        // Every row that this write touches, with its head in the archive if it has one.
        Dictionary<long, ReadOnlyMemory<byte>> archived = changes.ToDictionary(change => change.Number, _ => ReadOnlyMemory<byte>.Empty);
        foreach (ArchiveBlock block in blocks ?? [])
        {
            foreach (ArchivedRow replaced in _archive.Write(network, block))
                archived.TryAdd(replaced.Number, ReadOnlyMemory<byte>.Empty);
            foreach (ArchivedRow row in block.Rows)
                archived[row.Number] = row.Head;
        }

        network = NetworkOf(network);
        List<StoredEntry> notes = [];
        foreach (QueueRow change in changes)
        {
            _heads.Remove(change.Number);
            if (change.Head is { } head)
                _heads[change.Number] = head;
            if (change.Body is not { } body)
                continue;
            notes.Add(NoteOf(network, Body, change.Number, body));
            _bodies.Remove(change.Number);
            if (body.Length > 0)
                _bodies[change.Number] = body;
        }

        foreach ((long number, ReadOnlyMemory<byte> head) in archived)
            notes.Add(NoteOf(network, Head, number, _heads.GetValueOrDefault(number) ?? head.ToArray()));
        return storage.WriteAsync(network, notes);
    }

    private static NetworkName NetworkOf(NetworkName home) => NetworkName.Parse($"{Bucket.PrefixOf(home)}queue");

    private static StoredEntry NoteOf(NetworkName network, string label, long number, byte[] content)
    {
        DocumentEntry entry = DocumentEntry.Create(
            DhtKey.Plain(network, label), RawJson.FromString(Convert.ToBase64String(content)), writer: default, time: 0, kind: DocumentKind.Note,
            item: number.ToString(CultureInfo.InvariantCulture));
        return new(entry.Slot, content.Length == 0 ? null : new(entry, RecordProof.Unsigned), IsPending: false);
    }
}
