using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A MariaDB server in a temporary directory, on a free port of the loopback interface. It starts when a test first needs it.</summary>
public sealed class MariaDb : IAsyncLifetime
{
    private const string Server = "/usr/sbin/mariadbd";
    private const string Missing = $"{Server} is missing; on Debian: apt-get install mariadb-server-core";

    private readonly Lazy<Task> _start;
    private string _directory = "";
    private int _port;
    private Process? _server;

    public MariaDb() => _start = new(StartAsync);

    /// <summary>Why its tests are skipped; null if they run.</summary>
    public static string? SkipReason => !File.Exists(Server) && Environment.GetEnvironmentVariable("PIGEON_REQUIRE_INTEROP") != "1" ? Missing : null;

    private string Socket => Path.Combine(_directory, "socket");

    /// <summary>The connection string of a database that does not exist yet.</summary>
    public async Task<string> NewDatabaseAsync()
    {
        await _start.Value;
        return $"Server=127.0.0.1;Port={_port};User=root;Database=test_{Guid.NewGuid():N};SslMode=Disabled";
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_server is not null)
        {
            _server.Kill();
            await _server.WaitForExitAsync();
            _server.Dispose();
        }

        if (_directory.Length > 0)
            Directory.Delete(_directory, recursive: true);
    }

    // Oracle's driver fails on a Unix socket.
    private static int FindFreePort()
    {
        using TcpListener probe = new(IPAddress.Loopback, port: 0);
        probe.Start();
        return ((IPEndPoint)probe.LocalEndpoint).Port;
    }

    // The server creates its own files. Without accounts, it needs neither its installation script nor a client.
    private async Task StartAsync()
    {
        Assert.True(File.Exists(Server), Missing);
        _directory = Directory.CreateTempSubdirectory("pigeon-maria-").FullName;
        string data = Directory.CreateDirectory(Path.Combine(_directory, "data")).FullName;
        Directory.CreateDirectory(Path.Combine(data, "mysql"));      // The provider connects to it while it creates a database.
        string log = Path.Combine(_directory, "log.txt");
        _port = FindFreePort();
        string[] options =
        [
            "--no-defaults", $"--datadir={data}", $"--socket={Socket}", $"--log-error={log}", $"--user={Environment.UserName}",
            "--bind-address=127.0.0.1", $"--port={_port}", "--skip-grant-tables", "--character-set-server=utf8mb4", "--max-connections=1000",
            "--innodb-log-file-size=8M", "--innodb-flush-log-at-trx-commit=0", "--innodb-use-native-aio=0",
            "--old-mode=NO_NULL_COLLATION_IDS",      // Oracle's driver cannot read a collation without an id.
        ];
        _server = Process.Start(new ProcessStartInfo(Server, options) { UseShellExecute = false, RedirectStandardError = true })!;
        while (!File.Exists(Socket))
        {
            if (_server.HasExited)
                Assert.Fail($"MariaDB has not started: {await _server.StandardError.ReadToEndAsync()} {await File.ReadAllTextAsync(log)}");
            await Task.Delay(50);
        }
    }
}

/// <summary>A theory that is skipped where there is no MariaDB, unless <c>PIGEON_REQUIRE_INTEROP=1</c>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class MariaDbTheoryAttribute : TheoryAttribute
{
    public MariaDbTheoryAttribute() => Skip = MariaDb.SkipReason;
}

/// <summary>Keeps a theory that runs on both other databases out of the <see cref="MariaDbTests"/>.</summary>
[AttributeUsage(AttributeTargets.Method)]
internal sealed class NotOnMariaDbAttribute(string reason) : Attribute
{
    public string Reason => reason;
}
