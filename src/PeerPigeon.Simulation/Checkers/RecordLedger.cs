using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.Simulation;

/// <summary>Tracks one DHT key and its expected value.</summary>
internal sealed class TrackedRecord(string key, SimulatedPeer writer)
{
    public string Key => key;

    public SimulatedPeer Writer => writer;

    /// <summary>The last acknowledged value; null if it was deleted or no write was acknowledged yet.</summary>
    public string? Value { get; set; }

    /// <summary>When that was acknowledged.</summary>
    public DateTimeOffset Since { get; set; } = DateTimeOffset.MaxValue;

    /// <summary>The number of members other than the writer that stored it at that time.</summary>
    public int Owners { get; set; }

    /// <summary>Whether a write is under way, or ended without an answer: then a reader may find either value.</summary>
    public bool IsUnsettled { get; set; }
}

/// <summary>Performs and records the DHT writes and reads of a scenario, and collects statistics about them.</summary>
internal sealed class RecordLedger(SimulatedWorld world)
{
    private readonly List<TrackedRecord> _all = [];
    private readonly List<double> _latencies = [];
    private int _writes;

    public IReadOnlyList<TrackedRecord> All => _all;

    /// <summary>Completed reads that did not overlap a write.</summary>
    public int Reads { get; private set; }

    /// <summary>Reads that found what was written last, or nothing where it was deleted.</summary>
    public int Found { get; private set; }

    /// <summary>Reads that failed with an error; each counts as not found.</summary>
    public int Failed { get; private set; }

    /// <summary>Writes that were acknowledged.</summary>
    public int Written { get; private set; }

    /// <summary>The total number of owners that acknowledged those writes.</summary>
    public long OwnersAcknowledged { get; private set; }

    /// <summary>Called after each read with the record, the reader, the value found, and whether that value was the expected one.</summary>
    public Action<TrackedRecord, SimulatedPeer, string?, bool>? OnRead { get; set; }

    /// <summary>A quantile of the read latency, in seconds.</summary>
    public double Latency(double share)
    {
        _latencies.Sort();
        return _latencies.Count == 0 ? 0 : _latencies[(int)Math.Min(_latencies.Count - 1, share * _latencies.Count)];
    }

    /// <summary>Adds a record with an unused key.</summary>
    public TrackedRecord Add(SimulatedPeer writer)
    {
        var record = new TrackedRecord(string.Create(CultureInfo.InvariantCulture, $"record-{_all.Count}"), writer);
        _all.Add(record);
        return record;
    }

    /// <summary>Writes a new value from the given peer, or by default from the record's first writer.</summary>
    public void Write(TrackedRecord record, SimulatedPeer? by = null)
    {
        string value = string.Create(CultureInfo.InvariantCulture, $"value-{++_writes}");
        record.IsUnsettled = true;
        world.Begin(async () =>
        {
            try
            {
                Settle(record, value, await (by ?? record.Writer).Mesh.Dht.PutAsync(record.Key, new JValue(value)));
            }
            catch (MeshException error) when (error.Code == MeshErrors.Conflict)
            {
                record.IsUnsettled = false;     // a concurrent write won and sets the expected value
            }
        });
    }

    /// <summary>Deletes the value.</summary>
    public void Delete(TrackedRecord record)
    {
        record.IsUnsettled = true;
        world.Begin(async () => Settle(record, null, await record.Writer.Mesh.Dht.DeleteAsync(record.Key)));
    }

    /// <summary>Reads the record from the given peer.</summary>
    public void Read(TrackedRecord record, SimulatedPeer reader)
    {
        DateTimeOffset start = world.Now;
        bool unsettled = record.IsUnsettled;
        string? expected = record.Value;
        DateTimeOffset since = record.Since;
        int incarnation = reader.Incarnation;
        world.Begin(async () =>
        {
            DhtValue? found = null;
            var failed = false;
            try
            {
                found = await reader.Mesh.Dht.GetAsync(record.Key);
            }
            catch (MeshException)
            {
                failed = true;
            }

            // Ignore the read if the record changed meanwhile, because either value is valid, or if the reader left.
            bool hasChanged = unsettled || record.IsUnsettled || since != record.Since;
            bool hasLeft = !reader.IsUp || reader.Incarnation != incarnation;
            if (hasChanged || hasLeft)
                return;
            var value = (string?)found?.Value;
            bool right = !failed && value == expected;
            Reads++;
            Found += right ? 1 : 0;
            Failed += failed ? 1 : 0;
            _latencies.Add((world.Now - start).TotalSeconds);
            OnRead?.Invoke(record, reader, value, right);
        });
    }

    private void Settle(TrackedRecord record, string? value, DhtPutResult done)
    {
        record.Value = value;
        record.Since = world.Now;
        record.Owners = done.Owners;
        record.IsUnsettled = false;
        Written++;
        OwnersAcknowledged += done.Owners;
    }
}
