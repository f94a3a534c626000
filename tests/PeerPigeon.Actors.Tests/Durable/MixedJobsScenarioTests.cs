using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

/// <summary>Good, slow, failing, fatal, scheduled and keyed jobs share two workers, while peers crash and are deployed.</summary>
[Trait("Category", "Long")]
public sealed class MixedJobsScenarioTests
{
    private enum Kind
    {
        Good,
        Slow,
        Failing,
        Fatal,
        Scheduled,
        Keyed,
    }

    [Fact, Trait("Tier", "Commit")]
    public void Bad_jobs_harm_no_other_in_two_seeds() => Run(seeds: 2);

    [Fact]
    public void Bad_jobs_harm_no_other_in_a_hundred_seeds() => Run(seeds: 100);

    private static void Run(int seeds)
    {
        TestScenario scenario = new("mixed-jobs")
        {
            FirstSeed = ScenarioSeeds.First, Seeds = seeds,
            Faults = FaultKinds.Crash | FaultKinds.Deployment, FaultsPerSeed = 4, RecoveryTime = TimeSpan.FromMinutes(15),
            Settings = "peerpigeon.storage.queue-window = 16",
        };
        scenario.Run(run => new Shop(run).Start());
    }

    /// <param name="DueAt">Null unless it is scheduled.</param>
    private sealed record Job(int Number, Kind Kind, string? Key, DateTimeOffset? DueAt);

    private sealed class Shop(ScenarioRun run)
    {
        private const int MaxAttempts = 12;

        // A fault lasts up to 40 s, and a crashed worker is noticed after 30 s. Without isolation, the waits grow for as long as jobs arrive.
        private static readonly TimeSpan LongestWait = TimeSpan.FromMinutes(3);

        private readonly Dictionary<Job, DateTimeOffset> _waitingSince = [];
        private readonly HashSet<Job> _done = [];
        private readonly Dictionary<string, int> _latestOfKey = [];
        private readonly List<string> _violations = [];
        private int _lastNumber, _fatalRuns;
        private bool _hasFatalJob;

        private DateTimeOffset Now => run.World.Time.GetUtcNow();

        public void Start()
        {
            TestPeer api = AddPeer("api", statePath: "api").OnStart(_ => { });
            AddPeer("worker-1", statePath: null).OnStart(Serve);
            AddPeer("worker-2", statePath: null).OnStart(Serve);
            run.AllowException<TimeoutException>();
            run.Every(TimeSpan.FromSeconds(1), () => SendAsync(api));

            run.Always("keys keep their order, and no job runs early", () => _violations.Count == 0, () => _violations[0]);
            run.Always("no good job waits for long", () => !FindLate().Any(), () => $"{FindLate().First()}");
            run.Eventually("every good job is done", () => _waitingSince.Count == 0, () => string.Join(", ", _waitingSince.Keys));
            run.Sometimes("the fatal job ends three workers", () => _fatalRuns >= 3);
            run.Sometimes("a scheduled job runs", () => _done.Any(job => job.Kind == Kind.Scheduled));
        }

        private IEnumerable<Job> FindLate() => _waitingSince.Where(job => Now - job.Value > LongestWait).Select(job => job.Key);

        private TestPeer AddPeer(string name, string? statePath) => run.World.AddPeer(options =>
        {
            options.NetworkName = "shop";
            options.AllowGlobalFallback = false;
            options.Name = name;
            options.StatePath = statePath;
        });

        private Job NextJob()
        {
            Kind kind = run.Random.Next(20) switch
            {
                0 when !_hasFatalJob => Kind.Fatal,
                < 3 => Kind.Slow,
                < 5 => Kind.Failing,
                < 8 => Kind.Scheduled,
                < 14 => Kind.Keyed,
                _ => Kind.Good,
            };
            _hasFatalJob |= kind == Kind.Fatal;
            _lastNumber++;
            return new Job(
                _lastNumber, kind, kind == Kind.Keyed ? $"order-{run.Random.Next(4)}" : null,
                kind == Kind.Scheduled ? Now.AddSeconds(run.Random.Next(120)) : null);
        }

        private async Task SendAsync(TestPeer api)
        {
            if (!api.IsRunning)
                return;
            Job job = NextJob();
            CallOptions options = new() { OrderingKey = job.Key, NotBefore = job.DueAt, MaxAttempts = MaxAttempts };
            try
            {
                await api.Mesh.EnqueueAsync(To.Any, $"jobs.{job.Number % 2}", job, TimeSpan.FromDays(1), options);
            }
            catch (MeshException)
            {
                return;      // The sender is stopping, so the job may or may not have been stored.
            }

            bool isGood = job.Kind is Kind.Good or Kind.Scheduled or Kind.Keyed;
            if (isGood && !_done.Contains(job))
                _waitingSince[job] = job.DueAt ?? Now;
        }

        private void Serve(TestPeer worker) =>
            worker.Mesh.Handle<Job, bool>("jobs.*", (job, cancel) => RunAsync(worker, job, cancel), new ReceiveOptions { MaxConcurrency = 4 });

        private async Task<bool> RunAsync(TestPeer worker, Job job, CancellationToken cancel)
        {
            if (Now < job.DueAt)
                _violations.Add($"{job} has run at {Now:T}");
            if (job.Key is { } key)
                CheckOrder(job, key);
            if (job.Kind == Kind.Fatal)
                EndProcess(worker);

            await Task.Delay(TimeSpan.FromSeconds(job.Kind is Kind.Slow or Kind.Fatal ? 30 : 0.2), worker.Time, cancel);
            if (job.Kind is Kind.Slow or Kind.Failing or Kind.Fatal)
                throw new TimeoutException("the customer's server does not answer");
            _done.Add(job);
            _waitingSince.Remove(job);
            return true;
        }

        private void CheckOrder(Job job, string key)
        {
            if (_latestOfKey.GetValueOrDefault(key) > job.Number)
                _violations.Add($"{job} has started after number {_latestOfKey[key]}");
            if (_waitingSince.Keys.FirstOrDefault(other => other.Key == key && other.Number < job.Number) is { } unfinished)
                _violations.Add($"{job} has started before the end of {unfinished}");
            _latestOfKey[key] = job.Number;
        }

        private void EndProcess(TestPeer worker)
        {
            _fatalRuns++;
            worker.Crash();
            run.World.Time.CreateTimer(_ => Restart(worker), state: null, TimeSpan.FromSeconds(5), Timeout.InfiniteTimeSpan);
        }

        private static void Restart(TestPeer worker)
        {
            if (!worker.IsRunning)
                worker.Start();
        }
    }
}
