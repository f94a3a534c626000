using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Runtime.Versioning;
using Akka.Hosting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.CommandLine;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Remote;

/// <summary><c>pigeon backup</c>, <c>restore</c> and <c>store clear-losses</c> and the calls behind them, with real peers and files.</summary>
public sealed class BackupVerbTests : IDisposable
{
    private const string Token = "0123456789abcdef0123456789abcdef";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("pigeon backup #1 ");
    private string _error = "";

    private string State => PathOf("shop");

    private string Backup => PathOf("shop.backup");

    public void Dispose() => _root.Delete(recursive: true);

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Backup_of_a_busy_peer_has_every_confirmed_write_and_the_restore_keeps_the_former_state()
    {
        string id;
        int confirmed = 0, before;
        await using (ApiHost host = await StartAsync(State))
        {
            IPeerPigeonMesh mesh = MeshOf(host);
            id = mesh.PeerId.ToString();
            await mesh.Storage.StoreAsync("price", 7);
            await SellAsync(mesh, 20);
            using CancellationTokenSource done = new();
            Task selling = Task.Run(async () =>
            {
                for (; !done.IsCancellationRequested; Interlocked.Increment(ref confirmed))
                    await SellAsync(mesh, 1);
            });
            before = 20 + Volatile.Read(ref confirmed);
            Assert.Equal(id, (string?)Screen.Parse(Assert.Single(await RunAsync(0, host, "backup", Backup, "--json")))["peerId"]);
            await done.CancelAsync();
            await selling;
            await SellAsync(mesh, 5);

            await RunAsync(1, null, "restore", Backup, "--state", State);
            Assert.Contains("in use", _error, StringComparison.Ordinal);
        }

        File.WriteAllText(Path.Combine(State, "notes.txt"), "mine");
        JObject restored = Screen.Parse(Assert.Single(await RunAsync(0, null, "restore", Backup, "--state", State, "--json")));

        Assert.Equal("mine", File.ReadAllText(Path.Combine(State, "notes.txt")));
        Assert.Equal(25 + confirmed, await CountWaitingAsync((string)restored["previousPath"]!));
        await using ApiHost again = await StartAsync(State);
        Assert.Equal((id, 7), (MeshOf(again).PeerId.ToString(), (int)(await MeshOf(again).Storage.GetAsync("price"))!.Value!));
        Assert.InRange(await CountWaitingAsync(MeshOf(again)), before, 20 + confirmed);
        Assert.Empty(MeshOf(again).GetStatus().StorageLosses);
    }

    [UnixFact("file modes")]
    [UnsupportedOSPlatform("windows")]
    public async Task Backup_of_an_admin_is_private_and_has_its_roster_but_not_the_recovery_key()
    {
        await RunAsync(0, null, "init", "ws://127.0.0.1:1", "--network", "gaming", "--name", "office", "--state", State);
        File.Copy(Path.Combine(State, "recovery.key"), Path.Combine(State, "spare.pem"));
        await using (ApiHost host = await StartAsync(State))
            await MeshOf(host).BackUpAsync(Backup);
        MeshBackup restored = await IPeerPigeonMesh.RestoreAsync(Backup, PathOf("new"));

        Assert.Null(restored.PreviousPath);
        Assert.DoesNotContain(File.ReadAllLines(Path.Combine(State, "recovery.key"))[1], File.ReadAllText(Backup), StringComparison.Ordinal);
        Assert.All(
            Directory.GetFiles(PathOf("new")).Where(file => Path.GetFileName(file) != "lock").Append(Backup),
            file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file)));
        Assert.Equal(File.ReadAllBytes(Path.Combine(State, "roster.log")), File.ReadAllBytes(PathOf("new/roster.log")));
        TarFile.ExtractToDirectory(Backup, _root.CreateSubdirectory("by hand").FullName, overwriteFiles: false);
        Assert.True(File.Exists(PathOf("by hand/network.json")));
    }

    [Fact]
    public async Task Backup_needs_a_token_and_a_state_directory()
    {
        await using (ApiHost open = await StartAsync(State, token: null))
        {
            await open.SendAsync("GET", "/api/backup", 401);
            await open.SendAsync("HEAD", "/api/backup", 405);
            await RunAsync(1, open, "backup", Backup);
            Assert.Contains("--http-token-file", _error, StringComparison.Ordinal);
            foreach (string unusable in (string[])[State, PathOf("missing/file"), Path.Combine(State, "peer.json"), "-"])
                await RunAsync(2, open, "backup", unusable);
        }

        await using ApiHost stateless = await StartAsync(state: null);
        await RunAsync(1, stateless, "backup", Backup);
        Assert.Contains(MeshErrors.NoState, _error, StringComparison.Ordinal);
        Assert.Empty(_root.GetFiles());
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Damaged_or_truncated_backup_changes_nothing()
    {
        byte[] sound = await BackUpAsync(State);
        Dictionary<string, byte[]> files = Directory.GetFiles(State).ToDictionary(file => file, File.ReadAllBytes, StringComparer.Ordinal);
        Random random = new(82);
        int[] positions = [.. Enumerable.Range(0, 620), .. Enumerable.Range(0, 40).Select(_ => random.Next(sound.Length)), sound.Length - 1];
        foreach (int at in positions)
        {
            foreach (byte[] bad in (byte[][])[sound[..at], [.. sound[..at], (byte)(sound[at] ^ (1 << random.Next(8))), .. sound[(at + 1)..]]])
            {
                File.WriteAllBytes(Backup, bad);
                await Assert.ThrowsAsync<InvalidDataException>(() => IPeerPigeonMesh.RestoreAsync(Backup, State));
            }
        }

        await RunAsync(1, null, "restore", Backup, "--state", PathOf("new"));
        Assert.Contains("damaged", _error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(PathOf("new")));
        Assert.Equal(files.Keys.Order(StringComparer.Ordinal), Directory.GetFileSystemEntries(State).Order(StringComparer.Ordinal));
        Assert.All(files, file => Assert.Equal(file.Value, File.ReadAllBytes(file.Key)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Download_that_breaks_off_leaves_the_earlier_backup(bool aborts)
    {
        byte[] sound = await BackUpAsync(State);
        await using ApiHost server = await ApiHost.StartAsync(static _ => { }, host => host.MapGet("/api/backup", async (HttpContext http) =>
        {
            http.Response.ContentType = "application/x-tar";
            await http.Response.Body.WriteAsync(sound.AsMemory(0, sound.Length / 2));
            if (aborts)
                http.Abort();
        }));

        await RunAsync(1, server, "backup", Backup);

        Assert.Equal(sound, File.ReadAllBytes(Assert.Single(_root.GetFiles()).FullName));
    }

    [Fact]
    public async Task Cancelled_backup_leaves_no_file()
    {
        await using ApiHost host = await StartAsync(State);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => MeshOf(host).BackUpAsync(Backup, new(canceled: true)));

        Assert.Empty(_root.GetFiles());
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Backup_and_state_of_another_peer_are_kept()
    {
        byte[] original = await BackUpAsync(State);
        string replacement;
        await using (ApiHost host = await StartAsync(PathOf("new")))
        {
            replacement = MeshOf(host).PeerId.ToString();
            await RunAsync(0, host, "backup", Backup);
            Assert.Contains("another peer", _error, StringComparison.Ordinal);
            await RunAsync(0, host, "backup", Backup);
            Assert.Empty(_error);
        }

        Assert.Equal(original, File.ReadAllBytes($"{Backup}.previous-1"));
        Assert.Equal(2, _root.GetFiles().Length);
        await RunAsync(0, null, "restore", $"{Backup}.previous-1", "--state", PathOf("new"));
        Assert.Contains($"another peer, {replacement}", _error, StringComparison.Ordinal);
        using var kept = PeerState.Open(PathOf("new/before-restore-1"));
        Assert.Equal(replacement, kept.Key.Id.ToString());
    }

    [Theory]
    [InlineData("restore.complete", "restore.former")]
    [InlineData("restore.moving", ".")]
    [Trait("Tier", "Commit")]
    public async Task Start_completes_an_interrupted_restore(string staging, string movedTo)
    {
        await BackUpAsync(State);
        PeerId id = (await IPeerPigeonMesh.RestoreAsync(Backup, PathOf($"new/{staging}"))).PeerId;
        File.Delete(PathOf($"new/{staging}/lock"));
        File.Delete(PathOf($"new/{staging}/.gitignore"));
        Directory.CreateDirectory(PathOf("new/restore.former"));
        File.WriteAllText(PathOf("new/restore.former/peer.json"), "former");
        if (movedTo == ".")
            File.Move(PathOf($"new/{staging}/peer.json"), PathOf("new/peer.json"));
        else
            File.WriteAllText(PathOf("new/documents.db-wal"), "former");

        await using ApiHost host = await StartAsync(PathOf("new"));

        Assert.Equal((id, 3), (MeshOf(host).PeerId, await CountWaitingAsync(MeshOf(host))));
        Assert.Equal("former", File.ReadAllText(PathOf("new/before-restore-1/peer.json")));
        Assert.Empty(MeshOf(host).GetStatus().StorageLosses);
    }

    [UnixTheory("the deletion of an open file")]
    [Trait("Category", "Long"), Trait("Tier", "Commit")]
    [InlineData("documents.db", false)]
    [InlineData("documents.db", true)]
    [InlineData("documents.db-wal", false)]
    public async Task Peer_refuses_writes_to_a_deleted_file_and_the_remedy_keeps_the_earlier_ones(string name, bool isReplaced)
    {
        (string file, bool needsBackup) = (Path.Combine(State, name), name == "documents.db");
        Assert.Equal(0, await CountWaitingAsync(State));
        File.Copy(Path.Combine(State, "documents.db"), PathOf("older.db"));
        File.SetLastWriteTimeUtc(PathOf("older.db"), DateTime.UnixEpoch);
        await using (ApiHost host = await StartAsync(State))
        {
            await SellAsync(MeshOf(host), 3);
            File.Delete(file);
            if (isReplaced)
                File.Move(PathOf("older.db"), file);

            MeshException refused = await Assert.ThrowsAsync<MeshException>(() => SellAsync(MeshOf(host), 1));
            Assert.Contains(needsBackup ? "back up this peer" : "stop this peer", refused.Message, StringComparison.Ordinal);
            Assert.Equal("failing", (string?)(await host.SendAsync("GET", "/health/ready", 503)).Body["storage"]!["status"]);
            if (needsBackup)
                await RunAsync(0, host, "backup", Backup);
        }

        if (needsBackup)
            await RunAsync(0, null, "restore", Backup, "--state", State);
        Assert.Equal(3, await CountWaitingAsync(State));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Loss_is_reported_everywhere_until_it_is_cleared_and_spares_the_earlier_backup()
    {
        byte[] sound = await BackUpAsync(State);
        using (FileStream file = File.OpenWrite(Path.Combine(State, "documents.db")))
            file.Write(new byte[4096]);
        Assert.Equal(3, await CountWaitingAsync(State));

        await using (ApiHost host = await StartAsync(State))
        {
            Assert.Equal("damaged", (string?)(await host.SendAsync("GET", "/health/ready", 503)).Body["storage"]!["status"]);
            Assert.Contains("peerpigeon_dht_store_losses{network=\"gaming\"} 1\n", await host.Http.GetStringAsync("/metrics"), StringComparison.Ordinal);
            Assert.Contains(await RunAsync(0, host, "status"), line => line.Contains("documents.db.damaged-1", StringComparison.Ordinal));
            await RunAsync(0, host, "backup", Backup);
            Assert.Contains("reports a loss", _error, StringComparison.Ordinal);
            Assert.Equal(sound, File.ReadAllBytes($"{Backup}.previous-1"));

            Assert.StartsWith("cleared: ", Assert.Single(await RunAsync(0, host, "store", "clear-losses")), StringComparison.Ordinal);
            Assert.Equal("ok", (string?)(await host.SendAsync("GET", "/health/ready", 503)).Body["storage"]!["status"]);
        }

        await using ApiHost again = await StartAsync(State);
        Assert.Equal(["no losses were reported"], await RunAsync(0, again, "store", "clear-losses"));
    }

    [Fact]
    public async Task Key_that_is_damaged_while_the_peer_runs_is_reported_and_backed_up_intact()
    {
        await using ApiHost host = await StartAsync(State);
        await SellAsync(MeshOf(host), 1);
        File.WriteAllText(Path.Combine(State, "peer.json"), "damaged");

        MeshBackup backup = await MeshOf(host).BackUpAsync(Backup);

        Assert.Contains("peer.json", Assert.Single(backup.Losses), StringComparison.Ordinal);
        await IPeerPigeonMesh.RestoreAsync(Backup, PathOf("new"));
        using var restored = PeerState.Open(PathOf("new"));
        Assert.Equal(MeshOf(host).PeerId, restored.Key.Id);
    }

    [Theory]
    [InlineData("roster.log", "changed")]
    [InlineData("roster.log", "changed before the start")]
    [InlineData("roster.log", "emptied")]
    [InlineData("roster.log", "deleted")]
    [InlineData("network.json", "deleted")]
    [Trait("Tier", "Commit")]
    public async Task Backup_of_a_damaged_roster_reports_it_and_keeps_the_earlier_backup(string name, string damage)
    {
        await RunAsync(0, null, "init", "ws://127.0.0.1:1", "--network", "gaming", "--name", "office", "--state", State);
        await using (ApiHost sound = await StartAsync(State))
            Assert.Empty((await MeshOf(sound).BackUpAsync(Backup)).Losses);
        (string file, byte[] earlier) = (Path.Combine(State, name), File.ReadAllBytes(Backup));
        byte[] damaged = damage == "emptied" ? [] : [.. File.ReadAllBytes(file).SkipLast(8), .. "damaged!"u8];
        if (damage == "changed before the start")
            File.WriteAllBytes(file, damaged);
        await using ApiHost host = await StartAsync(State);
        if (damage == "deleted")
            File.Delete(file);
        else if (damage != "changed before the start")
            File.WriteAllBytes(file, damaged);

        MeshBackup backup = await MeshOf(host).BackUpAsync(Backup);

        Assert.Contains(name, Assert.Single(backup.Losses), StringComparison.Ordinal);
        Assert.Equal(earlier, File.ReadAllBytes(backup.PreviousPath!));
        await IPeerPigeonMesh.RestoreAsync(Backup, PathOf("new"));
        Assert.Equal(File.Exists(file) ? File.ReadAllBytes(file) : null, damage == "deleted" ? null : File.ReadAllBytes(PathOf($"new/{name}")));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Preferences_that_are_damaged_while_the_peer_runs_are_backed_up_intact()
    {
        await using ApiHost host = await StartAsync(State);
        File.WriteAllText(Path.Combine(State, "preferences.json"), "damaged");

        await MeshOf(host).BackUpAsync(Backup);

        await IPeerPigeonMesh.RestoreAsync(Backup, PathOf("new"));
        using var restored = PeerState.Open(PathOf("new"));
        Assert.Equal((null, MeshOf(host).PeerId), (restored.Warning, Assert.Single(restored.Preferences.Ids)));
    }

    [Fact]
    [Trait("Tier", "Commit")]
    public async Task Damage_to_each_page_in_turn_lets_every_message_arrive_or_is_reported()
    {
        const int Count = 12, Page = 4096;
        await using (ApiHost host = await StartAsync(State))
        {
            // A message to the peer itself is in both its outbox and its inbox.
            To self = To.Peer(MeshOf(host).PeerId);
            for (var sale = 0; sale < Count; sale++)
                await MeshOf(host).EnqueueAsync(self, "sales", new string((char)('a' + sale), 600), TimeSpan.FromDays(1));
        }

        Random random = new(82);
        byte[] sound = File.ReadAllBytes(Path.Combine(State, "documents.db"));
        await Task.WhenAll(Enumerable.Range(0, sound.Length / Page).Select(TryAsync));

        async Task TryAsync(int page)
        {
            string state = _root.CreateSubdirectory($"page {page}").FullName;
            byte[] damaged = [.. sound];
            int start = random.Next(2) * random.Next(Page / 2, Page);      // the whole page, or one byte of its rows
            random.NextBytes(damaged.AsSpan((page * Page) + start, start == 0 ? Page : 1));
            File.Copy(Path.Combine(State, "peer.json"), Path.Combine(state, "peer.json"));
            File.WriteAllBytes(Path.Combine(state, "documents.db"), damaged);

            await using ApiHost host = await StartAsync(state);
            ConcurrentBag<string> arrived = [];
            await using IAsyncDisposable handler = MeshOf(host).Handle<string, bool>("sales", (sale, _) =>
            {
                arrived.Add(sale);
                return Task.FromResult(true);
            });
            using CancellationTokenSource hang = new(TimeSpan.FromMinutes(5));
            while (await MeshOf(host).Queue.GetUsageAsync() is var usage && usage.Outgoing.Concat(usage.Incoming).Any(queue => queue.Waiting > 0))
                await Task.Delay(250, hang.Token);

            int failed = (await MeshOf(host).Queue.ListAsync(new() { State = QueueState.Rejected })).Count;
            Assert.All(arrived, sale => Assert.Equal(new string(sale[0], 600), sale));
            Assert.Distinct(arrived);
            Assert.True(
                arrived.Count + failed == Count || !MeshOf(host).GetStatus().StorageLosses.IsEmpty,
                $"page {page + 1}: {arrived.Count} of {Count} messages arrived, {failed} are listed as failed, and no loss is reported");
        }
    }

    private static IPeerPigeonMesh MeshOf(ApiHost host) => host.Services.GetRequiredService<IPeerPigeonMesh>();

    private static async Task<ApiHost> StartAsync(string? state, string? token = Token)
    {
        ApiHost host = await ApiHost.StartAsync(
            services => services.AddAkka("test", akka => akka
                .AddHocon(HoconConfig.Parse("peerpigeon.links = [direct], akka { loglevel = OFF, stdout-loglevel = OFF }"), HoconAddMode.Prepend)
                .AddHocon(HoconConfig.Parse("peerpigeon.storage.catch-up-timeout = 1 s"), HoconAddMode.Prepend)      // delivery waits for it
                .WithPeerPigeon(mesh =>
                {
                    (mesh.NetworkName, mesh.StatePath, mesh.AutoConnect) = ("gaming", state, false);
                    mesh.RequireManagedNetwork = mesh.Freeze().IsManaged;
                })),
            endpoints => endpoints.MapPeerPigeonApi(new() { Token = token }));
        host.Http.DefaultRequestHeaders.Authorization = new("Bearer", Token);
        return host;
    }

    private static Task<EnqueuedMessage[]> SellAsync(IPeerPigeonMesh mesh, int count) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(n => mesh.EnqueueAsync(To.Tag("role", "office"), "sales", n, TimeSpan.FromDays(1))));

    private static async Task<int> CountWaitingAsync(IPeerPigeonMesh mesh) => (int)(await mesh.Queue.GetUsageAsync()).Outgoing.Sum(to => to.Waiting);

    private static async Task<int> CountWaitingAsync(string state)
    {
        await using ApiHost host = await StartAsync(state);
        return await CountWaitingAsync(MeshOf(host));
    }

    private string PathOf(string name) => Path.GetFullPath(name, _root.FullName);

    private async Task<byte[]> BackUpAsync(string state)
    {
        await using ApiHost host = await StartAsync(state);
        await SellAsync(MeshOf(host), 3);
        await MeshOf(host).BackUpAsync(Backup);
        return await File.ReadAllBytesAsync(Backup);
    }

    private async Task<string[]> RunAsync(int exit, ApiHost? node, params string[] arguments)
    {
        using Screen output = new(), error = new();
        int code = await PigeonProgram.RunAsync(arguments, new()
        {
            In = Stream.Null, Out = output, Error = error,
            Variable = name => name switch { "PIGEON_NODE" => node?.Url, "PIGEON_TOKEN" => Token, _ => null },
        });
        _error = string.Join('\n', error.Lines);
        Assert.True(code == exit, $"exit code {code}: {_error}");
        return [.. output.Lines];
    }
}
