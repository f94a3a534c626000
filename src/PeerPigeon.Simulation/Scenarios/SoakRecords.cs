using System.Globalization;
using Akka.Configuration;
using PeerPigeon.Hocon;

namespace PeerPigeon.Simulation;

/// <summary>
/// The DHT workload of a soak run: the "team" network writes, deletes and reads the same keys, and occasionally a writer is partitioned while its
/// record is republished.
/// </summary>
internal sealed class SoakRecords
{
    private const int Keys = 6;

    // Changes of one key are far enough apart for all peers to agree on their order.
    private static readonly TimeSpan ChangeInterval = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan ConvergenceTimeout = TimeSpan.FromMinutes(5);

    private readonly ScenarioContext _scenario;
    private readonly SoakParticipants _participants;
    private readonly NothingComesBack _records;
    private DateTimeOffset _end;

    public SoakRecords(ScenarioContext scenario, SoakParticipants participants)
    {
        _scenario = scenario;
        _participants = participants;
        _records = new(scenario.World, scenario.Findings);
    }

    /// <summary>Shortens the republish interval, so that republishing happens during a soak run.</summary>
    public static Config Settings { get; } = HoconConfig.Parse("peerpigeon.dht.replication { republish = 40 s, check-interval = 10 s }");

    /// <summary>How often a single writer was partitioned.</summary>
    public int CutOff { get; private set; }

    public void Schedule(DateTimeOffset end)
    {
        _end = end;
        for (var number = 0; number < Keys; number++)
        {
            string key = string.Create(CultureInfo.InvariantCulture, $"key-{number}");
            _scenario.World.Later(_scenario.RandomSeconds(15, 30), () => Change(key));
        }

        for (double at = 60; at < (end - _scenario.World.Now).TotalSeconds - 90; at += 100)
            _scenario.World.Later(TimeSpan.FromSeconds(at + (_scenario.Random.NextDouble() * 20)), CutOffWriter);
    }

    /// <summary>Checks, after all faults have healed, that no read is stale and that all peers read the same.</summary>
    public void End()
    {
        _records.IsHealed = true;
        _records.ExpectAgreement(_scenario, _participants.Team, ConvergenceTimeout);
        _scenario.Expect("Totals", CutOff > 0, "no writer was cut off in the whole run");
    }

    private void Change(string key)
    {
        if (_scenario.World.Now >= _end)
            return;
        // With a skewed clock, a write could get an older timestamp than the previous one.
        SimulatedPeer[] writers = [.. _participants.Team.Where(peer => RecordScenario.IsSettled(_scenario, peer) && peer.ClockSkew == TimeSpan.Zero)];
        if (writers.Length > 0)
        {
            SimulatedPeer writer = _scenario.Pick(writers);
            if (_scenario.Random.Next(3) == 0)
                _records.Delete(writer, key);
            else
                _records.Write(writer, key);
        }

        foreach (SimulatedPeer reader in _participants.Team.Where(peer => peer.IsUp))
            _scenario.World.Later(ChangeInterval / 2, () => _records.Read(reader, key));
        _scenario.World.Later(ChangeInterval * (1 + (3 * _scenario.Random.NextDouble())), () => Change(key));
    }

    private void CutOffWriter()
    {
        IDisposable cut = _scenario.World.Partition([_scenario.Pick(_participants.Team)]);
        CutOff++;
        _scenario.World.Later(_scenario.RandomSeconds(45, 80), cut.Dispose);
    }
}
