using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>Whoever read a value, or that it was deleted, reads no older one afterwards once all are together; and then all read the same.</summary>
/// <remarks>Writes of one key are told apart by when they began: a story leaves more time between two of them than a write takes.</remarks>
internal sealed class NothingComesBack(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    private const int Nothing = -1;     // no value, and nobody ever deleted one

    private static readonly DhtPutOptions Put = new() { HomeOnly = true };
    private static readonly DhtGetOptions Get = new() { HomeOnly = true };

    // Null: deleted.
    private readonly SortedDictionary<string, List<(string? Value, SimulatedPeer Writer)>> _written = new(StringComparer.Ordinal);
    private readonly SortedDictionary<(int Reader, int Incarnation, string Key), int> _seen = [];
    private int _values;

    /// <summary>Whether everybody can reach everybody: older values are faults from here on.</summary>
    public bool IsTogether { get; set; }

    /// <summary>Writes and deletions that somebody began.</summary>
    public int Writes { get; private set; }

    /// <summary>Reads that were answered while all were together.</summary>
    public int Reads { get; private set; }

    public void Write(SimulatedPeer writer, string key) => Change(
        writer, key, string.Create(CultureInfo.InvariantCulture, $"value-{++_values}"),
        value => writer.Mesh.Dht.PutAsync(key, new JValue(value), Put));

    public void Delete(SimulatedPeer writer, string key) => Change(writer, key, value: null, _ => writer.Mesh.Dht.DeleteAsync(key, Get));

    /// <summary>Lets somebody read a key.</summary>
    /// <param name="reader">Who.</param>
    /// <param name="key">Which.</param>
    /// <param name="done">Told of the write that was found; null: there was no answer.</param>
    public void Read(SimulatedPeer reader, string key, Action<int?>? done = null)
    {
        bool together = IsTogether;
        int incarnation = reader.Incarnation;
        World.Begin(async () =>
        {
            int? found = null;
            try
            {
                DhtValue? value = await reader.Mesh.Dht.GetAsync(key, Get);
                found = _written[key].FindLastIndex(write => write.Value == (string?)value?.Value);
                if (reader.IsUp && reader.Incarnation == incarnation && (value is not null || together || CanKnow(reader, key, found.Value)))
                    Note(reader, key, found.Value, together);
            }
            catch (MeshException)
            {
                // Who is away, or has just lost its links, has read nothing.
            }

            done?.Invoke(found);
        });
    }

    /// <summary>Lets everybody read everything.</summary>
    /// <returns>Keys of which not all read the same, or somebody got no answer.</returns>
    public IReadOnlyCollection<string> Differing(Story story, IReadOnlyList<SimulatedPeer> readers)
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

            story.Pass(TimeSpan.FromSeconds(1));
        }

        if (!story.PassUntil(() => left == 0, TimeSpan.FromMinutes(1)))
            differing.Add("(reads without an answer)");
        return differing;
    }

    /// <summary>Lets time pass until all read the same; notes it if not in time, or if nothing was written or read.</summary>
    public void ExpectAgreement(Story story, IReadOnlyList<SimulatedPeer> readers, TimeSpan within)
    {
        DateTimeOffset end = Now + within;
        IReadOnlyCollection<string> differing = Differing(story, readers);
        while (differing.Count > 0 && Now < end)
        {
            story.Pass(TimeSpan.FromSeconds(10));
            differing = Differing(story, readers);
        }

        if (differing.Count > 0)
            Report(
                "agreement",
                $"{within.TotalMinutes:0} minutes after all are together, not all read the same under {string.Join(", ", differing.Take(5))}");
        if (Writes == 0 || Reads == 0)
            Report("totals", "nothing was written or read, so nothing is proven");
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

    // Who is cut off finds nothing where it has no copy. That is no word of a deletion on the other side.
    private bool CanKnow(SimulatedPeer reader, string key, int deletion) =>
        deletion != Nothing && World.CanLink(reader, _written[key][deletion].Writer);

    private void Note(SimulatedPeer reader, string key, int found, bool together)
    {
        int seen = _seen.GetValueOrDefault((reader.Index, reader.Incarnation, key), Nothing);
        Reads += together ? 1 : 0;
        if (found >= seen)
            _seen[(reader.Index, reader.Incarnation, key)] = found;
        else if (together)
            Report($"older {key}", $"{reader.Id} reads {Name(key, found)} under {key}, and had read {Name(key, seen)} before, which is later");
    }

    private string Name(string key, int write) =>
        write == Nothing ? "nothing" : string.Create(
            CultureInfo.InvariantCulture, $"write {write + 1} of {_written[key].Count} ({_written[key][write].Value ?? "a deletion"})");
}
