using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Measures how long this peer has run since it first saw a claim or a cleared marker, so that no wrong clock ends a grace period.</summary>
/// <remarks>
/// Wall clocks can be wrong together, for example after an error of their time server. The timers count monotonic time, and are saved in a local
/// note. Entries of the same day share a timer, which bounds the note's size. A lost or restored note only makes the periods longer.
/// </remarks>
internal sealed class GraceTimers(DocumentTable table, Writers writers, IActorClock clock)
{
    private const string Label = "grace-timers";

    // Comparisons can be frequent, and must not each write to the disk.
    private static readonly TimeSpan SaveInterval = TimeSpan.FromHours(1);

    private readonly DhtKey _key = DhtKey.Plain(table.Network, Label);
    private SortedDictionary<long, TimeSpan>? _elapsed;      // by day since 1970
    private MonotonicTime _updatedAt = clock.Now, _savedAt = clock.Now;

    private EntryHead? Note => table.Entries.At(EntryHead.PlaceOf(_key, DocumentKind.Note)) is [var note] ? note : null;

    /// <summary>The running time of an entry's timer at the last <see cref="Update"/>.</summary>
    public TimeSpan ElapsedOf(EntryHead head) => _elapsed?.GetValueOrDefault(DayOf(head)) ?? TimeSpan.Zero;

    /// <summary>Advances the timers, starts those of new entries, and drops those that no entry needs.</summary>
    public void Update()
    {
        SortedDictionary<long, TimeSpan> before = _elapsed ?? Load();
        MonotonicTime now = clock.Now;
        _elapsed = [];
        foreach (long day in table.Entries.All.Where(head => head.Kind == DocumentKind.Cleared).Select(DayOf))
            _elapsed[day] = before.TryGetValue(day, out TimeSpan elapsed) ? elapsed + (now - _updatedAt) : TimeSpan.Zero;
        _updatedAt = now;
        if (_elapsed.Count == 0 && Note is { } unused)
            table.Replica.Drop(unused);
        else if (_elapsed.Count > 0 && now - _savedAt >= SaveInterval)
            Save(_elapsed);
    }

    private static long DayOf(EntryHead head) => head.ClockTime / TimeSpan.MillisecondsPerDay;

    private SortedDictionary<long, TimeSpan> Load()
    {
        SortedDictionary<long, TimeSpan> elapsed = [];
        if (Note is { } note && table.Cache.Find(note)?.Entry.Value.ToToken() is JArray rows)
        {
            foreach (JToken row in rows)
                elapsed[(long)row[0]!] = TimeSpan.FromSeconds((long)row[1]!);
        }

        return elapsed;
    }

    private void Save(SortedDictionary<long, TimeSpan> elapsed)
    {
        _savedAt = _updatedAt;
        RawJson value = RawJson.From(new JArray(elapsed.Select(timer => new JArray(timer.Key, (long)timer.Value.TotalSeconds))));
        try
        {
            EntryHead note = writers.MakeNote(_key, value, time: (Note?.Time ?? 0) + 1);
            writers.Entries.Write(Label, [note], deleted: [], static _ => { });
        }
        catch (MeshException)
        {
            // The store is full. The timers continue in memory, and the next update tries again.
        }
    }
}
