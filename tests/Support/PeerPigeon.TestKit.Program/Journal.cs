using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Configuration;

namespace PeerPigeon.TestKit.Program;

/// <summary>The service's own database, with pooled connections and a write-ahead log as EF Core uses them.</summary>
public sealed class Journal : IDisposable
{
    private readonly string _connection;

    public Journal(IConfiguration configuration)
    {
        _connection = configuration.GetConnectionString("Journal") ?? throw new InvalidOperationException("the journal has no connection string");
        Query("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS lines (text TEXT)");
    }

    public void Add(string text) => Query("INSERT INTO lines VALUES ($text)", text);

    public IReadOnlyList<string> Read() => Query("SELECT text FROM lines ORDER BY rowid");

    public void Dispose() => Add("disposed");

    private List<string> Query(string sql, string text = "")
    {
        using SqliteConnection connection = new(_connection);
        connection.Open();
        using SqliteCommand command = new(sql, connection) { Parameters = { new("$text", text) } };
        using SqliteDataReader reader = command.ExecuteReader();
        List<string> rows = [];
        while (reader.Read())
            rows.Add(reader.GetString(0));
        return rows;
    }
}
