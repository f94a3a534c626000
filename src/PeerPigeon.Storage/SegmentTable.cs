using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Data.Sqlite;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>A table of numbered entries, in which those that are added together share a row (docs/internals/formats.md, "Segments").</summary>
/// <remarks>
/// A row has the number of its last entry, and rows never overlap, so an entry is in the first row at or above its number. A row with several
/// entries is a <see cref="RowSegment"/>.
/// </remarks>
/// <param name="maxRowBytes">The largest row that SQLite keeps within one page of this table.</param>
internal sealed class SegmentTable(SqliteConnection connection, string name, int maxRowBytes) : IDisposable
{
    // The record's header, the number and the checksum.
    private const int RowOverhead = 24;

    private readonly ArrayBufferWriter<byte> _buffer = new();

    // The commands are kept, because preparing them costs more than a small commit. Large content is no segment, so it is read only on demand.
    private readonly SqliteCommand _find = connection.Command(
        $"SELECT number, checksum, iif(length(content) <= {DeltaEncoding.MaxBytes} OR number = $wanted, content, NULL) FROM {name} "
        + "WHERE network = $network AND number >= $number ORDER BY number LIMIT 1",
        "$network", "$number", "$wanted");

    private readonly SqliteCommand _delete =
        connection.Command($"DELETE FROM {name} WHERE network = $network AND number = $number", "$network", "$number");

    private readonly SqliteCommand _put = connection.Command(
        $"INSERT OR REPLACE INTO {name} VALUES ($network, $number, $checksum, $content)", "$network", "$number", "$checksum", "$content");

    /// <summary>It must be cleared after a rollback.</summary>
    public SegmentCache Cache { get; } = new();

    /// <summary>Called when a write replaces a damaged row, which may have had other entries.</summary>
    public Action? DamageOverwritten { get; init; }

    /// <summary>The entries after a number, in order. A damaged row is one empty entry.</summary>
    public IEnumerable<RowEntry> ReadAfter(NetworkName network, long after) =>
        Scan(network, after).SelectMany(row => row.Entries ?? [new RowEntry(row.Number, [])]).Where(entry => entry.Number > after);

    /// <returns>Null if it is missing or damaged.</returns>
    public byte[]? Read(NetworkName network, long number) =>
        Array.Find(Find(network, number, wanted: number)?.Entries ?? [], entry => entry.Number == number).Content;

    /// <summary>Applies changes that are sorted by number, with one read and one write for each row that they touch.</summary>
    public void Write(NetworkName network, ReadOnlySpan<RowEntry> changes)
    {
        while (!changes.IsEmpty && Find(network, changes[0].Number, wanted: null) is { } row)
        {
            int before = CountBelow(changes, row.First);
            int end = CountBelow(changes, row.Number + 1);
            if (before > 0)
                Put(network, Merge([], changes[..before]));
            if (end > before)
                Replace(network, row, changes[before..end]);
            changes = changes[end..];
        }

        Put(network, Merge([], changes));
    }

    public void Dispose()
    {
        _find.Dispose();
        _delete.Dispose();
        _put.Dispose();
    }

    private static int CountBelow(ReadOnlySpan<RowEntry> entries, long number)
    {
        var count = 0;
        while (count < entries.Length && entries[count].Number < number)
            count++;
        return count;
    }

    private static ReadOnlySpan<RowEntry> Merge(ReadOnlySpan<RowEntry> stored, ReadOnlySpan<RowEntry> changes)
    {
        List<RowEntry> merged = new(Math.Max(stored.Length, changes.Length));
        foreach (RowEntry change in changes)
        {
            merged.AddRange(stored[..CountBelow(stored, change.Number)]);
            stored = stored[CountBelow(stored, change.Number + 1)..];
            if (change.Content.Length > 0)
                merged.Add(change);
        }

        merged.AddRange(stored);
        return CollectionsMarshal.AsSpan(merged);
    }

    private static SqliteCommand Bind(SqliteCommand command, NetworkName network, long number)
    {
        command.Parameters[0].Value = network.WireName;
        command.Parameters[1].Value = number;
        return command;
    }

    private static SegmentRow RowOf(SqliteDataReader found)
    {
        long number = found.GetInt64(0);
        return found.GetValue(2) is byte[] content ? SegmentRow.Decode(number, found.GetInt64(1), content) : new SegmentRow(number, Entries: null);
    }

    private IEnumerable<SegmentRow> Scan(NetworkName network, long after)
    {
        using SqliteCommand select = connection.Command(
            $"SELECT number, checksum, content FROM {name} WHERE network = $network AND number > $number ORDER BY number", "$network", "$number");
        using SqliteDataReader rows = Bind(select, network, after).ExecuteReader();
        while (rows.Read())
            yield return RowOf(rows);
    }

    /// <summary>The first row at or above a number.</summary>
    private SegmentRow? Find(NetworkName network, long number, long? wanted)
    {
        Cache.Select(network);
        return number >= Cache.End ? null : Cache.Find(number) ?? Query(network, number, wanted);
    }

    private SegmentRow? Query(NetworkName network, long number, long? wanted)
    {
        Bind(_find, network, number).Parameters[2].Value = wanted ?? (object)DBNull.Value;
        using SqliteDataReader rows = _find.ExecuteReader();
        if (!rows.Read())
        {
            Cache.End = number;
            return null;
        }

        SegmentRow row = rows.IsDBNull(2) ? new SegmentRow(rows.GetInt64(0), Entries: []) : RowOf(rows);
        if (row.IsSegment)
            Cache.Add(row);

        // SQLite sorts a number whose type is damaged after all others, whatever its value.
        return row.Number >= number && row.Number < long.MaxValue ? row : null;
    }

    private void Replace(NetworkName network, SegmentRow row, ReadOnlySpan<RowEntry> changes)
    {
        if (row.Entries is null)
            DamageOverwritten?.Invoke();

        Cache.Remove(row.Number);
        ReadOnlySpan<RowEntry> entries = Merge(row.Entries, changes);
        if (entries.IsEmpty || entries[^1].Number != row.Number)
            Bind(_delete, network, row.Number).ExecuteNonQuery();
        Put(network, entries);
    }

    private void Put(NetworkName network, ReadOnlySpan<RowEntry> entries)
    {
        while (!entries.IsEmpty)
        {
            int maxBytes = maxRowBytes - RowOverhead - Encoding.UTF8.GetByteCount(network.WireName);
            int count = RowSegment.Pack(entries, maxBytes, _buffer, out byte[] content);
            long number = entries[count - 1].Number;
            _put.Parameters[2].Value = count > 1 ? SegmentRow.ChecksumOfSegment(number, content) : DocumentLayout.ChecksumOf(number, content);
            _put.Parameters[3].Value = content;
            Bind(_put, network, number).ExecuteNonQuery();

            Cache.Add(new SegmentRow(number, entries[..count].ToArray()));
            entries = entries[count..];
        }
    }
}
