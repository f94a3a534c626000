using System.Net;
using System.Net.Sockets;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.ShellCompletion;

namespace PeerPigeon.Cli.Tests.CommandLine;

[Trait("Tier", "Commit")]
public sealed class InvalidArgumentsTests : IDisposable
{
    private readonly Screen _out = new();
    private readonly Screen _error = new();

    // The HERE placeholder points to this listener, so that an unexpected connection stays inside the test.
    private readonly TcpListener _here = new(IPAddress.Loopback, 0);

    public InvalidArgumentsTests() => _here.Start();

    public void Dispose()
    {
        _here.Dispose();
        _out.Dispose();
        _error.Dispose();
    }

    [Theory]
    [InlineData(
        "", "no verb given; use one of demo, hub, join, networks, status, peers, send, dm, members, pub, sub, ask, "
            + "queue, ping, forget, dht, store, bridge, grant, connect, backup, restore, "
            + "init, invite, roles, policy, remove, roster, recover, "
            + "repair, hubs, servers, key, sim, lab, bench, doctor, completion")]
    [InlineData("jion ws://HERE", "did you mean join?")]
    [InlineData("help jion", "unknown verb 'jion'; did you mean join?")]
    [InlineData("join ws://HERE --netwrk a", "unknown option '--netwrk'; did you mean --network?")]
    [InlineData("join ws://HERE", "--network")]
    [InlineData("join --network a", "<HUB-URL> is missing")]
    [InlineData("join", "'--network' is required")]
    [InlineData("join ws://HERE --network open --expose ssh=127.0.0.1:22", "use a private network")]
    [InlineData("join ws://HERE --network open --expose 22", "SERVICE=HOST:PORT")]
    [InlineData("join ws://HERE --network open --forward 70000=shop/ssh", "up to 65535")]
    [InlineData("join ws://HERE --network open --forward 2222=shop:22", "MEMBER/SERVICE")]
    [InlineData("connect shop --node http://127.0.0.1:1", "MEMBER/SERVICE")]
    [InlineData(
        "join 127.0.0.1:3000 --network a",
        "hub URL '127.0.0.1:3000' must be absolute and start with ws://, wss://, http:// or https://; try ws://127.0.0.1:3000")]
    [InlineData("join ws://me:hunter2@HERE --network a", "hub URL of 127.0.0.1 contains a user name and password, which hubs do not accept; omit them")]
    [InlineData("join ftp://HERE --network a", "must be absolute and start with ws://")]
    [InlineData("join ws://HERE --network a:b", "contains ':'")]
    [InlineData("join ws://HERE --network 12345678901234567890123456789012345678901234567890123456789012345", "exceeds 64")]
    [InlineData("join ws://HERE --network a --max-peers 51", "--max-peers '51' must be a whole number of links from 1 to 50")]
    [InlineData("join ws://HERE --network a --max-peers many", "--max-peers 'many' must be a whole number of links from 1 to 50")]
    [InlineData("join ws://HERE --network a --max-peers 2 --min-peers 3", "--min-peers 3 exceeds --max-peers 2")]
    [InlineData("join ws://HERE --network a --bucket a=b", "--bucket: bucket name 'a=b' contains")]
    [InlineData("join ws://HERE --network a --node-type edge", "--node-type 'edge' is not a node type; use server, leaf or member")]
    [InlineData("join ws://HERE --network a --peer-id abc", "must be 40 hexadecimal characters")]
    [InlineData("join ws://HERE --network a --link carrier", "use webrtc or direct")]
    [InlineData("join ws://HERE --network a --udp everywhere", "--udp 'everywhere' must be IP:PORT")]
    [InlineData("join ws://HERE --network a --udp 127.0.0.1:70000", "--udp '127.0.0.1:70000' must be IP:PORT")]
    [InlineData("join ws://HERE --network a --udp 4000", "--udp '4000' has no IP address; write [::]:4000 for all addresses")]
    [InlineData("join ws://HERE --network a --udp 70000", "--udp '70000' must be IP:PORT")]
    [InlineData("join ws://HERE --network a --direct-listen 4001", "--direct-listen '4001' has no IP address")]
    [InlineData("join ws://HERE --network a --direct-advertise ws://4001", "--direct-advertise 'ws://4001' is not a reachable address")]
    [InlineData("join ws://HERE --network a --direct-advertise ws://[::]:4001", "is not a reachable address")]
    [InlineData("join ws://HERE --network a --ice-server stun:3478", "must be stun:HOST[:PORT]")]
    [InlineData("join 3000 --network a", "has a port but no host; try ws://127.0.0.1:3000")]
    [InlineData("join ws://3000/ --network a", "has a port but no host; try ws://127.0.0.1:3000")]
    [InlineData("hub --stun-listen 3478", "--stun-listen '3478' has no IP address")]
    [InlineData("hub --listen http://3000", "has a port in place of its address")]
    [InlineData("hub --listen http://127.0.0.1:0 --public-address 3478", "'3478' and must be HOST or HOST:PORT")]
    [InlineData("hub --listen http://127.0.0.1:0 --public-address 0.0.0.0", "'0.0.0.0', which peers cannot send to")]
    [InlineData("join ws://HERE --network a --ice-server http://HERE", "must be stun:HOST[:PORT], turn:USER:PASSWORD@HOST[:PORT]")]
    [InlineData("join ws://HERE --network a --ice-server turn:HERE", "needs a user and a password")]
    [InlineData("join ws://HERE --network a --http 65536", "--http '65536' must be a TCP port from 0 to 65535")]
    [InlineData("join ws://HERE --network a --lan-port 4100", "--lan-port requires --lan")]
    [InlineData("join --lan --network a --peer-id aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", "--lan and --peer-id cannot be used together")]
    [InlineData("join ws://HERE/?access_token=t --lan --network a", "--lan would admit anyone in the LAN")]
    [InlineData("join ws://HERE --network a --newcomers", "--newcomers and --newcomer-token-file require --http")]
    [InlineData("join ws://HERE --network a --http 0 --newcomer-token-file no-such-file.txt", "--newcomer-token-file 'no-such-file.txt' is not a file")]
    [InlineData("join ws://HERE --network a --config no-such-file.conf", "--config 'no-such-file.conf' is not a file")]
    [InlineData("join ws://HERE --network a b", "unexpected argument 'b'")]
    [InlineData("hub --listen 3000", "is not a URL such as http://127.0.0.1:3000")]
    [InlineData("hub --listen ws://127.0.0.1:3000", "must start with http:// or https://")]
    [InlineData("hub --listen http://localhost:0", "use http://127.0.0.1:0")]
    [InlineData("hub --listen http://127.0.0.1:3000/hub", "omit it")]
    [InlineData("hub --no-stun --stun-listen 127.0.0.1:0", "which --no-stun turns off")]
    [InlineData("hub --listen http://127.0.0.1:0 --public-address http://hub", "'http://hub'")]
    [InlineData("hub --listen http://127.0.0.1:0 --ice-server http://127.0.0.1", "stun:")]
    [InlineData("hub --listen http://127.0.0.1:0 --ice-server turn:127.0.0.1", "secret")]
    [InlineData("join ws://HERE --network a --direct-advertise example.org", "must be ws://HOST:PORT")]
    [InlineData("hub --cluster-dns localhost", "--cluster-dns applies only to a clustered hub: add --cluster HOST:PORT")]
    [InlineData(
        "hub --cluster 127.0.0.1:1 --cluster-dns localhost --cluster-member 127.0.0.1:1", "--cluster-member and --cluster-dns cannot be used together")]
    [InlineData("hub --cluster 127.0.0.1:1 --cluster-quorum 2", "--cluster-quorum applies only to discovery: add --cluster-dns")]
    [InlineData("hub --cluster 127.0.0.1:1 --cluster-dns localhost --cluster-quorum 0", "--cluster-quorum '0' must be a whole number of processes from 1 to 100")]
    [InlineData("hub --cluster localhost:1 --cluster-dns localhost", "localhost:1 is not an address that discovery can return for this process")]
    [InlineData("demo --seconds 0", "--seconds '0' must be a whole number of seconds from 1 to 86400")]
    [InlineData("demo --npm .", "--npm requires --http PORT")]
    [InlineData("demo --http 65536", "--http '65536' must be a whole number from 0 to 65535")]
    [InlineData("hub --http-token-file no-such-file.txt", "--http-token-file 'no-such-file.txt' is not a file")]
    [InlineData("sim", "no scenario given; the scenarios are mesh")]
    [InlineData("sim mash", "no scenario 'mash'; did you mean mesh? (see")]
    [InlineData("sim mesh --seed -1", "--seed '-1' must be a whole number from 0")]
    [InlineData("lab", "<FILE> is missing")]
    [InlineData("lab no-such-file.conf", "FILE 'no-such-file.conf' is not a file")]
    [InlineData("bench", "no benchmark given; use one of gossip, records, hub, webrtc")]
    [InlineData("bench webrct", "no benchmark 'webrct'; did you mean webrtc? (see")]
    [InlineData("bench records --seconds 5", "--seconds does not apply to the records benchmark; omit it")]
    [InlineData("bench gossip --sockets plain", "--sockets does not apply to the gossip benchmark; omit it")]
    [InlineData("bench hub --no-chromium", "--no-chromium does not apply to the hub benchmark; omit it")]
    [InlineData("bench webrtc --seconds 0", "--seconds '0' must be a whole number of seconds from 1 to 600")]
    [InlineData("bench webrtc --seconds 2 --quick", "--quick and --seconds cannot be used together")]
    [InlineData("bench webrtc --sockets raw", "--sockets 'raw' is not a socket type; use plain, batched or segmented")]
    [InlineData("bench webrtc --chromium", "unknown option '--chromium'; did you mean --no-chromium?")]
    [InlineData("bridge a b", "--config")]
    [InlineData("bridge a --config no-such-file.conf", "--config 'no-such-file.conf' is not a file")]
    [InlineData("bridge a b:c --config hocon/bridge.conf", "NETWORK-B: ")]
    [InlineData("bridge a a --config hocon/bridge.conf", "are both 'a'")]
    [InlineData("bridge a global --config hocon/node.conf --hub ws://HERE", "the network 'global' cannot be bridged")]
    [InlineData("bridge a b --config hocon/bridge.conf --hub nowhere", "hub URL 'nowhere'")]
    [InlineData("grant a b", "pigeon grant: ")]
    [InlineData("grant a b --by a --reader x", "--reader: ")]
    [InlineData("status", "no node given; start a peer with pigeon join … --http 8080, then use --node http://127.0.0.1:8080 or set PIGEON_NODE")]
    [InlineData("peers --node nowhere", "--node 'nowhere' is not a URL such as http://127.0.0.1:8080")]
    [InlineData("send --node http://HERE", "TEXT")]
    [InlineData("dm x\ty hello --node http://HERE", "contains white space")]
    [InlineData("join ws://HERE --network a --name x\ty", "--name: member name")]
    [InlineData("join ws://HERE --network a --tag role", "write KEY=VALUE")]
    [InlineData("join ws://HERE --network a --tag =edge", "--tag: tag key '' is empty")]
    [InlineData("join ws://HERE --network a --tag a=1 --tag a=2", "--tag 'a' is given twice")]
    [InlineData("join ws://HERE --network a --name a --peer-id aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", "has no key")]
    [InlineData("pub a.* 1 --node http://HERE", "'a.*'")]
    [InlineData("sub a..b --node http://HERE", "'a..b'")]
    [InlineData("ask ping 1 --to edge --all --node http://HERE", "--to selects one member")]
    [InlineData("dht", "pigeon dht: no verb given; use one of put, get, delete")]
    [InlineData("dht git k", "pigeon dht: unknown verb 'git'; did you mean get? (see pigeon dht --help)")]
    [InlineData("dht put k", "(see pigeon dht put --help)")]
    [InlineData("store", "pigeon store: no verb given; use one of put, get, list, delete, watch, grant, revoke")]
    [InlineData("store put", "pigeon store put: <NAME> is missing")]
    [InlineData("store get x", "no node given; start a peer with pigeon join … --http 8080")]
    [InlineData("completion tcsh", "shell 'tcsh' must be one of bash, zsh, fish, pwsh")]
    [InlineData("networks nowhere", "hub URL 'nowhere'")]
    public async Task Invalid_arguments_are_reported_in_one_line_on_standard_error_with_exit_code_2(string arguments, string named)
    {
        int code = await RunAsync(
            arguments.Replace("HERE", $"{_here.LocalEndpoint}", StringComparison.Ordinal).Split(' ', StringSplitOptions.RemoveEmptyEntries));

        Assert.Equal(ExitCodes.UsageError, code);
        string line = Assert.Single(_error.Lines);
        Assert.Contains(named, line, StringComparison.Ordinal);
        Assert.Empty(_out.Lines);
    }

    [Theory]
    [InlineData("--help", "demo", "hub", "join", "networks")]
    [InlineData("demo --help", "--seconds", "--http", "--npm", "--json", "pigeon demo --seconds 30")]
    [InlineData("help", "demo", "hub", "join", "networks")]
    [InlineData("help dht put", "KEY", "VALUE", "pigeon dht put motd")]
    [InlineData("hub --help", "--listen", "--http-token-file", "http://127.0.0.1:3000", "--config", "--json")]
    [InlineData("join --help", "--no-fallback", "--unlisted", "--max-peers", "--state", "[default: 3]")]
    [InlineData("sim --help", "SCENARIO", "--list", "--seeds", "pigeon sim mesh --nodes 200 --seed 42")]
    [InlineData("lab --help", "FILE", "--report", "--json", "pigeon lab hocon/lab/fallback.conf", "freeze = NAMES", "peers { NAME")]
    [InlineData("bench --help", "NAME", "--list", "--seconds", "--quick", "pigeon bench gossip")]
    [InlineData("status --help", "--node", "PIGEON_NODE", "NO_COLOR", "pigeon status --node http://127.0.0.1:8080")]
    [InlineData("dm --help", "ID", "TEXT", "--node", "unique id prefix")]
    [InlineData("dht put --help", "KEY", "VALUE", "pigeon dht put motd")]
    [InlineData("store put --help", "NAME", "VALUE", "--space", "--if-version", "--file", "frozen   every member reads it")]
    [InlineData("completion --help", "source <(pigeon completion bash)")]
    [InlineData("networks --help", "HUB-URL", "--json", "fallback", "pigeon networks")]
    public async Task Help_names_options_defaults_examples_and_exit_codes(string arguments, params string[] named)
    {
        int code = await RunAsync(arguments.Split(' '));

        string help = string.Join('\n', _out.Lines);
        Assert.Equal(ExitCodes.Success, code);
        Assert.All([.. named, "Examples:", "Exit codes:", "143  stopped by SIGTERM"], text => Assert.Contains(text, help, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Help_lists_every_command_in_one_group_and_needs_no_checkout()
    {
        await RunAsync("--help");

        string help = string.Join(' ', _out.Lines.Select(line => line.Trim()));
        Assert.Contains("Administer a managed network: init ", help, StringComparison.Ordinal);
        Assert.DoesNotContain("hocon/", help, StringComparison.Ordinal);
        Assert.All(PigeonProgram.Create(CreateEnv()).Subcommands.Where(verb => !verb.Hidden), verb =>
        {
            Assert.Single(_out.Lines, line => line.StartsWith($"  {verb.Name} ", StringComparison.Ordinal));
            Assert.Contains(verb.Description!, help, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Version_verb_prints_the_same_as_the_version_option()
    {
        Assert.Equal(ExitCodes.Success, await RunAsync("version"));
        Assert.Equal(ExitCodes.Success, await RunAsync("--version"));

        Assert.Matches("^[0-9]+\\.[0-9]+\\.[0-9]+", _out.Lines[0]);
        Assert.Equal(_out.Lines[0], _out.Lines[1]);
    }

    [Fact]
    public async Task Every_help_has_an_example_exit_codes_defaults_and_the_events_of_json()
    {
        foreach (CompletableVerb verb in CompletionModel.Of(PigeonProgram.Create(CreateEnv())).Verbs)
        {
            int before = _out.Lines.Count;
            Assert.Equal(ExitCodes.Success, await RunAsync([.. verb.Path.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--help"]));
            string[] help = [.. _out.Lines.Skip(before)];
            Assert.Contains("Examples:", help);
            Assert.Contains("Exit codes:", help);
            Assert.True(
                verb.Options.All(option => option.Name != "--json") || help.Contains("With --json:"), $"{verb.Path}: what does --json write?");
            Assert.True(
                !help.Any(line => line.Contains("<N>", StringComparison.Ordinal))
                    || help.Any(line => line.Contains("[default:", StringComparison.Ordinal)),
                $"{verb.Path}: a number without its default");
            Assert.All(help.Where(line => line.StartsWith("  pigeon ", StringComparison.Ordinal)), line => Assert.True(line.Length <= 140, line));
        }
    }

    [Fact]
    public async Task Broken_pipe_exits_with_1_without_an_error_message()
    {
        using StreamWriter closed = new(new ClosedPipe()) { AutoFlush = true };

        Assert.Equal(ExitCodes.Failed, await PigeonProgram.RunAsync(["sim", "--list"], CreateEnv() with { Out = closed }));
        Assert.Empty(_error.Lines);
    }

    [Fact]
    public async Task Help_of_join_lists_every_error_code_and_every_command()
    {
        await RunAsync("join", "--help");

        string help = string.Join('\n', _out.Lines);
        Assert.All(MeshErrors.All, error => Assert.Contains($"{error.Code} ", help, StringComparison.Ordinal));
        Assert.All(TextCommands.Help, line => Assert.Contains(line, help, StringComparison.Ordinal));
    }

    [Fact]
    public void Join_options_that_are_omitted_get_consistent_defaults()
    {
        JoinArguments given = JoinCommand.Read(PigeonProgram.Create(CreateEnv()).Parse("join ws://h:1 --network gaming --max-peers 1 --no-fallback"));

        Assert.Equal((1, 1, false, null, false), (given.MaxPeers, given.MinPeers, given.AllowFallback, given.Unlisted, given.Json));
        Assert.Equal("ws://h:1", given.Hub!.OriginalString);
    }

    private CliEnvironment CreateEnv() => new() { In = Stream.Null, Out = _out, Error = _error };

    private Task<int> RunAsync(params string[] arguments) => PigeonProgram.RunAsync(arguments, CreateEnv());

    private sealed class ClosedPipe : MemoryStream
    {
        public override void Write(ReadOnlySpan<byte> buffer) => throw new IOException("Broken pipe", 32);

        public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));
    }
}
