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
    private static readonly TimeSpan Turn = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Agree = TimeSpan.FromMinutes(5);

    private readonly Story _story;
    private readonly SoakCast _cast;
    private readonly NothingComesBack _records;
    private DateTimeOffset _end;

    public SoakRecords(Story story, SoakCast cast)
    {
        _story = story;
        _cast = cast;
        _records = new(story.World, story.Findings);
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
            _story.World.Later(_story.Between(15, 30), () => Change(key));
        }

        for (double at = 60; at < (end - _story.World.Now).TotalSeconds - 90; at += 100)
            _story.World.Later(TimeSpan.FromSeconds(at + (_story.Chance.NextDouble() * 20)), CutOffWriter);
    }

    /// <summary>Checks, after all faults have healed, that no read is stale and that all peers read the same.</summary>
    public void End()
    {
        _records.IsTogether = true;
        _records.ExpectAgreement(_story, _cast.Team, Agree);
        _story.Expect("Totals", CutOff > 0, "no writer was cut off in the whole run");
    }

    private void Change(string key)
    {
        if (_story.World.Now >= _end)
            return;
        // With a skewed clock, a write could get an older timestamp than the previous one.
        SimulatedPeer[] writers = [.. _cast.Team.Where(peer => RecordScenario.IsSettled(_story, peer) && peer.ClockSkew == TimeSpan.Zero)];
        if (writers.Length > 0)
        {
            SimulatedPeer writer = _story.Pick(writers);
            if (_story.Chance.Next(3) == 0)
                _records.Delete(writer, key);
            else
                _records.Write(writer, key);
        }

        foreach (SimulatedPeer reader in _cast.Team.Where(peer => peer.IsUp))
            _story.World.Later(Turn / 2, () => _records.Read(reader, key));
        _story.World.Later(Turn * (1 + (3 * _story.Chance.NextDouble())), () => Change(key));
    }

    private void CutOffWriter()
    {
        IDisposable cut = _story.World.Partition([_story.Pick(_cast.Team)]);
        CutOff++;
        _story.World.Later(_story.Between(45, 80), cut.Dispose);
    }
}
