using System.Data.Common;
using Microsoft.Data.Sqlite;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.TestKit;

namespace Fleet.RealTime.Drill;

/// <summary>Makes the ledger's file fail like a database server, for one run of an office.</summary>
internal sealed class LedgerConnection : DbConnectionInterceptor, IDisposable
{
    public const string Refused = "the database server refuses connections";

    private readonly TaskCompletionSource _exited = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isDown;
    private bool _hangsNext;

    public static void Install(IServiceCollection services) =>
        services.AddSingleton<LedgerConnection>().InterceptDatabase(provider => provider.GetRequiredService<LedgerConnection>());

    public static LedgerConnection Of(TestMachine office) => office.Services.GetRequiredService<LedgerConnection>();

    public void SetDown(bool isDown) => _isDown = isDown;

    /// <summary>Makes the next connection ignore its token, and hang for as long as the process runs.</summary>
    public void HangOnce() => Volatile.Write(ref _hangsNext, true);

    public override async ValueTask<InterceptionResult> ConnectionOpeningAsync(
        DbConnection connection, ConnectionEventData eventData, InterceptionResult result, CancellationToken cancellationToken = default)
    {
        if (Interlocked.Exchange(ref _hangsNext, false))
            await _exited.Task;
        return _isDown ? throw new SqliteException(Refused, SQLitePCL.raw.SQLITE_CANTOPEN) : result;
    }

    public void Dispose() => _exited.TrySetCanceled();
}
