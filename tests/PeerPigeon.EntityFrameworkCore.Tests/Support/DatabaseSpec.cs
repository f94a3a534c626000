using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.TestKit;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>A fixture for sites and their databases. The databases are outside the machines, so they survive every crash.</summary>
public abstract class DatabaseSpec(Postgres postgres) : IAsyncLifetime, IClassFixture<Postgres>
{
    // Generous enough for a busy machine; only a hang takes this long.
    internal static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(2);

    private readonly List<Site> _sites = [];
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-ef-").FullName;
    private RealTimeWorld? _world;

    /// <summary>Set while <see cref="MariaDbTests"/> runs a test of this class.</summary>
    internal MariaDb? MariaDb { get; set; }

    protected RealTimeWorld World => _world ??= new();

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        if (_world is not null)
            await _world.DisposeAsync();
        foreach (string file in Directory.GetFiles(_directory, "*.db"))
        {
            await using SqliteConnection pooled = new($"Data Source={file}");
            SqliteConnection.ClearPool(pooled);
        }

        Directory.Delete(_directory, recursive: true);
    }

    protected async Task<Database> NewDatabaseAsync(Provider provider = Provider.Sqlite, Func<DbContextOptions<Store>, Store>? newContext = null)
    {
        string connection = provider switch
        {
            Provider.Sqlite => $"Data Source={Path.Combine(_directory, $"{Guid.NewGuid()}.db")}",
            Provider.Postgres => await postgres.NewDatabaseAsync(),
            _ => await MariaDb!.NewDatabaseAsync(),
        };
        Database database = new(provider, connection, newContext);
        await using Store db = database.Open();
        await db.Database.EnsureCreatedAsync();
        return database;
    }

    protected async Task<(Database, CommandCounter)> NewCountedDatabaseAsync(Provider provider)
    {
        CommandCounter commands = new();
        Database database = await NewDatabaseAsync(
            provider, options => new Store(new DbContextOptionsBuilder<Store>(options).AddInterceptors(commands).Options));
        return (database, commands);
    }

    /// <summary>Adds a site that has not started yet.</summary>
    protected Site AddSite(string name, Database database)
    {
        Site site = new(World.AddMachine(name), database);
        site.Machine.Settings["PeerPigeon:NetworkName"] = "chain";
        site.Machine.Settings["PeerPigeon:AllowGlobalFallback"] = "false";
        _sites.Add(site);
        return site;
    }

    protected async Task<Site> StartSiteAsync(string name, Provider provider = Provider.Sqlite, Database? database = null)
    {
        Site site = AddSite(name, database ?? await NewDatabaseAsync(provider));
        await site.StartAsync();
        return site;
    }

    protected async Task UntilAsync(Func<bool> condition)
    {
        try
        {
            await World.WaitUntilAsync(condition, HangGuard);
        }
        catch (TimeoutException)
        {
            Assert.Fail(string.Join('\n', DescribeState()));
        }
    }

    /// <summary>What explains a wait that has timed out.</summary>
    protected virtual IEnumerable<string> DescribeState() => _sites.SelectMany(site => site.Warnings.TakeLast(10).Select(warning => warning.Text)
        .Concat(site.Database.Outbox.Take(10).Select(row => $"{site.Machine.Name} {row.Sequence} {row.State} {row.Error}")));

    protected Task UntilStatesAsync(Site site, params OutboxState[] states) =>
        UntilAsync(() => site.Database.Outbox.Select(row => row.State).SequenceEqual(states));

    protected Task UntilEmptyAsync(Site site) => UntilAsync(() => !site.Database.Use(db => db.Set<OutboxMessage>().Any()));
}
