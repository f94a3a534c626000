using System.Globalization;

namespace PeerPigeon.Simulation;

/// <summary>Checks that reads from any member find the last acknowledged value of a DHT record, and never a forged one.</summary>
/// <param name="findings">Collects the violations.</param>
/// <param name="least">The share of reads that must find what was written.</param>
internal sealed class RecordsSurvive(SimulatedWorld world, Findings findings, double least) : Checker(world, findings)
{
    /// <summary>Prefix of every forged value.</summary>
    public const string Planted = "planted";

    public void Watch(RecordLedger ledger) => ledger.OnRead = (record, reader, value, right) =>
    {
        if (value?.StartsWith(Planted, StringComparison.Ordinal) == true)
            Report($"planted {record.Key}", $"{reader.Id} read the forged value '{value}' for {record.Key}");
        World.Trace.Add(Now, "read", reader.Id.ToString(), ("key", record.Key), ("value", value ?? ""), ("right", right));
    };

    /// <summary>Checks, at the end of the run, that enough reads found the expected value.</summary>
    public void CheckShare(RecordLedger ledger)
    {
        if (ledger.Reads == 0)
            Report("reads", "nothing was read, so the run checked nothing");
        else if (ledger.Found < least * ledger.Reads)
        {
            Report("share", string.Create(
                CultureInfo.InvariantCulture,
                $"{ledger.Reads - ledger.Found} of {ledger.Reads} reads did not find what was written ({ledger.Failed} failed): {100.0 * ledger.Found / ledger.Reads:0.00} % succeeded, but {100 * least:0.0} % are required"));
        }
    }
}
