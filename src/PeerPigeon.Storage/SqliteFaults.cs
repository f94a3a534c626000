using Microsoft.Data.Sqlite;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>Classifies SQLite errors, and turns them into messages that say what to do.</summary>
internal static class SqliteFaults
{
    public const int Corrupt = 11;

    private const int Error = 1, Busy = 5, Locked = 6, ReadOnly = 8, InputOutput = 10, Full = 13, CannotOpen = 14, NotADatabase = 26;
    private const int ReadFailed = 266;      // an extended code; on Windows, a bad block causes it
    private const int SharingViolation = unchecked((int)0x8007_0020), LockViolation = unchecked((int)0x8007_0021);

    // The statements of a start are fixed, so a generic error, such as an unknown column, means that the header or the schema is damaged.
    public static bool IsDamageAtStart(SqliteException error) =>
        error.SqliteErrorCode is Corrupt or NotADatabase or Error || IsFailedRead(error);

    public static bool IsFailedRead(SqliteException error) => error.SqliteExtendedErrorCode == ReadFailed;

    /// <summary>Whether another process keeps this one from using the file.</summary>
    public static bool IsInUse(Exception error) => error.GetBaseException()
        is SqliteException { SqliteErrorCode: Busy or Locked } or IOException { HResult: SharingViolation or LockViolation };

    // Some systems report a full disk, or an exceeded quota, as a failed write.
    public static bool IsOutOfSpace(SqliteException error) => error.SqliteErrorCode is Full or InputOutput;

    public static RecordStorageException Unusable(string file, Exception error) => new(Reason(error).WithPrefix($"'{file}' cannot be used: "), error);

    public static Diagnosis NotWritten(string file, Exception error)
    {
        const string Retry = "the next commit retries the write";
        Diagnosis refused = Refused(file, error);
        return refused with { Remedy = refused.Remedy is null ? Retry : $"{refused.Remedy}; {Retry}" };
    }

    public static Diagnosis Refused(string file, Exception error) => Reason(error).WithPrefix($"'{file}' cannot be written: ");

    // SQLite falls back to read-only mode when it cannot open a file for writing.
    private static bool LacksDescriptors(Exception error) =>
        error is SqliteException { SqliteErrorCode: ReadOnly or CannotOpen } ? FileDescriptors.AreExhausted() : FileDescriptors.IsShortage(error);

    private static Diagnosis Reason(Exception error) => (error as SqliteException)?.SqliteErrorCode switch
    {
        Full => new($"there is no room ({error.Message})", "free some disk space, or raise dht.store.file-bytes"),
        _ when LacksDescriptors(error) => new($"{FileDescriptors.Shortage} ({error.Message})", FileDescriptors.Remedy),
        ReadOnly or CannotOpen => new(
            $"the current user cannot write the file or its directory ({error.Message})", "change the permissions, or choose another directory"),
        _ when IsInUse(error) => new(
            $"another process has it open, such as a backup or a virus scanner ({error.Message})", "wait for it, or stop it"),
        Corrupt or NotADatabase => new($"it is damaged ({error.Message})", "restart the peer, which salvages the valid rows"),
        InputOutput => new(
            $"the disk is failing, or the current user cannot write the file ({error.Message})", "check its permissions, then the system log"),
        _ when error is IOException failed && DiskReads.IsBadBlock(failed) =>
            new($"the disk is failing ({error.Message})", "check its connection and the system log"),
        _ => (error.InnerException as RecordStorageException)?.Diagnosis ?? new(error.Message),
    };

    /// <summary>A failed write, whose remedy <see cref="Refused"/> keeps apart.</summary>
    public static IOException Failure(Diagnosis diagnosis, Exception? cause = null) =>
        new(diagnosis.ToString(), new RecordStorageException(diagnosis, cause));
}
