using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Counts the SQL commands of a host, and the polls among them, by which a test measures time.</summary>
public sealed class CommandCounter : DbCommandInterceptor
{
    private readonly Lock _gate = new();
    private (int All, int Polls) _counts;

    public (int All, int Polls) Counts
    {
        get
        {
            lock (_gate)
                return _counts;
        }
    }

    public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default)
    {
        string sql = command.CommandText.Replace("\"", "", StringComparison.Ordinal).Replace("`", "", StringComparison.Ordinal);
        if (sql.EndsWith("GROUP BY p.Network, p.State", StringComparison.Ordinal))
        {
            lock (_gate)
                _counts.Polls++;
        }

        return new(result);
    }

    public override DbCommand CommandCreated(CommandEndEventData eventData, DbCommand result)
    {
        lock (_gate)
            _counts.All++;
        return result;
    }
}
