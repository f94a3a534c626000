using System.Data.Common;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Classifies errors by their SQLSTATE, however EF Core has wrapped them.</summary>
internal static class SqlErrors
{
    private const string SerializationFailure = "40001";
    private const string Deadlock = "40P01";
    private const string InFailedTransaction = "25P02";
    private const string UndefinedTable = "42P01";
    private const string UniqueViolation = "23505";

    /// <summary>Whether the transaction has lost against a concurrent one, and can be repeated.</summary>
    public static bool IsConflict(Exception error) => StateOf(error) is SerializationFailure or Deadlock;

    /// <summary>Whether an earlier error has aborted the transaction.</summary>
    public static bool IsAborted(Exception error) => StateOf(error) == InFailedTransaction;

    public static bool IsDuplicateKey(Exception error) => StateOf(error) == UniqueViolation;

    /// <summary>Whether a table or its schema does not exist. SQLite has no code for that.</summary>
    public static bool IsMissingTable(DbException error) =>
        error.SqlState == UndefinedTable || error.Message.Contains("no such table", StringComparison.Ordinal);

    private static string? StateOf(Exception error) => (error.GetBaseException() as DbException)?.SqlState;
}
