using System.Data.Common;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Classifies errors by their SQLSTATE, or by their number if the driver has none, however EF Core has wrapped them.</summary>
internal static class SqlErrors
{
    private const string SerializationFailure = "40001";
    private const string Deadlock = "40P01";
    private const string DuplicateColumn = "42701";
    private const string DuplicateObject = "42710";
    private const string DuplicateTable = "42P07";
    private const string InFailedTransaction = "25P02";
    private const string ProtocolViolation = "08P01";
    private const string UndefinedDatabase = "3D000";
    private const string UndefinedTable = "42P01";
    private const string UniqueViolation = "23505";

    // Each server has two drivers, whose exceptions have the same name. This package references none of them.
    private const string SqlServer = "SqlException";
    private const string MySql = "MySqlException";

    /// <summary>Whether the transaction has lost against a concurrent one, and can be repeated.</summary>
    public static bool IsConflict(Exception error) => StateOf(error) is SerializationFailure or Deadlock;

    /// <summary>Whether an earlier error has aborted the transaction.</summary>
    public static bool IsAborted(Exception error) => StateOf(error) == InFailedTransaction;

    public static bool IsDuplicateKey(Exception error) => StateOf(error) == UniqueViolation;

    /// <summary>Whether the server has answered that a table, its schema or its database does not exist. SQLite has no code for that.</summary>
    public static bool IsMissingStore(DbException error) =>
        StateOf(error) is UndefinedTable or UndefinedDatabase || error.Message.Contains("no such table", StringComparison.Ordinal);

    /// <summary>Whether a table, a column or an index could not be added because it exists, or is being added by another connection.</summary>
    public static bool AlreadyExists(DbException error) => StateOf(error) is DuplicateTable or DuplicateColumn or DuplicateObject or UniqueViolation
        || NumberOf(error) is (SqlServer, 1913 or 2705 or 2714) or (MySql, 1050 or 1060 or 1061)
        || error.Message.Contains("already exists", StringComparison.Ordinal)
        || error.Message.Contains("duplicate column name", StringComparison.Ordinal);

    /// <summary>Whether it is the error that PgBouncer or SQL Server gives both for a database that is gone and for one that is down.</summary>
    public static bool MayBeMissingDatabase(Exception error) => StateOf(error) == ProtocolViolation || NumberOf(error) is (SqlServer, 4060);

    private static (string Driver, object? Number) NumberOf(Exception error)
    {
        Exception cause = error.GetBaseException();
        Type type = cause.GetType();
        return (type.Name, type.Name is SqlServer or MySql ? type.GetProperty("Number")?.GetValue(cause) : null);
    }

    /// <summary>The SQLSTATE that PostgreSQL, or its pooler, would report.</summary>
    private static string? StateOf(Exception error)
    {
        if (error.GetBaseException() is not DbException cause)
            return null;
        return NumberOf(cause) switch
        {
            (SqlServer, 1205) or (MySql, 1213) => Deadlock,
            (SqlServer, 3960) or (MySql, 1020) => SerializationFailure,      // A row has changed since the snapshot.
            (SqlServer, 2601 or 2627) or (MySql, 1062) => UniqueViolation,
            (SqlServer, 208) or (MySql, 1146) => UndefinedTable,
            (MySql, 1049) => UndefinedDatabase,
            _ => cause.SqlState,
        };
    }
}
