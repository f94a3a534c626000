using System.Globalization;
using PeerPigeon.Benchmarks;
using PeerPigeon.Benchmarks.Ledgers;

CultureInfo.DefaultThreadCurrentCulture = CultureInfo.InvariantCulture;

if (args is ["--serve", var kind])
{
    await Server.RunAsync(kind);
    return 0;
}

if (args is [RoomsBenchmark.PlayersOption])
{
    await RoomsBenchmark.RunPlayersAsync();
    return 0;
}

if (args is ["--client", var product, var url, var serializer, var role])
{
    await ServiceClient.RunAsync(product, url, serializer, isServer: role == "server");
    return 0;
}

if (args is ["--queue-client", var queue, var server, var side, var directory])
{
    await QueueClient.RunAsync(Enum.Parse<QueueProduct>(queue), server, side, directory);
    return 0;
}

if (args is [LedgerLab.ClientOption, var ledgerRole, var connection, var ledgerHub, var ledgerState, var setUp])
{
    await new MeshLedgerClient(ledgerRole, connection, ledgerHub, ledgerState, Enum.Parse<LedgerSetUp>(setUp)).RunAsync();
    return 0;
}

if (args is [PageServer.Option, var pageProduct, var backplane])
{
    await PageServer.RunAsync(Enum.Parse<PageProduct>(pageProduct), backplane);
    return 0;
}

if (args is ["--line-client", var hub, var member, var statePath])
{
    await LineClient.RunAsync(hub, member, statePath);
    return 0;
}

if (args is ["--cluster-node", var name, var seed, var address, var state])
{
    await ClusterNode.RunAsync(name, seed, address, state);
    return 0;
}

if (args is ["--cluster-lab", .. var options])
{
    return options is [] or ["--symmetric"]
        ? await ClusterLab.RunAsync(isSymmetric: options.Length > 0, Console.Out)
        : UsageError($"Unknown argument '{options[0]}'. --cluster-lab takes only --symmetric.");
}

const string Npm = "--npm=", Page = "--page=", Rows = "--rows=", Rounds = "--rounds=";
string? npm = ValueOf(Npm), page = ValueOf(Page);
bool quick = args.Contains("--quick");
string[] known = [.. BenchmarkPage.Sections.Select(section => section.Name), .. Suite.All.Select(benchmark => benchmark.Name)];
string[] names = [.. args.Except(["--quick", "--list", Npm + npm, Page + page, Rows + ValueOf(Rows), Rounds + ValueOf(Rounds)])];
if (names.Except(known).FirstOrDefault() is { } unknown)
{
    return UsageError(
        $"Unknown argument '{unknown}'. Use {string.Join(", ", known)}, --quick, --list, {Rows}A,B, {Rounds}N, {Npm}DIRECTORY or {Page}FILE.");
}

if (args.Contains("--list"))
{
    foreach (Section section in BenchmarkPage.Sections)
    {
        Console.WriteLine($"{section.Name,-12} section of the page: {section.Title}");
        if (section.Rows.Count > 0)
            Console.WriteLine($"{"",-12} {Rows}{string.Join(',', section.Rows)}");
    }

    foreach (Benchmark benchmark in Suite.All)
        Console.WriteLine($"{benchmark.Name,-12} {benchmark.Summary}");
    return 0;
}

Section[] sections = [.. BenchmarkPage.Sections.Where(section => names.Contains(section.Name))];
string[] rows = ValueOf(Rows)?.Split(',') ?? [];
if (rows.Except(sections.SelectMany(section => section.Rows)).FirstOrDefault() is { } unknownRow)
    return UsageError($"No named section has the row '{unknownRow}'. --list shows the rows.");
int rounds = quick ? 1 : RunOptions.DefaultRounds;
if (ValueOf(Rounds) is { } text && (!int.TryParse(text, CultureInfo.InvariantCulture, out rounds) || rounds < 1))
    return UsageError($"--rounds '{text}' must be a number of at least 1.");
RunOptions run = new(quick, npm, rounds, rows);

if (page is not null)
{
    if (names.Length > sections.Length)
        return UsageError("The page has no microbenchmarks. With --page, name only its sections, which --list shows.");
    if (names.Length > 0 && !File.Exists(page))
        return UsageError($"--page '{page}' does not exist, so it has no sections to replace. Remove the names to write a whole page.");
    if (page.Length == 0 || Directory.Exists(page) || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(page))))
        return UsageError($"--page '{page}' must name a file in an existing directory.");
    return await BenchmarkPage.RunAsync(names.Length > 0 ? sections : BenchmarkPage.Sections, run, page, Console.Out) ? 0 : 1;
}

bool runsSuite = names.Length == 0 || names.Length > sections.Length;
if (runsSuite && npm is not null && NodePeer.Fault(npm) is { } fault)
    return UsageError(fault);

bool passed = await BenchmarkPage.RunAsync(sections, run, path: null, Console.Out);
if (runsSuite)
    passed &= await Suite.RunAsync(names, quick, npm, Console.Out);
return passed ? 0 : 1;

string? ValueOf(string option) => args.FirstOrDefault(arg => arg.StartsWith(option, StringComparison.Ordinal))?[option.Length..];

static int UsageError(string message)
{
    Console.Error.WriteLine(message);
    return 2;
}
