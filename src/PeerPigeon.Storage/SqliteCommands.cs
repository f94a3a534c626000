using System.Globalization;
using Microsoft.Data.Sqlite;
using PeerPigeon.Protocol;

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

    /// <summary>The distinct values in the <c>network</c> column of a table.</summary>
    public static IReadOnlyList<NetworkName> ListNetworks(this SqliteConnection connection, string table)
    {
        // One index lookup for each name, instead of a scan.
        using SqliteCommand next = connection.Command($"SELECT min(network) FROM {table} WHERE network > $network", "$network");
        List<NetworkName> found = [];
        next.Parameters[0].Value = "";
        while (next.ExecuteScalar() is string text && !text.Equals(next.Parameters[0].Value))
        {
            if (NetworkName.TryParse(text, out NetworkName name, out _))
                found.Add(name);
            next.Parameters[0].Value = text;
        }

        return found;
    }

    public static bool HasTable(this SqliteConnection connection, string table)
    {
        using SqliteCommand exists = connection.Command($"SELECT 1 FROM sqlite_schema WHERE name = '{table}'");
        return exists.ExecuteScalar() is not null;
    }

    /// <summary>Runs a pragma, optionally setting its value, and returns its numeric result; 0 if it has none.</summary>
    public static long Pragma(this SqliteConnection connection, string name, long? value = null)
    {
        using SqliteCommand command = connection.Command(
            value is null ? $"PRAGMA {name}" : string.Create(CultureInfo.InvariantCulture, $"PRAGMA {name} = {value}"));
        return command.ExecuteScalar() is long result ? result : 0;
    }
}
