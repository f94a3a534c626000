using System.Globalization;
using System.Runtime.CompilerServices;
using PeerPigeon.Actors;
using PeerPigeon.Hocon;

namespace PeerPigeon.TestKit;

/// <summary>
/// Runs your own system in virtual time for many seeds, each with its own random faults, and explains the first failure. It works with any test
/// framework: <see cref="Run"/> returns if all seeds pass, and otherwise throws.
/// </summary>
/// <remarks>
/// The environment variable <c>PIGEON_SEED</c> runs only that seed, and <c>PIGEON_FAULTS</c> only the listed faults of its schedule. A failure
/// prints the command that sets both. A replay skips the check of <c>Sometimes</c>. Faults begin five seconds after the set-up, and the recovery
/// lasts at least 30 seconds.
/// </remarks>
/// <example>
/// <code>
/// new TestScenario("fallback") { Seeds = 50 }.Run(run =>
/// {
///     int starts = 0;
///     TestPeer shop = run.World.AddPeer("chain").OnStart(peer => starts++);
///     run.World.AddPeer("chain");
///     run.Always("the shop keeps its home", () => shop.Mesh.GetStatus().OriginalNetworkName.Value == "chain");
///     run.Eventually("it is back home", () => !shop.Mesh.IsUsingGlobalFallback);
///     run.Sometimes("it restarts", () => starts > 1);
/// });
/// </code>
/// </example>
public sealed class TestScenario
{
    private const int MaxFaults = 1000;

    /// <summary>Creates a scenario with the default settings.</summary>
    /// <param name="name">Names it in failures, and in the file name of the timeline.</param>
    public TestScenario(string name)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        Name = name;
    }

    /// <summary>The name in failures.</summary>
    public string Name { get; }

    /// <summary>How many consecutive seeds to run; at least 1. Default 20.</summary>
    public int Seeds { get; init; } = 20;

    /// <summary>The first seed. Default 1.</summary>
    public ulong FirstSeed { get; init; } = 1;

    /// <summary>The virtual time in which the workload runs and faults occur; at least ten seconds. Default 3 minutes.</summary>
    public TimeSpan Duration { get; init; } = TimeSpan.FromMinutes(3);

    /// <summary>The virtual time after the last fault within which the final conditions must hold. Default 5 minutes.</summary>
    public TimeSpan RecoveryTime { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>The kinds of faults to choose from. Default: all.</summary>
    public FaultKinds Faults { get; init; } = FaultKinds.All;

    /// <summary>The number of faults in each seed's schedule, from 0 to 1,000. They may overlap. Default 8.</summary>
    public int FaultsPerSeed { get; init; } = 8;

    /// <summary>HOCON for every peer and hub, as for a <see cref="TestWorld"/>.</summary>
    public string Settings { get; init; } = "";

    /// <summary>Whether each seed runs twice, and fails at the first difference between the two runs. Default false.</summary>
    public bool CheckDeterminism { get; init; }

    /// <summary>How many seeds run at once. Default: one for each processor. Set 1 if your code has static state.</summary>
    public int Parallelism { get; init; } = Environment.ProcessorCount;

    /// <summary>Where the timeline of a failure is written. Default: <c>TestResults</c> in the current directory.</summary>
    public string ReportDirectory { get; init; } = "TestResults";

    /// <summary>Reads an environment variable.</summary>
    internal Func<string, string?> ReadVariable { get; init; } = Environment.GetEnvironmentVariable;

    /// <summary>Runs the seeds, and stops at the lowest one that fails.</summary>
    /// <param name="setUp">
    /// Adds the peers, the workload and the conditions. It is called for every run, also on several threads at once, so it must create all state of
    /// the run itself.
    /// </param>
    /// <exception cref="ScenarioFailedException">A seed has failed, or a condition of <see cref="ScenarioRun.Sometimes"/> never held.</exception>
    /// <exception cref="InvalidOperationException">A setting or an environment variable is invalid, or the scenario checks nothing.</exception>
    public void Run(Action<ScenarioRun> setUp)
    {
        ArgumentNullException.ThrowIfNull(setUp);
        Validate();
        if (setUp.Method.IsDefined(typeof(AsyncStateMachineAttribute), inherit: false))
            throw new ArgumentException("the set-up must not be async; wait for a call with run.World.Run, or begin it in OnStart", nameof(setUp));
        ScenarioRunner runner = new(this, setUp, Replay.CommandOfCaller());
        if (Replay.Read(ReadVariable) is { } replay)
            runner.RunOne(replay);
        else
            runner.RunAll();
    }

    private void Validate()
    {
        Require(Seeds >= 1, nameof(Seeds), Seeds, "at least 1");
        Require(FirstSeed <= ulong.MaxValue - (ulong)(Seeds - 1), nameof(FirstSeed), FirstSeed, "low enough for all seeds to follow it");
        Require(Duration >= TimeSpan.FromSeconds(10), nameof(Duration), Duration, "at least ten seconds, so that peers can link before a fault");
        Require(RecoveryTime > TimeSpan.Zero, nameof(RecoveryTime), RecoveryTime, "positive");
        Require((Faults & ~FaultKinds.All) == FaultKinds.None, nameof(Faults), Faults, "a combination of FaultKinds");
        Require(FaultsPerSeed is >= 0 and <= MaxFaults, nameof(FaultsPerSeed), FaultsPerSeed, "from 0 to 1,000");
        Require(Parallelism >= 1, nameof(Parallelism), Parallelism, "at least 1");
        Require(Settings is not null, nameof(Settings), "null", "HOCON, or empty");
        Require(!string.IsNullOrWhiteSpace(ReportDirectory), nameof(ReportDirectory), "empty", "a path");

        // A scenario prints no log, so a misspelt key would let it pass without having tested that setting.
        string[] unknown = UnknownSettings.Describe(HoconConfig.Parse(Settings!));
        if (unknown.Length > 0)
            throw new InvalidOperationException($"Settings of the scenario '{Name}': {string.Join("; ", unknown)}");
    }

    private void Require(bool isValid, string setting, object value, string rule)
    {
        if (!isValid)
        {
            throw new InvalidOperationException(
                string.Create(CultureInfo.InvariantCulture, $"{setting} of the scenario '{Name}' is {value}; it must be {rule}"));
        }
    }
}
