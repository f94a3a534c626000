using System.Text;
using Microsoft.Data.Sqlite;
using PeerPigeon.Protocol;

namespace PeerPigeon.Storage;

/// <summary>Finds the head of a durable message whose network name is damaged, which would silently take it out of its queue.</summary>
/// <remarks>
/// A checksum does not cover the name, and SQLite's check notices only a name that breaks the order of the rows. A damaged name occurs once in
/// the file, and is missing from the table <c>queue_networks</c>. Version 0.4.0 ignores that table, so the table alone is no proof.
/// </remarks>
internal static class QueueNetworks
{
    private const string Known = "queue_networks", Heads = QueueTables.Heads, Bodies = QueueTables.Bodies;

    // One index lookup for each name, instead of a scan. The last row is null.
    private const string WithNames = $"WITH RECURSIVE names (name) AS (SELECT min(network) FROM {Heads} "
        + $"UNION ALL SELECT (SELECT min(network) FROM {Heads} WHERE network > name) FROM names WHERE name IS NOT NULL)";

    private const string SelectLoneHeads = $"{WithNames} SELECT CAST(name AS BLOB), number FROM names CROSS JOIN {Heads} "
        + $"ON network = name AND number = (SELECT min(number) FROM {Heads} WHERE network = name) "
        + $"WHERE number = (SELECT max(number) FROM {Heads} WHERE network = name) "
        + $"AND NOT EXISTS (SELECT 1 FROM {Bodies} WHERE network = name) AND NOT EXISTS (SELECT 1 FROM entries WHERE network = name)";

    /// <summary>A salvage does not copy it, because the next write fills it again.</summary>
    public static SqliteTable Table { get; } = new(Known, "network", static _ => false)
    {
        CreateOnDemand = $"CREATE TABLE IF NOT EXISTS {Known} (network TEXT)",
    };

    /// <summary>Lists the networks that have heads now.</summary>
    public static void Update(SqliteConnection connection) => connection.Execute(
        $"{Table.CreateOnDemand}; {WithNames} INSERT INTO {Known} SELECT name FROM names WHERE name IS NOT NULL EXCEPT SELECT network FROM {Known}");

    /// <summary>Reports damaged names, and corrects those that the message's body still has. It never throws for a full disk.</summary>
    public static void Check(SqliteDatabase database, string file, LossReport losses)
    {
        SqliteConnection connection = database.Connection;
        bool hasList = connection.HasTable(Known);
        foreach ((byte[] name, object number) in connection.HasTable(Bodies) ? FindLoneHeads(connection, hasList) : [])
        {
            string? original = FindOriginal(connection, name, number);
            if (original is null && !hasList)
                continue;
            losses.Add($"'{file}' has a damaged network name in row {number} of the durable messages; "
                + (original is null ? "a message may be lost" : "it is corrected, but check the disk"));
            try
            {
                database.Write(() => Correct(connection, name, number, original));
            }
            catch (SqliteException error) when (SqliteFaults.IsOutOfSpace(error))
            {
                // The next start tries again.
            }
        }
    }

    private static List<(byte[] Name, object Number)> FindLoneHeads(SqliteConnection connection, bool hasList)
    {
        using SqliteCommand select =
            connection.Command(SelectLoneHeads + (hasList ? $" AND NOT EXISTS (SELECT 1 FROM {Known} WHERE network = name)" : ""));
        using SqliteDataReader rows = select.ExecuteReader();
        List<(byte[], object)> found = [];
        while (rows.Read())
            found.Add((rows.GetFieldValue<byte[]>(0), rows.GetValue(1)));
        return found;
    }

    // A row must never move to a network that it is not from, so the name may differ in one byte at most, and its body must be waiting there.
    private static string? FindOriginal(SqliteConnection connection, byte[] name, object number)
    {
        if (number is not long row)
            return null;

        using QueueTables tables = new(connection, onHeadsLost: static () => { });
        foreach (NetworkName network in connection.ListNetworks(Bodies))
        {
            byte[] candidate = Encoding.UTF8.GetBytes(network.WireName);
            bool isSimilar = candidate.Length == name.Length && candidate.Zip(name).Count(pair => pair.First != pair.Second) <= 1;
            if (isSimilar && tables.ReadBody(network, row) is not null && tables.ReadHead(network, row) is null)
                return network.WireName;
        }

        return null;
    }

    // A name that cannot be corrected is listed, so that it is reported once.
    private static void Correct(SqliteConnection connection, byte[] name, object number, string? original)
    {
        if (original is null)
        {
            Update(connection);
            return;
        }

        using SqliteCommand update = connection.Command(
            $"UPDATE {Heads} SET network = $original WHERE number = $number AND CAST(network AS BLOB) = $name", "$original", "$number", "$name");
        update.Parameters[0].Value = original;
        update.Parameters[1].Value = number;
        update.Parameters[2].Value = name;
        update.ExecuteNonQuery();
    }
}
