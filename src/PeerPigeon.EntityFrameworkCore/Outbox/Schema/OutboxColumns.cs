using System.Globalization;
using System.Text.RegularExpressions;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Metadata;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Fits values to columns that the application's conventions have shortened. Overriding those would require a migration.</summary>
internal static partial class OutboxColumns
{
    private const string Ellipsis = "...";

    /// <summary>Shortens the text of an error, and replaces the character that PostgreSQL cannot store.</summary>
    public static string FitError<TRow>(DbContext db, string error)
    {
        string text = error.Replace('\0', ' ');
        int limit = LimitOf<TRow>(db, nameof(OutboxMessage.Error));
        if (text.Length <= limit)
            return text;
        int kept = limit - Ellipsis.Length;
        if (kept <= 0)
            return Ellipsis[..limit];
        if (char.IsHighSurrogate(text[kept - 1]))
            kept--;
        return text[..kept] + Ellipsis;
    }

    /// <summary>The JSON of the options, without the trace context if there is no room for it.</summary>
    public static string FitOptions(DbContext db, StoredOptions options)
    {
        string json = options.ToJson();
        return json.Length <= LimitOf<OutboxMessage>(db, nameof(OutboxMessage.Options))
            ? json
            : (options with { TraceParent = null, TraceState = null }).ToJson();
    }

    /// <exception cref="InvalidOperationException">A value is too long for its column.</exception>
    public static void RequireRoom(DbContext db, OutboxMessage row)
    {
        RequireRoom<OutboxMessage>(db, nameof(row.Network), row.Network);
        RequireRoom<OutboxMessage>(db, nameof(row.Addressee), row.Addressee);
        RequireRoom<OutboxMessage>(db, nameof(row.Topic), row.Topic);
        RequireRoom<OutboxMessage>(db, nameof(row.Options), row.Options);
        RequireRoom<OutboxMessage>(db, nameof(row.OrderingKey), row.OrderingKey ?? "");
        RequireRoom<OutboxMessage>(db, nameof(row.Payload), row.Payload.Length);
    }

    /// <inheritdoc cref="RequireRoom(DbContext, OutboxMessage)" />
    public static void RequireRoom<TRow>(DbContext db, string property, string value) =>
        RequireRoom<TRow>(db, property, value.EnumerateRunes().Count());

    /// <inheritdoc cref="RequireRoom(DbContext, OutboxMessage)" />
    public static void RequireRoom<TRow>(DbContext db, string property, int length)
    {
        if (length <= LimitOf<TRow>(db, property))
            return;
        IProperty column = PropertyOf<TRow>(db, property);
        throw new InvalidOperationException(
            $"a value of length {length} does not fit {column.DeclaringType.GetTableName()}.{column.GetColumnName()}, which a convention of "
            + $"{db.GetType().Name}, such as HaveMaxLength or HaveColumnType, has made {column.GetColumnType()}; widen "
            + $"modelBuilder.Entity(\"{typeof(TRow).FullName}\").Property(\"{property}\") after AddMeshOutbox(), and add a migration");
    }

    /// <summary>The limit that the database enforces, in characters or bytes.</summary>
    private static int LimitOf<TRow>(DbContext db, string property)
    {
        // The declared length is no guide: SQLite enforces none, and PostgreSQL has none for binary columns.
        if (db.IsOnSqlite() || !db.Database.IsRelational())
            return int.MaxValue;
        Match length = LengthInType().Match(PropertyOf<TRow>(db, property).GetColumnType());
        return length.Success ? int.Parse(length.Groups["length"].ValueSpan, CultureInfo.InvariantCulture) : int.MaxValue;
    }

    private static IProperty PropertyOf<TRow>(DbContext db, string property) => db.Model.FindEntityType(typeof(TRow))?.GetProperty(property)
        ?? throw Tables.MissingFrom(db, nameof(MeshModelExtensions.AddMeshOutbox));

    [GeneratedRegex(@"\(\s*(?<length>[0-9]{1,9})\b", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex LengthInType();
}
