namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Selects rows by the start or the end of a text.</summary>
/// <remarks><c>StartsWith</c> and <c>EndsWith</c> would become <c>LIKE</c>, which PostgreSQL's case-insensitive collations refuse.</remarks>
internal static class RowFilters
{
    public static IQueryable<LeaseRow> WithPrefix(this IQueryable<LeaseRow> rows, string prefix) =>
        rows.Where(row => row.Network.Substring(0, prefix.Length) == prefix);

    public static IQueryable<LeaseRow> WithoutPrefix(this IQueryable<LeaseRow> rows, string prefix) =>
        rows.Where(row => row.Network.Substring(0, prefix.Length) != prefix);

    public static IQueryable<OutboxMessage> WithOptionsPrefix(this IQueryable<OutboxMessage> rows, string prefix) =>
        rows.Where(row => row.Options.Substring(0, prefix.Length) == prefix);

    public static IQueryable<OutboxMessage> WithoutOptionsPrefix(this IQueryable<OutboxMessage> rows, string prefix) =>
        rows.Where(row => row.Options.Substring(0, prefix.Length) != prefix);

    public static IQueryable<OutboxMessage> WithOptionsSuffix(this IQueryable<OutboxMessage> rows, string suffix) =>
        rows.Where(row => row.Options.Substring(row.Options.Length - suffix.Length, suffix.Length) == suffix);

    public static IQueryable<OutboxMessage> WithErrorPrefix(this IQueryable<OutboxMessage> rows, string prefix) =>
        rows.Where(row => row.Error!.Substring(0, prefix.Length) == prefix);
}
