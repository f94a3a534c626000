using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>
/// Checks monotonic reads and convergence of DHT records: after partitions have healed, no peer reads a value older than a value or deletion that it
/// has read before, and eventually all peers read the same.
/// </summary>
/// <remarks>Writes to a key are ordered by their start time, so a scenario must space them further apart than a write takes.</remarks>
internal sealed class NothingComesBack(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    private const int Nothing = -1;     // no value was found, and the key was never deleted

    private static readonly DhtPutOptions Put = new() { HomeOnly = true };
    private static readonly DhtGetOptions Get = new() { HomeOnly = true };

    // Null: deleted.
    private readonly SortedDictionary<string, List<(string? Value, SimulatedPeer Writer)>> _written = new(StringComparer.Ordinal);
    private readonly SortedDictionary<(int Reader, int Incarnation, string Key), int> _seen = [];
    private int _values;

    /// <summary>Whether all peers can reach each other. Only then is a stale read a violation.</summary>
    public bool IsHealed { get; set; }

    /// <summary>The number of writes and deletions started.</summary>
    public int Writes { get; private set; }

    /// <summary>The number of reads that completed while all peers could reach each other.</summary>
    public int Reads { get; private set; }

    public void Write(SimulatedPeer writer, string key) => Change(
        writer, key, string.Create(CultureInfo.InvariantCulture, $"value-{++_values}"),
        value => writer.Mesh.Dht.PutAsync(key, new JValue(value), Put));

    public void Delete(SimulatedPeer writer, string key) => Change(writer, key, value: null, _ => writer.Mesh.Dht.DeleteAsync(key, Get));

    /// <summary>Starts a read of a key.</summary>
    /// <param name="reader">The peer that reads.</param>
    /// <param name="done">Called with the index of the write that was found, or null if the read failed.</param>
    public void Read(SimulatedPeer reader, string key, Action<int?>? done = null)
    {
        bool isHealed = IsHealed;
        int incarnation = reader.Incarnation;
        World.Begin(async () =>
        {
            int? found = null;
            try
            {
                DhtValue? value = await reader.Mesh.Dht.GetAsync(key, Get);
                found = _written[key].FindLastIndex(write => write.Value == (string?)value?.Value);
                bool isSameRun = reader.IsUp && reader.Incarnation == incarnation;
                if (isSameRun && (value is not null || isHealed || CanKnow(reader, key, found.Value)))
                    Note(reader, key, found.Value, isHealed);
            }
            catch (MeshException)
            {
                // The peer is away or has just lost its links, so this does not count as a read.
            }

            done?.Invoke(found);
        });
    }

    /// <summary>Has every reader read every key.</summary>
    /// <returns>The keys on which the readers disagree, or for which a read failed.</returns>
    public IReadOnlyCollection<string> Differing(ScenarioContext scenario, IReadOnlyList<SimulatedPeer> readers)
    {
        var found = new SortedDictionary<string, SortedSet<int>>(StringComparer.Ordinal);
        var differing = new SortedSet<string>(StringComparer.Ordinal);
        int left = _written.Count * readers.Count;
        foreach (string key in _written.Keys)
        {
            found[key] = [];
            foreach (SimulatedPeer reader in readers)
            {
                Read(reader, key, write =>
                {
                    left--;
                    if (write is null || (found[key].Add(write.Value) && found[key].Count > 1))
                        differing.Add(key);
                });
            }

            scenario.Advance(TimeSpan.FromSeconds(1));
        }

        if (!scenario.AdvanceUntil(() => left == 0, TimeSpan.FromMinutes(1)))
            differing.Add("(reads that did not complete)");
        return differing;
    }

    /// <summary>Advances time until all readers agree. Reports a violation on timeout, or if nothing was written or read.</summary>
    public void ExpectAgreement(ScenarioContext scenario, IReadOnlyList<SimulatedPeer> readers, TimeSpan within)
    {
        DateTimeOffset end = Now + within;
        IReadOnlyCollection<string> differing = Differing(scenario, readers);
        while (differing.Count > 0 && Now < end)
        {
            scenario.Advance(TimeSpan.FromSeconds(10));
            differing = Differing(scenario, readers);
        }

        if (differing.Count > 0)
            Report(
                "agreement",
                $"{within.TotalMinutes:0} minutes after the faults ended, members still read different values for {string.Join(", ", differing.Take(5))}");
        if (Writes == 0 || Reads == 0)
            Report("totals", "nothing was written or read, so the run checked nothing");
    }

    private void Change(SimulatedPeer writer, string key, string? value, Func<string?, Task<DhtPutResult>> change)
    {
        if (!_written.TryGetValue(key, out List<(string? Value, SimulatedPeer Writer)>? written))
            _written[key] = written = [];
        int number = written.Count;
        written.Add((value, writer));
        Writes++;
        World.Begin(async () =>
        {
            try
            {
                DhtPutResult done = await change(value);
                World.Trace.Add(
                    Now, "wrote", writer.Id.ToString(), ("key", key), ("write", number), ("deleted", value is null), ("owners", done.Owners));
            }
            catch (MeshException error)
            {
                World.Trace.Add(Now, "wrote", writer.Id.ToString(), ("key", key), ("write", number), ("error", error.Code));
            }
        });
    }

    // A partitioned peer without a copy finds nothing. That does not mean that it has seen a deletion made on the other side.
    private bool CanKnow(SimulatedPeer reader, string key, int deletion) =>
        deletion != Nothing && World.CanLink(reader, _written[key][deletion].Writer);

    private void Note(SimulatedPeer reader, string key, int found, bool isHealed)
    {
        int seen = _seen.GetValueOrDefault((reader.Index, reader.Incarnation, key), Nothing);
        Reads += isHealed ? 1 : 0;
        if (found >= seen)
            _seen[(reader.Index, reader.Incarnation, key)] = found;
        else if (isHealed)
            Report($"older {key}", $"{reader.Id} read {Name(key, found)} for {key} after it had read the later {Name(key, seen)}");
    }

    private string Name(string key, int write) =>
        write == Nothing ? "nothing" : string.Create(
            CultureInfo.InvariantCulture, $"write {write + 1} of {_written[key].Count} ({_written[key][write].Value ?? "a deletion"})");
}
