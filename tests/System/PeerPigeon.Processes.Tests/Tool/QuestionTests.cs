namespace PeerPigeon.Processes.Tests;

/// <summary>A real shell at a terminal, because only its job control tells a typed command from a script.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
[Trait("Tier", "Commit")]
public sealed class QuestionTests : IDisposable
{
    private const string Question = "[y/N]";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pigeon-question");

    public void Dispose() => _folder.Delete(recursive: true);

    [LinuxFact("script of util-linux")]
    public async Task Typed_import_asks_before_it_overwrites_shared_data_and_a_script_at_the_same_terminal_does_not()
    {
        await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0", "--no-stun");
        await using PigeonProcess office = await PigeonProcess.ReadyAsync(
            "join", (string)hub.Events[0]["listen"]![0]!, "--network", "chain", "--no-fallback", "--link", "direct", "--http", "0");
        string store = $"dotnet '{Path.Combine(AppContext.BaseDirectory, "pigeon.dll")}' store";
        await File.WriteAllTextAsync(Path.Combine(_folder.FullName, "deploy.sh"), $"""
            set -e
            {store} put price 2 --space shared
            {store} export prices.jsonl
            {store} put price 1 --space shared
            {store} import prices.jsonl
            {store} put price 3 --space shared
            echo deployed
            """);
        await using Pty terminal = new($"PIGEON_NODE={office.Events[0]["http"]} bash --norc --noediting -i", _folder.FullName);

        await terminal.TypeAsync("sh deploy.sh\n");
        await terminal.ShowsAsync("deployed", TestTimeouts.Start);
        Assert.Contains("1 imported", terminal.Shown, StringComparison.Ordinal);
        Assert.DoesNotContain(Question, terminal.Shown, StringComparison.Ordinal);

        await terminal.TypeAsync($"{store} import prices.jsonl\n");
        await terminal.ShowsAsync(Question, TestTimeouts.Start);
        await terminal.TypeAsync("n\n");
        await terminal.ShowsAsync("nothing was changed", TestTimeouts.Event);
    }
}
