using System.Globalization;
using PeerPigeon.Benchmarks;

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

if (args is ["--client", var product, var url, var role])
{
    await ServiceClient.RunAsync(product, url, isServer: role == "server");
    return 0;
}

if (args is ["--queue-client", var queue, var server, var side, var directory])
{
    await QueueClient.RunAsync(queue, server, isReceiver: side == QueueClient.Receiver, directory);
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

const string Npm = "--npm=", Page = "--page=";
string? npm = ValueOf(Npm), page = ValueOf(Page);
bool quick = args.Contains("--quick");
string[] known = [.. BenchmarkPage.Sections.Select(section => section.Name), .. Suite.All.Select(benchmark => benchmark.Name)];
string[] names = [.. args.Except(["--quick", "--list", Npm + npm, Page + page])];
if (names.Except(known).FirstOrDefault() is { } unknown)
    return UsageError($"Unknown argument '{unknown}'. Use {string.Join(", ", known)}, --quick, --list, {Npm}DIRECTORY or {Page}FILE.");

if (args.Contains("--list"))
{
    foreach (Section section in BenchmarkPage.Sections)
        Console.WriteLine($"{section.Name,-12} section of the page: {section.Title}");
    foreach (Benchmark benchmark in Suite.All)
        Console.WriteLine($"{benchmark.Name,-12} {benchmark.Summary}");
    return 0;
}

if (page is not null)
{
    if (names.Length > 0)
        return UsageError($"--page runs all sections. Remove either --page or '{names[0]}'.");
    if (page.Length == 0 || Directory.Exists(page) || !Directory.Exists(Path.GetDirectoryName(Path.GetFullPath(page))))
        return UsageError($"--page '{page}' must name a file in an existing directory.");
    return await BenchmarkPage.RunAsync(BenchmarkPage.Sections, quick, npm, page, Console.Out) ? 0 : 1;
}

Section[] sections = [.. BenchmarkPage.Sections.Where(section => names.Contains(section.Name))];
bool runsSuite = names.Length == 0 || names.Length > sections.Length;
if (runsSuite && npm is not null && NodePeer.Fault(npm) is { } fault)
    return UsageError(fault);

bool passed = await BenchmarkPage.RunAsync(sections, quick, npm, path: null, Console.Out);
if (runsSuite)
    passed &= await Suite.RunAsync(names, quick, npm, Console.Out);
return passed ? 0 : 1;

string? ValueOf(string option) => args.FirstOrDefault(arg => arg.StartsWith(option, StringComparison.Ordinal))?[option.Length..];

static int UsageError(string message)
{
    Console.Error.WriteLine(message);
    return 2;
}
