using System.Globalization;
using Microsoft.Data.Sqlite;

namespace PeerPigeon.Storage;

/// <summary>Creates and runs SQLite commands.</summary>
internal static class SqliteCommands
{
    /// <summary>Creates a command with named parameters, in the connection's current transaction if there is one.</summary>
    public static SqliteCommand Command(this SqliteConnection connection, string text, params ReadOnlySpan<string> parameters)
    {
        SqliteCommand command = connection.CreateCommand();
        command.CommandText = text;
        foreach (string parameter in parameters)
            command.Parameters.Add(new SqliteParameter { ParameterName = parameter });
        return command;
    }

    public static void Execute(this SqliteConnection connection, string text)
    {
        using SqliteCommand command = connection.Command(text);
        command.ExecuteNonQuery();
    }

    /// <summary>Merges the log into the file, so that the next commits reuse the log instead of growing it. A full disk may prevent that.</summary>
    public static void TryCheckpoint(this SqliteConnection connection)
    {
        try
        {
            connection.Pragma("wal_checkpoint(RESTART)");
        }
        catch (SqliteException error) when (SqliteFaults.IsOutOfSpace(error))
        {
            // The log stays valid, and the caller's next commit reports the lack of space.
        }
    }

    /// <summary>Runs a pragma, optionally setting its value, and returns its numeric result; 0 if it has none.</summary>
    public static long Pragma(this SqliteConnection connection, string name, long? value = null)
    {
        using SqliteCommand command = connection.Command(
            value is null ? $"PRAGMA {name}" : string.Create(CultureInfo.InvariantCulture, $"PRAGMA {name} = {value}"));
        return command.ExecuteScalar() is long result ? result : 0;
    }
}
