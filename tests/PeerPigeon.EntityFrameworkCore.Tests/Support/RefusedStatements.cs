using System.Data.Common;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore.Diagnostics;

namespace PeerPigeon.EntityFrameworkCore.Tests;

/// <summary>Fails the asynchronous statements that match a pattern, as a missing right or a trigger would.</summary>
public sealed class RefusedStatements : DbCommandInterceptor
{
    public const string Reason = "permission denied";

    private volatile string? _pattern;

    /// <summary>A regular expression for the SQL without its quotes; null refuses nothing.</summary>
    public string? Pattern
    {
        get => _pattern;
        set => _pattern = value;
    }

    public override ValueTask<InterceptionResult<DbDataReader>> ReaderExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<DbDataReader> result, CancellationToken cancellationToken = default) =>
        Check(command, result);

    public override ValueTask<InterceptionResult<int>> NonQueryExecutingAsync(
        DbCommand command, CommandEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default) =>
        Check(command, result);

    private ValueTask<T> Check<T>(DbCommand command, T result)
    {
        string sql = command.CommandText.Replace("\"", "", StringComparison.Ordinal);
        bool isRefused = Pattern is { } pattern && Regex.IsMatch(sql, pattern, RegexOptions.Singleline, Regex.InfiniteMatchTimeout);
        return isRefused ? throw new InvalidOperationException(Reason) : new(result);
    }
}
