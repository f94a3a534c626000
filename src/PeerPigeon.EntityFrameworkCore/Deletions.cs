using System.Data.Common;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Use it instead of <c>ExecuteDeleteAsync</c>, for which Oracle's MySQL provider generates SQL that MariaDB 10 refuses.</summary>
internal static partial class Deletions
{
    /// <summary>Deletes rows in one statement.</summary>
    /// <param name="db">The context of the query.</param>
    /// <param name="rows">One table with a condition, and without an order or a limit.</param>
    /// <param name="cancel">Cancels the statement.</param>
    /// <returns>The number of deleted rows.</returns>
    public static Task<int> DeleteAsync<TRow>(this DbContext db, IQueryable<TRow> rows, CancellationToken cancel) =>
        db.Database.ProviderName == "MySql.EntityFrameworkCore" ? DeleteByAliasAsync(db, rows, cancel) : rows.ExecuteDeleteAsync(cancel);

    // "DELETE FROM t AS p" is refused, but all versions of both servers accept "DELETE p FROM t AS p". EF Core still translates the condition.
    private static async Task<int> DeleteByAliasAsync<TRow>(DbContext db, IQueryable<TRow> rows, CancellationToken cancel)
    {
        await using DbCommand query = rows.Select(_ => 1).CreateDbCommand();
        Match select = SelectFromOneTable().Match(query.CommandText);
        if (!select.Success)
            return await rows.ExecuteDeleteAsync(cancel);

        DbParameter[] parameters = [.. query.Parameters.Cast<DbParameter>()];
        query.Parameters.Clear();
        string sql = $"DELETE {select.Groups["alias"]} {select.Groups["rest"]}";

        // EF Core takes the text for a format string.
        string format = sql.Replace("{", "{{", StringComparison.Ordinal).Replace("}", "}}", StringComparison.Ordinal);
        return await db.Database.ExecuteSqlRawAsync(format, parameters, cancel);
    }

    [GeneratedRegex(
        @"\ASELECT 1\s+(?<rest>FROM `[^\n]+` AS (?<alias>`\w+`)[\s\S]*)", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex SelectFromOneTable();
}
