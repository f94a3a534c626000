using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Microsoft.Data.Sqlite;

namespace PeerPigeon.TestKit.Tests.VirtualHosting;

public sealed class TestDatabaseTests : IDisposable
{
    private const string Insert = "INSERT INTO sales VALUES (1)";

    private readonly TestWorld _world = new(seed: 1);
    private readonly TestDatabase _database;
    private readonly TestHost _holder;

    public TestDatabaseTests()
    {
        _database = _world.AddDatabase();
        Execute("CREATE TABLE sales (cents INTEGER)");
        _holder = _world.AddHost("holder", _ => { });
    }

    private long Sales => (long)Execute("SELECT COUNT(*) FROM sales")!;

    public void Dispose() => _world.Dispose();

    [Fact]
    public void Writer_waits_for_a_transaction_in_virtual_time_and_a_reader_does_not()
    {
        HoldTransaction(TimeSpan.FromSeconds(20));

        Task write = _world.Begin(() => ExecuteAsync($"SELECT 1; {Insert}"));
        Assert.Equal(0L, _world.Run(() => ExecuteAsync("SELECT COUNT(*) FROM sales; -- reads")));
        _world.Advance(TimeSpan.FromSeconds(18));
        Assert.False(write.IsCompleted);
        _world.Run(() => write);

        Assert.Equal(2, Sales);
    }

    [Fact]
    public void Wait_for_the_lock_ends_at_the_timeout_of_the_command()
    {
        HoldTransaction(TimeSpan.FromMinutes(1));

        SqliteException error = Assert.Throws<SqliteException>(() => _world.Run(() => ExecuteAsync(Insert)));

        Assert.Equal(5, error.SqliteErrorCode);
        Assert.Equal(31, (int)_world.Runtime.Elapsed.TotalSeconds);
    }

    [Fact]
    public void Crash_rolls_back_the_open_transaction_and_keeps_what_was_committed()
    {
        _world.Run(() => _holder.Begin(_ => ExecuteAsync(Insert)));
        HoldTransaction(TimeSpan.FromSeconds(20));

        _holder.Crash();
        _world.Run(() => ExecuteAsync(Insert), TimeSpan.FromSeconds(1));
        _world.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal(2, Sales);
    }

    [Fact]
    public void Synchronous_write_that_would_wait_fails_the_test_with_its_remedy()
    {
        HoldTransaction(TimeSpan.FromSeconds(20));

        Assert.Throws<SqliteException>(() => Execute(Insert));

        InvalidOperationException error = Assert.Throws<InvalidOperationException>(() => _world.Advance(TimeSpan.Zero));
        Assert.Contains("SaveChangesAsync", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Shared_connection_fails_the_test_with_its_remedy(bool isDisposedBetween)
    {
        using DbConnection shared = _database.CreateConnection();
        using DbCommand first = CommandOf(shared, Insert), second = CommandOf(shared, Insert);
        if (isDisposedBetween)
            shared.Dispose();

        InvalidOperationException error = Assert.Throws<InvalidOperationException>(() => _world.Run(async () =>
        {
            await shared.OpenAsync();
            await Task.WhenAll(first.ExecuteNonQueryAsync(), isDisposedBetween ? Task.CompletedTask : second.ExecuteNonQueryAsync());
        }));

        Assert.Contains("share a connection", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Scenario_finds_two_writes_that_belong_in_one_transaction()
    {
        TestScenario scenario = new("two-writes") { Seeds = 3, Faults = FaultKinds.Crash, ReportDirectory = Path.GetTempPath() };

        ScenarioFailedException failure = Assert.Throws<ScenarioFailedException>(() => scenario.Run(run =>
        {
            TestDatabase database = run.World.AddDatabase();
            Execute("CREATE TABLE sales (cents INTEGER)", database);
            TestHost host = run.World.AddHost("shop", _ => { });
            run.Every(TimeSpan.FromSeconds(1), () =>
            {
                if (host.IsRunning)
                    _ = host.Begin(_ => TransferAsync());
            });
            run.Eventually("the books balance", () => Execute("SELECT SUM(cents) FROM sales", database) is 0L);

            async Task TransferAsync()
            {
                await ExecuteAsync(Insert, database);
                await ExecuteAsync("INSERT INTO sales VALUES (-1)", database);
            }
        }));

        File.Delete(failure.TimelinePath!);
        Assert.Contains("commit", Assert.Single(failure.Faults), StringComparison.Ordinal);
    }

    [Fact]
    public void Disposing_the_world_deletes_the_file()
    {
        TestWorld world = new();
        using DbConnection connection = world.AddDatabase().CreateConnection();
        connection.Open();

        world.Dispose();

        Assert.False(Directory.Exists(Path.GetDirectoryName(connection.DataSource)));
    }

    [SuppressMessage("Security", "CA2100", Justification = "The statements are constants of the tests.")]
    private static DbCommand CommandOf(DbConnection connection, string sql)
    {
        DbCommand command = connection.CreateCommand();
        command.CommandText = sql;
        return command;
    }

    private void HoldTransaction(TimeSpan time)
    {
        _ = _holder.Begin(async _ =>
        {
            await using DbConnection connection = _database.CreateConnection();
            await connection.OpenAsync();
            await using DbTransaction transaction = await connection.BeginTransactionAsync();
            await using DbCommand command = CommandOf(connection, Insert);
            await command.ExecuteNonQueryAsync();
            await Task.Delay(time, _world.Time);      // keeps the lock, in virtual time
            await transaction.CommitAsync();
        });
        _world.Advance(TimeSpan.FromSeconds(1));
    }

    private object? Execute(string sql, TestDatabase? database = null)
    {
        using DbConnection connection = (database ?? _database).CreateConnection();
        connection.Open();
        using DbCommand command = CommandOf(connection, sql);
        return command.ExecuteScalar();
    }

    private async Task<object?> ExecuteAsync(string sql, TestDatabase? database = null)
    {
        await using DbConnection connection = (database ?? _database).CreateConnection();
        await connection.OpenAsync();
        await using DbCommand command = CommandOf(connection, sql);
        return await command.ExecuteScalarAsync();
    }
}
