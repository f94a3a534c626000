using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using PeerPigeon.TestKit;

namespace Fleet.RealTime;

/// <summary>Offices and shops that run the sample's Program.cs in one managed network.</summary>
internal sealed class Chain : IAsyncDisposable
{
    /// <summary>The name of a spare office that is switched off.</summary>
    public const string Laptop = "laptop";

    /// <summary>Generous enough for a busy machine; only a hang takes this long.</summary>
    public static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(4);

    private const int MaxWarnings = 200;

    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly ConcurrentQueue<string> _warnings = [];
    private readonly ConcurrentDictionary<string, TestMachine> _machines = new(StringComparer.Ordinal);
    private int _replacements;

    public RealTimeWorld World { get; } = new();

    /// <summary>The configuration of the machines that are added from now on.</summary>
    public Dictionary<string, string> Settings { get; } = new(StringComparer.Ordinal) { ["Fleet:RetryDelay"] = "00:00:01" };

    /// <summary>By name, what is wrong with the version that a machine runs from its next start.</summary>
    public ConcurrentDictionary<string, Action<IServiceCollection>?> Defects { get; } = new(StringComparer.Ordinal);

    /// <summary>Whether offices are servers, and shops leaves.</summary>
    public bool HasLeaves { get; init; }

    /// <summary>The names of the offices. The first one is the admin.</summary>
    public List<string> Offices { get; } = [];

    /// <summary>The path of the recovery key.</summary>
    public string RecoveryKey { get; private set; } = "";

    public List<string> Shops { get; } = [];

    /// <summary>The directory that the offices share, which no crash affects.</summary>
    public string OfficeData => Path.Combine(World.Directory, "office-data");

    public Database Ledger => new(Path.Combine(OfficeData, "ledger.db"));

    public string Time => _clock.Elapsed.ToString(@"mm\:ss\.f", CultureInfo.InvariantCulture);

    /// <summary>The last warnings and errors that the machines have logged.</summary>
    public IEnumerable<string> Warnings => _warnings;

    /// <summary>The machine that has a name now.</summary>
    public TestMachine this[string name] => _machines[name];

    public static string StateOf(TestMachine machine) => machine.Settings["PeerPigeon:StatePath"]!;

    public static string DataOf(TestMachine shop) => Path.Combine(shop.Directory, "state-data");

    public static Database JournalOf(TestMachine shop) => new(Path.Combine(DataOf(shop), "shop.db"));

    public async Task<TestMachine> AddOfficeAsync(Action<IServiceCollection>? configure = null)
    {
        string name = $"office-{Offices.Count + 1}";
        TestMachine office = await StartOfficeAsync(name, name, Offices.Count == 0 ? null : await InviteAsync(name, "office"), configure);
        Offices.Add(name);
        return office;
    }

    public async Task AddLaptopAsync()
    {
        TestMachine laptop = await StartOfficeAsync(Laptop, Laptop, await InviteAsync(Laptop, "office"), configure: null);
        await laptop.StopAsync();
    }

    /// <summary>Gives an office's name and roles to a new machine.</summary>
    public async Task ReplaceOfficeAsync(string name, TestMachine admin, Action<IServiceCollection> configure) =>
        await StartOfficeAsync(name, NewMachineName(name), await admin.Mesh.Roster.InviteAsync(name, [], replace: true), configure);

    public async Task<TestMachine> AddShopAsync(Action<IServiceCollection>? configure = null)
    {
        string name = $"shop-{Shops.Count + 1}";
        Shops.Add(name);
        TestMachine shop = await StartShopAsync(name, name, configure, dataFrom: null);
        await shop.Mesh.Roster.WaitUntilAdmittedAsync().WaitAsync(HangGuard);
        return shop;
    }

    /// <summary>Gives a shop's name to a new machine, with an empty disk or with the databases of another. The admin must be running.</summary>
    public Task ReplaceShopAsync(string name, TestMachine? dataFrom = null) => StartShopAsync(name, NewMachineName(name), configure: null, dataFrom);

    public Task WaitUntilAsync(Func<bool> condition) => World.WaitUntilAsync(condition, HangGuard);

    public ValueTask DisposeAsync() => World.DisposeAsync();

    private string NewMachineName(string name) => $"{name}-{Interlocked.Increment(ref _replacements)}";

    private async Task<TestMachine> StartOfficeAsync(string name, string machine, string? invitation, Action<IServiceCollection>? configure)
    {
        TestMachine office = AddMachine(name, machine, "office", "Server");
        office.Settings["Fleet:DataPath"] = OfficeData;
        if (invitation is null)
            File.Copy(office.CreateNetwork("fleet"), RecoveryKey = Path.Combine(World.Directory, "recovery.key"));
        else
            office.Settings["PeerPigeon:Invitation"] = invitation;
        await StartAsync(name, office, configure);
        await office.Mesh.Roster.WaitUntilAdmittedAsync().WaitAsync(HangGuard);
        return office;
    }

    private async Task<TestMachine> StartShopAsync(string name, string machine, Action<IServiceCollection>? configure, TestMachine? dataFrom)
    {
        TestMachine shop = AddMachine(name, machine, "shop", "Leaf");
        foreach (string file in dataFrom is null ? [] : Directory.GetFiles(DataOf(dataFrom)))
            File.Copy(file, Path.Combine(Directory.CreateDirectory(DataOf(shop)).FullName, Path.GetFileName(file)));
        shop.Settings["PeerPigeon:Invitation"] = await InviteAsync(name, "shop", replace: machine != name);
        await StartAsync(name, shop, configure);
        return shop;
    }

    // The admin's snapshot cannot tell whether the name is taken, because it may still be fetching a roster that was damaged.
    private Task<string> InviteAsync(string name, string role, bool replace = false) =>
        this[Offices[0]].Mesh.Roster.InviteAsync(name, [role], replace: replace);

    private TestMachine AddMachine(string name, string machineName, string role, string nodeType)
    {
        TestMachine machine = World.AddMachine(machineName);
        foreach ((string key, string value) in Settings)
            machine.Settings[key] = value;
        machine.Settings["Fleet:Role"] = role;
        machine.Settings["PeerPigeon:Name"] = name;
        machine.Settings["PeerPigeon:EnableDetailedErrors"] = "true";
        machine.Settings["PeerPigeon:NodeType"] = HasLeaves ? nodeType : "Member";
        return machine;
    }

    private async Task StartAsync(string name, TestMachine machine, Action<IServiceCollection>? configure)
    {
        await machine.StartAsync<Program>(services =>
        {
            WarningLog log = new(warning => OnWarning(machine, warning));
            services.AddSingleton(machine.Time).AddSingleton(log).AddLogging(logging => logging.ClearProviders().AddProvider(log));
            configure?.Invoke(services);
            Defects.GetValueOrDefault(name)?.Invoke(services);
        });
        _machines[name] = machine;
    }

    private void OnWarning(TestMachine machine, string warning)
    {
        _warnings.Enqueue($"{Time} {machine.Name} {warning}");
        if (_warnings.Count > MaxWarnings)
            _warnings.TryDequeue(out _);
    }
}
