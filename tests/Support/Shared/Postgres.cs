using System.Diagnostics;

namespace PeerPigeon.Tests;

/// <summary>A PostgreSQL server on a Unix socket in a temporary directory. It starts when a test first needs it.</summary>
public sealed class Postgres : IAsyncLifetime
{
    private const string Installed = "/usr/lib/postgresql";

    private readonly Lazy<Task> _start;
    private string _directory = "";

    public Postgres() => _start = new(StartAsync);

    /// <summary>Why its tests are skipped; null if they run.</summary>
    public static string? SkipReason => Programs is null && Environment.GetEnvironmentVariable("PIGEON_REQUIRE_INTEROP") != "1"
        ? $"{Installed} has no server; on Debian: apt-get install postgresql"
        : null;

    private static string? Programs => !Directory.Exists(Installed) ? null : Directory.GetDirectories(Installed).Order(StringComparer.Ordinal)
        .Select(version => Path.Combine(version, "bin")).LastOrDefault(bin => File.Exists(Path.Combine(bin, "initdb")));

    // PostgreSQL refuses to run as root, and the root of a user namespace has no other user to change to.
    private static string AsUser => !Environment.IsPrivilegedProcess ? ""
        : File.ReadAllText("/proc/self/uid_map").Contains("4294967295", StringComparison.Ordinal) ? "setpriv --reuid nobody --clear-groups"
        : "unshare --map-user=65534";

    /// <summary>The connection string of a database that does not exist yet.</summary>
    public async Task<string> NewDatabaseAsync()
    {
        await _start.Value;
        return $"Host={_directory};Username=test;Database=test_{Guid.NewGuid():N};Maximum Pool Size=20";
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_start is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
            await RunAsync("pg_ctl stop -D data -m immediate");
        if (_directory.Length > 0)
            Directory.Delete(_directory, recursive: true);
    }

    private async Task StartAsync()
    {
        Assert.True(Programs is not null, $"{Installed} has no server; install postgresql");
        _directory = Directory.CreateTempSubdirectory("pigeon-pg-").FullName;
        if (AsUser.StartsWith("setpriv", StringComparison.Ordinal))
            await ShellAsync("chown nobody .");
        await RunAsync("initdb -D data -U test -A trust -E UTF8 --locale=C --no-sync");
        await RunAsync($"pg_ctl start -D data -l log -t 240 -o \"-h '' -k '{_directory}' -F -N 300\"");
    }

    private Task RunAsync(string command) => ShellAsync($"{AsUser} {Programs}/{command}");

    private async Task ShellAsync(string command)
    {
        using Process shell = Process.Start(new ProcessStartInfo("/bin/sh", ["-c", $"{command} </dev/null 2>&1"])
        {
            WorkingDirectory = _directory, UseShellExecute = false, RedirectStandardOutput = true,
        })!;
        string output = await shell.StandardOutput.ReadToEndAsync();
        await shell.WaitForExitAsync();
        Assert.True(shell.ExitCode == 0, $"{command} has failed: {output}");
    }
}
