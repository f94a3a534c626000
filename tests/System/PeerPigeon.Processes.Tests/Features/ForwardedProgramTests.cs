using System.Diagnostics;
using Newtonsoft.Json.Linq;
using PeerPigeon.Lab;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Transport;

namespace PeerPigeon.Processes.Tests;

/// <summary>Real programs through forwarded ports, between machines behind NATs.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class ForwardedProgramTests : IDisposable
{
    // PostgreSQL refuses to run as root.
    private const string Servers =
        """
        chmod 755 .; mkdir -p /run/sshd; install -d -o nobody data
        ssh-keygen -q -t ed25519 -N '' -f host; ssh-keygen -q -t ed25519 -N '' -f user
        printf '%s\n' 'User root' "IdentityFile $PWD/user" 'StrictHostKeyChecking no' 'UserKnownHostsFile /dev/null' 'LogLevel ERROR' >ssh.conf
        postgres="setpriv --reuid nobody --clear-groups $(ls -d /usr/lib/postgresql/*/bin | tail -1)"
        $postgres/initdb -D data -U shop -A trust --no-sync >/dev/null
        /usr/sbin/sshd -D -f /dev/null -h "$PWD/host" -o ListenAddress=127.0.0.1:22 -o "AuthorizedKeysFile $PWD/user.pub" -o StrictModes=no \
          -o 'Subsystem sftp internal-sftp' -o PidFile=none &
        $postgres/postgres -D data -k '' -h 127.0.0.1 2>/dev/null &
        iperf3 -s -B 127.0.0.1 >/dev/null &
        until pg_isready -q -h 127.0.0.1 && ss -Hltn sport 22 | grep -q . && ss -Hltn sport 5201 | grep -q .; do sleep 0.1; done
        echo ready; wait
        """;

    private const string Clients =
        """
        head -c 5000000 /dev/urandom >sent
        scp -F ssh.conf -P 2222 sent "127.0.0.1:$PWD/received"
        cmp sent received
        ssh -F ssh.conf -p 2222 127.0.0.1 cat <sent | cmp - sent
        ssh -F ssh.conf -o ProxyCommand="dotnet $PIGEON connect %h/ssh --node http://127.0.0.1:8080" shop cat <sent | cmp - sent
        test "$(psql -h 127.0.0.1 -p 15432 -U shop postgres -Atc 'select generate_series(1, 100000)' | tail -1)" = 100000
        curl -sS http://127.0.0.1:18080/api/status | grep -q '"name":"shop"'
        iperf3 -c 127.0.0.1 -p 15201 -t 1 -P 2 --bidir >/dev/null
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory().FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [ProgramsFact]
    public Task Programs_work_between_two_homes_and_SSH_survives_a_change_of_address() => RunAsync("home", "direct");

    [ProgramsFact]
    public Task Programs_work_through_the_relay_and_SSH_survives_a_change_of_address() => RunAsync("symmetric", "relay");

    private async Task RunAsync(string nat, string path)
    {
        LabPlan plan = LabText.Read(
            $$"""
            peers { office { }, shop { } }
            routers { cloud { kind = public }, company { kind = {{nat}} }, street { kind = {{nat}} } }
            machines { server { runs = hub, behind = cloud }, desk { runs = office, behind = company }, till { runs = shop, behind = street } }
            steps = [ { wait = 0 s } ]
            """);
        string key = Path.Combine(_directory, "chain.key");
        await File.WriteAllTextAsync(key, NetworkKey.Create().ToText());
        await using LabMachines machines = await LabMachines.CreateAsync(plan, new(), CancellationToken.None);
        using Script servers = new(machines, "shop", _directory, Servers);
        await using PigeonProcess hub = Start("hub", "hub", "--listen", "http://0.0.0.0:3000");
        await using PigeonProcess shop = Join("shop", "--expose", "ssh=127.0.0.1:22", "db=localhost:5432", "web=8080", "iperf=5201");
        await using PigeonProcess office = Join("office", "--forward", "2222=shop/ssh", "15432=shop/db", "18080=shop/web", "15201=shop/iperf");
        await servers.ExpectAsync("ready");
        await office.EventAsync("member-joined", within: TestTimeouts.Start + TestTimeouts.Mesh);

        using Script clients = new(machines, "office", _directory, Clients + "\necho done");
        await clients.ExpectAsync("done");

        using Script session = new(machines, "office", _directory, "exec ssh -F ssh.conf -p 2222 127.0.0.1 cat");
        await session.EchoAsync("before");
        await machines.Routers!.RenumberAsync(plan.Routers.Single(router => router.Name == "street"));
        await session.EchoAsync("after");

        JToken ssh = (await office.CommandAsync("status"))["result"]!["ports"]![0]!;
        Assert.Equal((1, 3, 0), ((int)ssh["connections"]!, (int)ssh["totalConnections"]!, (int)ssh["failedConnections"]!));
        Assert.InRange((long)ssh["bytesSent"]!, 10_000_000, 11_000_000);
        using Script peers = new(machines, "office", _directory, $"until curl -s 127.0.0.1:8080/api/peers | grep -q '\"path\":\"{path}\"'; do sleep 1; done; echo ok");
        await peers.ExpectAsync("ok");

        PigeonProcess Start(string name, params string[] arguments) =>
            PigeonProcess.StartWith(start => machines.RunInMachine(name, start), arguments);

        PigeonProcess Join(string name, string option, params string[] ports) => Start(
            name,
            ["join", $"ws://{machines.AddressOf("hub")}:3000", "--network", "chain", "--network-key-file", key, "--name", name, "--http", "8080", "--json",
                .. ports.SelectMany(port => new[] { option, port })]);
    }

    /// <summary>Needs routers, root, and the programs.</summary>
    [AttributeUsage(AttributeTargets.Method)]
    private sealed class ProgramsFactAttribute : FactAttribute
    {
        private static readonly string[] Programs = ["/usr/sbin/sshd", "/usr/bin/scp", "/usr/lib/postgresql", "/usr/bin/iperf3", "/usr/bin/curl"];

        public ProgramsFactAttribute() => Skip = new RoutersFactAttribute().Skip
            ?? (!Environment.IsPrivilegedProcess || !File.ReadAllText("/proc/self/uid_map").Contains("4294967295", StringComparison.Ordinal)
                ? "OpenSSH and PostgreSQL change their user, which needs root outside a user namespace"
                : Environment.GetEnvironmentVariable("PIGEON_REQUIRE_INTEROP") != "1" && Array.Find(Programs, file => !Path.Exists(file)) is { } missing
                    ? $"{missing} is missing; on Debian: apt-get install openssh-server postgresql iperf3 curl"
                    : null);
    }

    /// <summary>A shell script on a machine. It stops at its first error.</summary>
    private sealed class Script : IDisposable
    {
        private readonly Process _process;
        private readonly Task<string> _errors;

        public Script(LabMachines machines, string machineOf, string directory, string text)
        {
            ProcessStartInfo start = new("/bin/bash", ["-e", "-o", "pipefail", "-c", text])
            {
                WorkingDirectory = directory, UseShellExecute = false,
                RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true,
                Environment = { ["PIGEON"] = Path.Combine(AppContext.BaseDirectory, "pigeon.dll") },
            };
            machines.RunInMachine(machineOf, start);
            _process = Process.Start(start)!;
            _errors = _process.StandardError.ReadToEndAsync();
        }

        public async Task ExpectAsync(string expected)
        {
            string? line = await _process.StandardOutput.ReadLineAsync().WaitAsync(3 * TestTimeouts.Mesh);
            Assert.Equal(expected, line ?? $"the script has ended: {await _errors.WaitAsync(TestTimeouts.Command)}");
        }

        public async Task EchoAsync(string line)
        {
            await _process.StandardInput.WriteLineAsync(line);
            await ExpectAsync(line);
        }

        public void Dispose()
        {
            _process.Kill(entireProcessTree: true);
            _process.WaitForExit();
            _process.Dispose();
        }
    }
}
