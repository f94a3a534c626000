using System.Collections.Immutable;
using PeerPigeon.Actors;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation;

/// <summary>
/// A model-based test of the document store over the life of a fleet. Devices work offline and in changing groups, and are compared with
/// <see cref="DocumentModel"/> after every step.
/// </summary>
/// <remarks>
/// It uses swarm testing: each seed enables a few features and a few types of data, so that it can push those past every limit in about a second.
/// </remarks>
internal sealed class LifetimeScenario
{
    private const int Rounds = 3, StepsPerRound = 14;

    private readonly DeviceFleet _fleet;
    private readonly ImmutableArray<string> _features;
    private readonly DocumentModel _model = new();
    private readonly Workload _workload;
    private readonly ModelChecks _checks;
    private readonly QuietChecks _quiet;
    private readonly WriterEpisodes _writers;
    private readonly FaultEpisodes _faults;
    private readonly BulkEpisodes _bulk;
    private readonly PrivateEpisode _private;
    private readonly KeyRotation _rotation;
    private readonly SortedDictionary<string, int> _totals = new(StringComparer.Ordinal);

    private LifetimeScenario(DeviceFleet fleet, ImmutableArray<string> features)
    {
        _fleet = fleet;
        _features = features;
        _workload = new(fleet, _model, ChooseItems()) { Expiring = Has("expiry") ? 0.4 : 0 };
        _checks = new(fleet, _model, _workload);
        _quiet = new(fleet, _model, _workload);
        _writers = new(fleet, _workload, _checks);
        _faults = new(fleet, _model, _workload, _checks);
        _bulk = new(fleet, _workload, _quiet);
        _private = new(fleet);
        _rotation = new(fleet, _model, _workload);
    }

    /// <summary>The features. A plan enables one of them for every seed.</summary>
    public static ImmutableArray<string> Plans { get; } =
        ["crowds", "restarts", "restores", "clocks", "expiry", "rotation", "full", "absence", "private", "buckets"];

    public static ScenarioResult Run(ScenarioArguments arguments, SimulationTrace trace)
    {
        using DeviceFleet fleet = new(arguments.Seed, trace, "peerpigeon.storage.bytes = 1 MiB");
        string first = arguments.Plan ?? fleet.Pick(Plans);
        string[] others = [.. Plans.Where(plan => plan != first && fleet.Random.Next(8) == 0)];
        fleet.Random.Shuffle(others);
        ImmutableArray<string> features = [first, .. others];
        LifetimeScenario scenario = new(fleet, features);
        Findings findings = new(fleet.World);
        try
        {
            scenario.Play(Math.Clamp(arguments.Nodes, 3, 16));
        }
        catch (ViolationException found)
        {
            findings.Add(found.Violation.Checker, "", $"{found.Violation.Detail} (features: {string.Join(", ", scenario._features)})");
        }
        catch (MeshException refused)
        {
            findings.Add(ModelChecks.MatchesModel, "", $"a valid call failed with {refused.Code}: {refused.Message}");
        }
        catch (TimeoutException)
        {
            findings.Add(nameof(CallsAnswered), "", "a call did not complete within three minutes");
        }

        return fleet.Result(
            findings, [("operations", scenario._workload.Count), .. scenario._totals.Select(total => (total.Key, (double)total.Value))]);
    }

    private bool Has(string feature) => _features.Contains(feature, StringComparer.Ordinal);

    // All types of data, or only one, so that the calls collide often.
    private ImmutableArray<Item> ChooseItems()
    {
        ItemType? only = Has("expiry") ? ItemType.Document : _fleet.Pick<ItemType?>([null, null, ItemType.Document, .. Enum.GetValues<ItemType>()]);
        return
        [
            .. from type in Enum.GetValues<ItemType>()
               where type == (only ?? type)
               from name in (string[])["a", "b"]
               select new Item(type, name, name == "b" && Has("buckets") ? Item.NamedBucket : Item.DefaultBucket),
        ];
    }

    // The episodes with bulk data and private documents use the default bucket of every device.
    private ImmutableArray<string> ChooseBuckets(bool isServer) => !Has("buckets") ? [Item.DefaultBucket]
        : isServer || _fleet.Random.Next(2) == 0 ? [Item.DefaultBucket, Item.NamedBucket]
        : Has("full") || Has("absence") || Has("private") ? [Item.DefaultBucket]
        : [_fleet.Pick([Item.DefaultBucket, Item.NamedBucket])];

    private void Play(int regulars)
    {
        _fleet.Key = Has("rotation") ? NetworkKey.Create(_fleet.Random) : null;
        _model.ClockTolerance += Has("clocks") ? 2 * FaultEpisodes.MaxSkew : TimeSpan.Zero;
        for (var i = 0; i < regulars; i++)
            _fleet.Regulars.Add(_fleet.Add(buckets: ChooseBuckets(isServer: i == 0)));
        for (var round = 0; round < Rounds; round++)
        {
            for (var i = 0; i < StepsPerRound; i++)
                Step();
            if (EpisodeOf(_features[round % _features.Length]) is { } episode)
                Run(episode);
            for (var i = 0; i < StepsPerRound / 3; i++)
                Step();
            Rest(isLast: round == Rounds - 1);
        }
    }

    private (string Name, Action Play)? EpisodeOf(string feature) => feature switch
    {
        "crowds" => ("crowds", _writers.Crowd),
        "restarts" when !_totals.ContainsKey("restartSeries") => ("restartSeries", _writers.RestartSeries),
        "restores" => ("reverts", _fleet.Random.Next(2) == 0 ? _faults.RevertWithMemory : () => _faults.Fork(mayChangeClock: Has("clocks"))),
        "clocks" => ("wrongClocks", Has("restores") ? () => _faults.Fork(mayChangeClock: true) : () => _faults.SetClock(_fleet.Server)),
        "expiry" => ("days", _writers.WriteAndWaitDays),
        "rotation" => ("rotations", _rotation.Rotate),
        "full" when !_totals.ContainsKey("fullStores") => ("fullStores", _bulk.FillStores),
        "absence" when !_totals.ContainsKey("absences") => ("absences", _bulk.OutlastDeletions),
        "private" when !_totals.ContainsKey("privateDocuments") => ("privateDocuments", _private.Play),
        _ => null,
    };

    private void Step()
    {
        Device device = _fleet.Pick(_fleet.Regulars), other = _fleet.Pick([.. _fleet.Regulars.Where(one => one != device)]);
        bool mayLoseDisk = Has("restores") && device != _fleet.Server;
        Run(_fleet.Random.Next(40) switch
        {
            < 4 => ("meetings", () => _fleet.Meet([.. _fleet.Regulars.Where(_ => _fleet.Random.Next(2) == 0)])),
            < 7 => ("offline", () => _fleet.Meet()),
            < 9 => ("restarts", () => _fleet.Restart(device)),
            < 13 => ("races", () => _writers.Race(device, other)),
            < 15 => ("jobs", () => _writers.Job(device)),
            < 17 => ("waitsForCopies", () => _checks.CheckCopies(device, _fleet.Random.Next(1, 3))),
            17 when _fleet.Absent.Count > 0 => ("returns", () => _writers.Return(_fleet.Pick(_fleet.Absent), device)),
            >= 18 and < 22 when Has("clocks") => ("wrongClocks", () => _faults.SetClock(device)),
            >= 22 and < 25 when mayLoseDisk => ("backups", () => device.Backup = (device.Peer.Disk.BackUp(), device.Known)),
            >= 25 and < 29 when mayLoseDisk => ("restores", () => _faults.Restore(device)),
            29 when mayLoseDisk => ("lostDisks", () => _faults.WriteAndLoseDisk(device, other)),
            32 when mayLoseDisk => ("lostDisks", () => _faults.LoseConfirmedCopies(device, other)),
            30 or 31 when Has("expiry") => ("hours", () => _fleet.Wait(TimeSpan.FromHours(_fleet.Random.Next(1, 6)))),
            _ => ("calls", () => _workload.Act(device)),
        });
    }

    private void Run((string Name, Action Play) step)
    {
        _totals[step.Name] = _totals.GetValueOrDefault(step.Name) + 1;
        step.Play();
        _fleet.Synchronize();
        _fleet.Regulars.ForEach(_checks.Check);
    }

    // A quiet period, in which all regular devices are connected.
    private void Rest(bool isLast)
    {
        _fleet.Meet([.. _fleet.Regulars]);
        _fleet.Regulars.ForEach(_checks.Check);
        foreach (Device device in isLast ? _fleet.Absent.ToArray() : [])
            _writers.Return(device, _fleet.Server);
        if (isLast)
            _fleet.Meet([.. _fleet.Regulars]);
        _quiet.CheckTraffic();
        _fleet.Regulars.ForEach(_checks.Check);
        _fleet.Regulars.ForEach(_quiet.CheckStore);
    }
}
