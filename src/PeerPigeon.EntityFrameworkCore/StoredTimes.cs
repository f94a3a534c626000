using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Metadata.Builders;
using Microsoft.EntityFrameworkCore.Storage.ValueConversion;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Chooses how the tables store a time.</summary>
internal static class StoredTimes
{
    // SQLite cannot compare a DateTimeOffset, and every provider keeps a number exactly.
    private static readonly ValueConverter<DateTimeOffset, long> UnixMilliseconds =
        new(time => time.ToUnixTimeMilliseconds(), number => DateTimeOffset.FromUnixTimeMilliseconds(number));

    // Npgsql accepts only UTC, and the inbox compares times in whole milliseconds.
    private static readonly ValueConverter<DateTimeOffset, DateTimeOffset> Timestamp =
        new(time => DateTimeOffset.FromUnixTimeMilliseconds(time.ToUnixTimeMilliseconds()), stored => stored);

    /// <summary>Stores a number, unless a convention has chosen PostgreSQL's <c>timestamptz</c>, which cannot hold one.</summary>
    public static void HasTimeConversion(this PropertyBuilder property)
    {
        // A model builder does not name its provider. SQLite stores the number in a column of any type.
        bool isOnPostgres = property.Metadata.DeclaringType.Model.GetAnnotations()
            .Any(annotation => annotation.Name.StartsWith("Npgsql:", StringComparison.Ordinal));
        property.HasConversion(isOnPostgres && IsTimestamp(property.Metadata) ? new ByColumnType(property.Metadata) : UnixMilliseconds);
    }

    private static bool IsTimestamp(IReadOnlyProperty property) =>
        property.FindAnnotation(RelationalAnnotationNames.ColumnType)?.Value is string type
        && (type.Contains("timestamptz", StringComparison.OrdinalIgnoreCase) || type.EndsWith("with time zone", StringComparison.OrdinalIgnoreCase));

    /// <summary>Follows the final type of the column, because an application may override its convention after it has added the tables.</summary>
    private sealed class ByColumnType(IReadOnlyProperty property)
        : ValueConverter(UnixMilliseconds.ConvertToProviderExpression, UnixMilliseconds.ConvertFromProviderExpression)
    {
        public override Type ModelClrType => typeof(DateTimeOffset);

        public override Type ProviderClrType => Chosen.ProviderClrType;

        public override Func<object?, object?> ConvertToProvider => Chosen.ConvertToProvider;

        public override Func<object?, object?> ConvertFromProvider => Chosen.ConvertFromProvider;

        public override LambdaExpression ConvertToProviderExpression => Chosen.ConvertToProviderExpression;

        public override LambdaExpression ConvertFromProviderExpression => Chosen.ConvertFromProviderExpression;

        public override Expression ConstructorExpression => throw new NotSupportedException("the outbox and the inbox have no compiled model");

        private ValueConverter Chosen => IsTimestamp(property) ? Timestamp : UnixMilliseconds;
    }
}
