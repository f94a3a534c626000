using System.Diagnostics;
using System.Globalization;
using PeerPigeon.Bench.Processes;

namespace PeerPigeon.Benchmarks.Ledgers;

/// <summary>A PostgreSQL server on a Unix socket, with flushed commits. Each product has its own, so that all of its CPU time counts.</summary>
internal sealed class PostgresServer : IAsyncDisposable
{
    private const string Installed = "/usr/lib/postgresql", User = "bench";

    // USER_HZ is the same on every Linux that .NET supports.
    private static readonly TimeSpan ClockTick = TimeSpan.FromMilliseconds(10);

    private readonly TemporaryDirectory _directory = new();
    private readonly string _programs;
    private string _id = "";

    private PostgresServer(string programs) => _programs = programs;

    /// <summary>The CPU time of the server and of all its child processes, including those that have ended.</summary>
    public TimeSpan CpuTime
    {
        get
        {
            // A child that ends during the reading would be counted twice, or not at all.
            while (true)
            {
                string children = ReadChildren();
                TimeSpan? total = TryReadCpuTime(children);
                if (total is not null && ReadChildren() == children)
                    return total.Value;
            }
        }
    }

    /// <summary>Starts the newest installed version, and adds it to the notes of the run.</summary>
    public static async Task<PostgresServer> StartAsync(SectionRun run)
    {
        string[] versions = Directory.Exists(Installed) ? Directory.GetDirectories(Installed) : [];
        string programs = versions.Order(StringComparer.Ordinal).Select(version => Path.Combine(version, "bin"))
            .LastOrDefault(bin => File.Exists(Path.Combine(bin, "initdb"))) ?? throw new MissingToolException($"`{Installed}` has no server");
        string note = $"The server is PostgreSQL {(await Tool.VersionAsync(Path.Combine(programs, "postgres"), run.Stop)).Split(' ')[2]}.";
        if (!run.Notes.Contains(note))
            run.Notes.Add(note);

        PostgresServer server = new(programs);
        try
        {
            await server.LaunchAsync(run.Stop);
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <returns>Its connection string.</returns>
    public async Task<string> CreateDatabaseAsync(string name, CancellationToken stop)
    {
        await RunAsync("createdb", ["-h", _directory.Path, "-U", User, name], stop);
        return $"Host={_directory.Path};Username={User};Database={name}";
    }

    /// <summary>Vacuums and analyzes all tables, so that no round depends on the timing of autovacuum.</summary>
    public Task TidyAsync(CancellationToken stop) =>
        RunAsync("vacuumdb", ["-h", _directory.Path, "-U", User, "--all", "--analyze", "--no-truncate"], stop);

    public async ValueTask DisposeAsync()
    {
        if (File.Exists(Path.Combine(_directory.Path, "data", "postmaster.pid")))
            await RunAsync("pg_ctl", ["stop", "-D", "data", "-m", "immediate"], CancellationToken.None);
        _directory.Dispose();
    }

    private static long Parse(string number) => long.Parse(number, CultureInfo.InvariantCulture);

    private async Task LaunchAsync(CancellationToken stop)
    {
        if (Environment.IsPrivilegedProcess)
            await Tool.RunAsync(new("chown", ["nobody", _directory.Path]), stop);
        await RunAsync("initdb", ["-D", "data", "-U", User, "-A", "trust", "-E", "UTF8", "--locale=C", "--no-sync"], stop);
        await RunAsync("pg_ctl", ["start", "-D", "data", "-l", "log", "-o", $"-h '' -k '{_directory.Path}' -N 300"], stop);
        string[] lines = await File.ReadAllLinesAsync(Path.Combine(_directory.Path, "data", "postmaster.pid"), stop);
        _id = lines[0];
    }

    // PostgreSQL refuses to run as root.
    private Task<string> RunAsync(string program, string[] arguments, CancellationToken stop)
    {
        string[] asUser = Environment.IsPrivilegedProcess ? ["setpriv", "--reuid", "nobody", "--clear-groups"] : [];
        string[] words = [.. asUser, Path.Combine(_programs, program), .. arguments];
        return Tool.RunAsync(new ProcessStartInfo(words[0], words[1..]) { WorkingDirectory = _directory.Path }, stop);
    }

    private string ReadChildren() => File.ReadAllText($"/proc/{_id}/task/{_id}/children");

    private TimeSpan? TryReadCpuTime(string children)
    {
        try
        {
            string[] living = [_id, .. children.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
            long nanoseconds = living.Sum(id => Parse(File.ReadAllText($"/proc/{id}/schedstat").Split(' ')[0]));

            // These are cutime and cstime. The fields after the program's name begin with the third.
            string[] fields = File.ReadAllText($"/proc/{_id}/stat").Split(") ")[^1].Split(' ');
            long endedTicks = Parse(fields[13]) + Parse(fields[14]);
            return TimeSpan.FromTicks(nanoseconds / TimeSpan.NanosecondsPerTick) + (endedTicks * ClockTick);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
