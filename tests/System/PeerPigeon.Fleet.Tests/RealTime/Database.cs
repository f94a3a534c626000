using Microsoft.Data.Sqlite;

namespace Fleet.RealTime;

internal sealed record Sale(string Shop, string Receipt, decimal Amount);

/// <summary>Reads a database of the sample with plain SQL, so that no code of the sample judges itself.</summary>
internal sealed class Database(string path)
{
    /// <summary>All rows of a ledger.</summary>
    public List<Sale> ReadBookings() =>
        Query("SELECT Shop, Receipt, Amount FROM Bookings", row => new Sale(row.GetString(0), row.GetString(1), row.GetDecimal(2)));

    /// <summary>The receipts that wait in a shop's outbox.</summary>
    public List<string> ReadOutbox() =>
        Query("SELECT Receipt FROM Sales WHERE OutboxId IN (SELECT Id FROM PeerPigeonOutbox)", row => row.GetString(0));

    public List<T> Query<T>(string sql, Func<SqliteDataReader, T> read)
    {
        SqliteConnectionStringBuilder options = new() { DataSource = path, Mode = SqliteOpenMode.ReadWrite, Pooling = false };
        using SqliteConnection connection = new(options.ToString());
        connection.Open();
        using SqliteCommand command = new(sql, connection);
        using SqliteDataReader reader = command.ExecuteReader();
        List<T> rows = [];
        while (reader.Read())
            rows.Add(read(reader));
        return rows;
    }
}
