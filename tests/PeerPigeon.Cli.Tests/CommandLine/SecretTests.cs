using System.Net;
using System.Net.Sockets;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Tests.CommandLine;

/// <summary>Errors never echo a misplaced secret, because they end up in logs and bug reports.</summary>
public sealed class SecretTests : IDisposable
{
    private const string Secret = "hunter2";
    private static readonly TimeSpan HangGuard = TimeSpan.FromSeconds(60);
    private readonly Screen _out = new();
    private readonly Screen _error = new();
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-secrets-").FullName;

    // The HERE placeholder points to this listener, so that an unexpected connection stays inside the test.
    private readonly TcpListener _here = new(IPAddress.Loopback, 0);

    public SecretTests() => _here.Start();

    public void Dispose()
    {
        _here.Dispose();
        Directory.Delete(_directory, recursive: true);
        _out.Dispose();
        _error.Dispose();
    }

    [Theory]
    [InlineData("status --node http://me:hunter2@HERE", "--node: the URL of 127.0.0.1 contains a user name and password, which peers do not accept; omit them, and put the peer's token into PIGEON_TOKEN")]
    [InlineData("status --node http://hunter2@HERE", "contains a user name and password")]
    [InlineData("status --node me:hunter2@HERE", "--node '…@HERE' is not a URL")]
    [InlineData("status --node ftp://me:hunter2@HERE", "--node 'ftp://…@HERE' is not a URL")]
    [InlineData("status --node http://me:hunter2/x@HERE", "--node 'http://…@HERE' is not a URL")]
    [InlineData("join ws://me:hunter2@HERE --network a", "contains a user name and password")]
    [InlineData("join me:hunter2@HERE --network a", "hub URL '…@HERE' must be absolute")]
    [InlineData("join ftp://me:hunter2@HERE --network a", "hub URL 'ftp://…@HERE' must be absolute")]
    [InlineData("networks hunter2@HERE", "hub URL '…@HERE' must be absolute")]
    [InlineData("hub --listen http://me:hunter2@127.0.0.1:0", "--listen 'http://…@127.0.0.1:0' contains a user name and password")]
    [InlineData("join ws://HERE --network a turn:me:hunter2@HERE", "unexpected argument '…@HERE'")]
    [InlineData("join ws://HERE --network a --ice-servr=turn:me:hunter2@HERE", "unknown option '…@HERE'; did you mean --ice-server?")]
    [InlineData("join ws://HERE --network a --ice-server stuns:me:hunter2@HERE", "--ice-server: an ICE server must be")]
    [InlineData("join ws://HERE --network a --http me:hunter2@HERE", "--http '…@HERE'")]
    public async Task An_error_does_not_repeat_a_password(string arguments, string expected)
    {
        Assert.Equal(ExitCodes.UsageError, await RunAsync(Here(arguments).Split(' ')));

        string line = Assert.Single(_error.Lines);
        Assert.DoesNotContain(Secret, line, StringComparison.Ordinal);
        Assert.Contains(Here(expected), line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task TURN_passwords_can_be_read_from_a_file_instead_of_the_command_line()
    {
        string file = Path.Combine(_directory, "ice.txt");
        await File.WriteAllTextAsync(file, $"# ours\r\n\r\nturn:pigeon:{Secret}@127.0.0.1:3478\rstun:127.0.0.1\n");

        JoinArguments given = JoinCommand.Read(
            PigeonProgram.Create(CreateEnv()).Parse(
                ["join", "ws://h:1", "--network", "gaming", "--ice-server", "stun:[::1]", "--ice-server-file", file]));

        Assert.Equal(["stun:[::1]", $"turn:pigeon:{Secret}@127.0.0.1:3478", "stun:127.0.0.1"], given.Link.IceServers.AsEnumerable());
        await RunAsync("join", "--help");
        Assert.Contains(
            "Every user of this machine can read a password here", string.Join(' ', _out.Lines.Select(line => line.Trim())),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "join ws://HERE --network a --ice-server-file FILE",
        "pigeon join: --ice-server-file 'secrets.txt': line 2: a TURN server needs a user and a password")]
    [InlineData("doctor --ice-server-file FILE", "pigeon doctor: --ice-server-file 'secrets.txt': line 2: a TURN server needs a user and a password")]
    public async Task Invalid_ICE_server_line_is_reported_by_its_number(string arguments, string expected)
    {
        await File.WriteAllTextAsync(Path.Combine(_directory, "secrets.txt"), Here($"stun:HERE\nturn:{Secret}@HERE\n"));

        Assert.Equal(
            ExitCodes.UsageError,
            await RunAsync(Here(arguments).Replace("FILE", Path.Combine(_directory, "secrets.txt"), StringComparison.Ordinal).Split(' ')));

        string line = Assert.Single(_error.Lines);
        Assert.StartsWith(expected, line, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret, line, StringComparison.Ordinal);
        Assert.Empty(_out.Lines);
    }

    [Theory]
    [InlineData("--ice-server-file")]
    [InlineData("--network-secret-file")]
    [InlineData("--http-token-file")]
    public async Task Secret_file_that_is_not_valid_UTF8_is_refused(string option)
    {
        string file = Path.Combine(_directory, "ansi.txt");
        await File.WriteAllBytesAsync(file, [(byte)'\n', .. "hunter2"u8, 0xfc]);

        Assert.Equal(ExitCodes.UsageError, await RunAsync("join", Here("ws://HERE"), "--network", "a", option, file));

        Assert.Equal(
            $"pigeon join: {option} 'ansi.txt': line 2, column 8: the file is not UTF-8 text; save it as UTF-8", Assert.Single(_error.Lines));
    }

    [Theory]
    [InlineData("--ice-server-file")]
    [InlineData("--network-secret-file")]
    [InlineData("--http-token-file")]
    public async Task Unreadable_secret_file_is_reported_with_a_remedy(string option)
    {
        string file = Path.Combine(_directory, "locked.txt");
        await using FileStream locked = new(file, FileMode.Create, FileAccess.Write, FileShare.None);

        Assert.Equal(ExitCodes.UsageError, await RunAsync("join", Here("ws://HERE"), "--network", "a", option, file));

        string line = Assert.Single(_error.Lines);
        Assert.StartsWith($"pigeon join: {option} 'locked.txt' cannot be read: ", line, StringComparison.Ordinal);
        Assert.EndsWith("; check its permissions", line, StringComparison.Ordinal);
    }

    private CliEnvironment CreateEnv() => new() { In = Stream.Null, Out = _out, Error = _error };

    private string Here(string text) => text.Replace("HERE", $"{_here.LocalEndpoint}", StringComparison.Ordinal);

    private Task<int> RunAsync(params string[] arguments) => PigeonProgram.RunAsync(arguments, CreateEnv()).WaitAsync(HangGuard);
}
