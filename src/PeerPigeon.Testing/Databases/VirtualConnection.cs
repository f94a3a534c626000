using System.Data;
using System.Data.Common;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace PeerPigeon.TestKit;

/// <summary>A connection to a <see cref="TestDatabase"/>. It waits for the write lock before SQLite would, which blocks the only thread.</summary>
/// <param name="owner">The process whose crash closes it.</param>
internal sealed class VirtualConnection(TestDatabase database, RuntimeTaskScheduler owner) : SqliteConnection(database.ConnectionString)
{
    private const string BeginWriting = "BEGIN IMMEDIATE";

    private static readonly TimeSpan LockPoll = TimeSpan.FromMilliseconds(10);

    private bool _isClosing;
    private bool _isDisposed;
    private bool _isWaiting;

    public bool IsAbandoned => owner.HasEnded;

    private bool IsInTransaction => Handle is { } handle && raw.sqlite3_get_autocommit(handle) == 0;

    private string OwnerName => owner.Name ?? "the test";

    private TimeProvider Time => database.Runtime.TimeProvider;

    public override void Open()
    {
        ThrowIfAbandoned();
        if (State == ConnectionState.Open)
            return;
        if (_isDisposed)
            RefuseSharing();
        base.Open();
        database.OnOpened(this);

        // Only simulated processes crash, so nothing has to reach the disk.
        SqliteException.ThrowExceptionForRC(raw.sqlite3_exec(Handle, "PRAGMA synchronous = OFF"), Handle);
        raw.sqlite3_commit_hook(Handle, OnCommitting, v: null);
    }

    public override void Close()
    {
        // The handle returns to a pool.
        if (Handle is { } handle)
            raw.sqlite3_commit_hook(handle, f: null, v: null);
        _isClosing = true;
        database.OnClosed(this);
        base.Close();
        _isClosing = false;
    }

    public override SqliteCommand CreateCommand() =>
        new Command(this) { Connection = this, CommandTimeout = DefaultTimeout, Transaction = Transaction };

    protected override async ValueTask<DbTransaction> BeginDbTransactionAsync(IsolationLevel isolationLevel, CancellationToken cancellationToken)
    {
        await WaitForTurnAsync(BeginWriting, DefaultTimeout, cancellationToken);
        return await base.BeginDbTransactionAsync(isolationLevel, cancellationToken);
    }

    protected override void Dispose(bool disposing)
    {
        _isDisposed = true;
        base.Dispose(disposing);
    }

    private static SqliteException Locked() => new("SQLite Error 5: 'database is locked'.", raw.SQLITE_BUSY);

    /// <returns>0, which lets the commit go on.</returns>
    private int OnCommitting(object state)
    {
        owner.OnCommit?.Invoke();
        return 0;
    }

    /// <param name="timeoutSeconds">0 for no limit.</param>
    private async Task WaitForTurnAsync(string sql, int timeoutSeconds, CancellationToken cancel)
    {
        // Outside the world's calls, nothing would advance the time.
        if (!database.Runtime.Thread.IsInside)
            return;
        if (_isWaiting)
            RefuseSharing();
        _isWaiting = true;
        try
        {
            long began = Time.GetTimestamp();
            await DelayAsync(TestDatabase.Latency, cancel);
            while (IsBlocked(sql))
            {
                if (timeoutSeconds > 0 && Time.GetElapsedTime(began).TotalSeconds >= timeoutSeconds)
                    throw Locked();
                await DelayAsync(LockPoll, cancel);
            }
        }
        finally
        {
            _isWaiting = false;
        }
    }

    // Retries would hide the errors that follow from it.
    private void RefuseSharing() => database.Runtime.Thread.Fail(
        $"several contexts of {OwnerName} share a connection (seed {database.Runtime.Seed}). Call CreateConnection for each one, as in the "
        + "callback of AddDbContext. A pool or a factory of contexts runs its callback only once, so register it with AddDbContext in the test, "
        + "and give IDbContextFactory an implementation that builds new options for each context.");

    // After ConfigureAwait(false), a method may have left the scheduler that would drop it at a crash.
    private async Task DelayAsync(TimeSpan delay, CancellationToken cancel)
    {
        await Task.Delay(delay, Time, cancel);
        if (IsAbandoned)
            await new TaskCompletionSource().Task;
    }

    private void BeforeExecuting(string sql)
    {
        if (_isClosing)
            return;
        ThrowIfAbandoned();
        if (IsBlocked(sql))
        {
            database.Runtime.Thread.Fail(
                $"{OwnerName} has made a synchronous write while another connection is in a transaction (seed {database.Runtime.Seed}). "
                + "Waiting would block the world's only thread; use the asynchronous method, such as SaveChangesAsync, inside the world.");
            throw Locked();
        }

        if (database.Writer is not { IsInTransaction: true })
            database.Writer = this;
    }

    private void ThrowIfAbandoned()
    {
        if (IsAbandoned)
            throw new OperationCanceledException($"{OwnerName} has ended, and its connections with it");
    }

    private bool IsBlocked(string sql)
    {
        database.CloseAbandoned();
        return database.Writer is { IsInTransaction: true } writer && writer != this && Handle is not null && Writes(sql);
    }

    private bool Writes(string sql)
    {
        while (sql.Length > 0 && raw.sqlite3_prepare_v2(Handle, sql, out sqlite3_stmt statement, out sql) == raw.SQLITE_OK)
        {
            using (statement)
            {
                if (!statement.IsInvalid && raw.sqlite3_stmt_readonly(statement) == 0)
                    return true;
            }
        }

        return false;
    }

    private sealed class Command(VirtualConnection connection) : SqliteCommand
    {
        // Every other way to run a command ends here.
        public override SqliteDataReader ExecuteReader(CommandBehavior behavior)
        {
            connection.BeforeExecuting(CommandText);
            return base.ExecuteReader(behavior);
        }

        public override async Task<SqliteDataReader> ExecuteReaderAsync(CommandBehavior behavior, CancellationToken cancellationToken)
        {
            await WaitForTurnAsync(cancellationToken);
            return await base.ExecuteReaderAsync(behavior, cancellationToken);
        }

        public override async Task<int> ExecuteNonQueryAsync(CancellationToken cancellationToken)
        {
            await WaitForTurnAsync(cancellationToken);
            return await base.ExecuteNonQueryAsync(cancellationToken);
        }

        public override async Task<object?> ExecuteScalarAsync(CancellationToken cancellationToken)
        {
            await WaitForTurnAsync(cancellationToken);
            return await base.ExecuteScalarAsync(cancellationToken);
        }

        private Task WaitForTurnAsync(CancellationToken cancel) => connection.WaitForTurnAsync(CommandText, CommandTimeout, cancel);
    }
}
