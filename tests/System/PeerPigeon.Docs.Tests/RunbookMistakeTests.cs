using PeerPigeon.Actors;

namespace PeerPigeon.Docs.Tests;

/// <summary>The slips that an operator can make while following a runbook.</summary>
[Trait("Category", "Long")]
public sealed class RunbookMistakeTests : IAsyncLifetime
{
    private const string Yes = "y\n", Enter = "\n";

    private static readonly string[] Replace = ["invite", "--name", "shop-1", "--replace"];

    private readonly RunbookFleet _fleet = new();

    private IPeerPigeonMesh Office => _fleet["office"];

    private string Backup => _fleet.PathOf("office.backup");

    public Task InitializeAsync() => _fleet.CreateAsync();

    public Task DisposeAsync() => _fleet.DeleteAsync();

    [Theory]
    [InlineData(Yes)]
    [InlineData(null)]
    public async Task Member_that_is_online_is_replaced_only_after_a_yes_or_by_a_script(string? typed)
    {
        await ExpectAsync(1, "'shop-1' is online", [.. Replace, "--if-offline"]);
        await ExpectAsync(1, "Remove it for good?", Replace, Enter);
        await ExpectAsync(1, "check the spelling", ["invite", "--name", "shop-9", "--replace", "--if-offline"]);
        Assert.Equal(2, Office.Roster.GetSnapshot().Members.Length);

        await ExpectAsync(0, "is removed now", Replace, typed);

        await ExpectAsync(0, "awaits its replacement", ["members", "shop-1"]);
        await ExpectAsync(0, "is removed now", [.. Replace, "--if-offline"]);
    }

    [Theory]
    [InlineData("put price 10 --space shared", "put price 12 --space shared", "document 'price'")]
    [InlineData("counter add sold 5", "counter add sold 95", "counter 'sold'")]
    [InlineData("map put stock tea 1", "map put stock tea 2", "map 'stock'")]
    public async Task Import_at_a_terminal_asks_before_it_overwrites_shared_data(string write, string change, string item)
    {
        string file = _fleet.PathOf("all.export");
        await ExpectAsync(0, "", ["store", .. write.Split(' ')]);
        await ExpectAsync(0, "1 exported", ["store", "export", file]);
        await ExpectAsync(1, "has shared data", ["store", "export", file, "--owned-only"]);
        await ExpectAsync(0, "", ["store", .. change.Split(' ')]);

        await ExpectAsync(1, item, ["store", "import", file], Enter);
        await ExpectAsync(0, "1 imported", ["store", "import", file], Yes);

        // Nothing differs now, so there is no question.
        await ExpectAsync(0, "1 imported", ["store", "import", file], Enter);
    }

    [Fact]
    public async Task Wrong_kind_of_file_is_named()
    {
        await Office.BackUpAsync(Backup);
        await File.WriteAllBytesAsync($"{Backup}.gz", [0x1f, 0x8b, 8, 0]);

        await ExpectAsync(2, "use pigeon restore", ["store", "import", Backup]);
        await ExpectAsync(1, "decompress it", ["restore", $"{Backup}.gz", "--state", _fleet.PathOf("new")]);
    }

    [Fact]
    public async Task Member_without_its_state_does_not_start()
    {
        string hub = Office.GetStatus().SignalingUrl!.ToString();
        string state = _fleet.PathOf("unmounted");

        await ExpectAsync(2, "has no managed network", ["join", hub, "--network", "chain", "--state", state, "--require-managed"]);

        Assert.False(Path.Exists(state));
    }

    [ServiceAccountFact]
    public async Task Root_does_not_follow_links_of_the_service_account()
    {
        await Office.BackUpAsync(Backup);
        string elsewhere = Directory.CreateDirectory(_fleet.PathOf("elsewhere")).FullName;
        string kept = Path.Combine(elsewhere, "kept");
        await File.WriteAllTextAsync(kept, "");
        string state = _fleet.PrepareState("linked");

        foreach (string name in (string[])["lock", "roster.log", "restore.moving", "restore.former"])
        {
            string link = Path.Combine(state, name);
            File.CreateSymbolicLink(link, name.StartsWith("restore", StringComparison.Ordinal) ? elsewhere : kept);
            ServiceAccount.Give(link);
            await ExpectAsync(1, "is a link", ["restore", Backup, "--state", state]);
            File.Delete(link);
        }

        Assert.Equal([kept], Directory.GetFileSystemEntries(elsewhere));
    }

    [ServiceAccountFact]
    public async Task Doctor_finds_files_of_root_in_the_directory_of_a_service()
    {
        await Office.BackUpAsync(Backup);
        await IPeerPigeonMesh.RestoreAsync(Backup, _fleet.PathOf("state/copy"));

        IReadOnlyList<Cli.Doctor.Finding> findings = Cli.Doctor.StateChecks.Run(_fleet.PrepareState("copy"));

        Assert.Contains(findings, finding => finding.Remedy?.Contains("chown", StringComparison.Ordinal) == true);
    }

    private async Task ExpectAsync(int exitCode, string text, string[] arguments, string? typed = null)
    {
        (int code, string output, string error) = await _fleet.RunAsync("office", arguments, typed).WaitAsync(RunbookFleet.HangGuard);
        string printed = $"{output}\n{error}";
        Assert.True(code == exitCode && printed.Contains(text, StringComparison.Ordinal), $"{string.Join(' ', arguments)}: {code}\n{printed}");
    }
}
