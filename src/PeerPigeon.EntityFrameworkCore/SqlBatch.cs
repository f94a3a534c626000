using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Storage;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Statements that share a round trip, in the context's transaction. EF Core logs and intercepts them like its own.</summary>
internal sealed class SqlBatch(DbContext db)
{
    private readonly IRelationalCommandBuilder _command = db.GetService<IRelationalCommandBuilderFactory>().Create();
    private readonly Dictionary<string, object?> _values = new(StringComparer.Ordinal);

    private RelationalCommandParameterObject Arguments =>
        new(db.GetService<IRelationalConnection>(), _values, readerColumns: null, db, db.GetService<IRelationalCommandDiagnosticsLogger>());

    public void Add(string statement) => _command.Append(statement).AppendLine(";");

    /// <returns>The placeholder of a new parameter.</returns>
    public string Bind(SqlColumn column, object? value) => Bind(column.Mapping, column.Property.IsNullable, value);

    /// <inheritdoc cref="Bind(SqlColumn, object?)" />
    public string Bind(long value) => Bind(db.GetService<IRelationalTypeMappingSource>().GetMapping(typeof(long)), isNullable: false, value);

    /// <returns>The placeholders of new parameters, separated by commas.</returns>
    public string BindAll<T>(SqlColumn column, IEnumerable<T> values) => string.Join(", ", values.Select(value => Bind(column, value)));

    /// <returns>A reader with a result for each statement that returns rows.</returns>
    public Task<RelationalDataReader> ReadAsync(CancellationToken cancel) => _command.Build().ExecuteReaderAsync(Arguments, cancel);

    /// <returns>The number of changed rows.</returns>
    public Task<int> ExecuteAsync(CancellationToken cancel) => _command.Build().ExecuteNonQueryAsync(Arguments, cancel);

    private string Bind(RelationalTypeMapping mapping, bool isNullable, object? value)
    {
        string name = $"@p{_values.Count}";
        _values.Add(name, value);
        _command.AddParameter(name, name, mapping, isNullable);
        return name;
    }
}
