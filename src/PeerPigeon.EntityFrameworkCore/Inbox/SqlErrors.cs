using System.Data.Common;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Classifies errors by their SQLSTATE, however EF Core has wrapped them.</summary>
internal static class SqlErrors
{
    private const string SerializationFailure = "40001";
    private const string Deadlock = "40P01";
    private const string InFailedTransaction = "25P02";

    /// <summary>Whether the transaction has lost against a concurrent one, and can be repeated.</summary>
    public static bool IsConflict(Exception error) => StateOf(error) is SerializationFailure or Deadlock;

    /// <summary>Whether an earlier error has aborted the transaction.</summary>
    public static bool IsAborted(Exception error) => StateOf(error) == InFailedTransaction;

    private static string? StateOf(Exception error) => (error.GetBaseException() as DbException)?.SqlState;
}
