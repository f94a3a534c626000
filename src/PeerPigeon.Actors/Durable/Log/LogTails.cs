using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Durable;

/// <summary>Chooses the segment to which a new message is appended.</summary>
/// <remarks>
/// The messages of one commit share a segment. A lone message joins the last stored one only while that has a backlog: it rewrites the body,
/// but saves the memory of another segment.
/// </remarks>
internal sealed class LogTails(QueueContext context, SegmentStore segments)
{
    private const int MaxBodyBytes = 64 * 1024, MaxRewrittenBytes = 8 * 1024, MaxTails = 4096;

    // Scheduled messages have a tail of their own, which stays open while earlier ones become due.
    private readonly Dictionary<(To Selection, bool IsScheduled), long> _rows = [];

    /// <summary>Makes later messages start a segment, and so wait behind a job that has just taken a new place.</summary>
    public void Close(To selection) => _rows.Remove((selection, IsScheduled: false));

    /// <summary>A segment whose body is in memory.</summary>
    /// <param name="selection">That of the message.</param>
    /// <param name="id">A new id, which a new segment takes.</param>
    /// <param name="entry">The entry that will be added.</param>
    public LogSegment Choose(To selection, DurableId id, LogEntry entry)
    {
        (To, bool) key = (selection, entry.DueAt > 0);
        if (_rows.TryGetValue(key, out long row) && segments.FindInMemory(row) is { } last && HasRoom(last, entry.Content.Length))
            return last;
        if (_rows.Count >= MaxTails)
            _rows.Clear();
        LogSegment created = segments.Create(id, selection);
        _rows[key] = created.Row;
        return created;
    }

    private bool HasRoom(LogSegment segment, int bytes)
    {
        if (segment.Length == LogSegment.MaxEntries || !segment.HasBodyInMemory)
            return false;
        if (context.Journal.HasOpenBody(segment.Row))
            return segment.BodyBytes + bytes <= MaxBodyBytes;
        bool hasBacklog = segment.Consumers.Exists(static progress => progress.Backlog != 0);
        return hasBacklog && segment.BodyBytes + bytes <= MaxRewrittenBytes && !context.Journal.IsInEarlierCommit(segment.Row);
    }
}
