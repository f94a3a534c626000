using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;

namespace PeerPigeon.Storage;

/// <summary>Checks that the native SQLite library works on this machine.</summary>
internal static class SqliteNative
{
    /// <exception cref="RecordStorageException">It cannot be loaded.</exception>
    public static void Require()
    {
        try
        {
            using SqliteConnection connection = new();
            _ = connection.ServerVersion;
        }
        catch (Exception error) when (error.GetBaseException() is DllNotFoundException or BadImageFormatException or EntryPointNotFoundException)
        {
            throw new RecordStorageException(
                "the SQLite library cannot be loaded",
                $"deploy e_sqlite3 for {RuntimeInformation.RuntimeIdentifier} with the program"
                    + $"{(OperatingSystem.IsLinux() ? ", on a system with glibc 2.28 or later, or with musl" : "")}. "
                    + error.GetBaseException().Message.ReplaceLineEndings(" "),
                error);
        }
    }

    /// <summary>Creates a database as a peer does, and deletes it.</summary>
    /// <exception cref="RecordStorageException">The library cannot be loaded, or the file system does not support it.</exception>
    public static void Probe(string file)
    {
        try
        {
            RecordFile.Open(file, new(), new(file, static _ => { })).Dispose();
        }
        finally
        {
            File.Delete(file);
            File.Delete(LogFile.PathOf(file));
        }
    }
}
