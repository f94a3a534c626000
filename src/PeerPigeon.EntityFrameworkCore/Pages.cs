using System.Linq.Expressions;
using Microsoft.EntityFrameworkCore;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Changes many rows a page at a time, so that no statement blocks the application's writes for long.</summary>
/// <remarks>
/// The keys are read first. For an update or a deletion with an order or a limit, Oracle's MySQL provider generates invalid SQL.
/// </remarks>
internal static class Pages
{
    public const int MaxRows = 1000;

    /// <summary>Changes the first page of some rows. The statement repeats their condition, so it spares those that have changed meanwhile.</summary>
    /// <param name="rows">The rows. The change must remove them from this query.</param>
    /// <param name="order">Their order, which an index should have.</param>
    /// <param name="key">Their primary key.</param>
    /// <param name="change">Updates or deletes the rows that it is given.</param>
    /// <param name="cancel">Cancels the search.</param>
    /// <returns>Whether more may be left.</returns>
    public static async Task<bool> ChangePageAsync<TRow, TOrder, TKey>(
        this IQueryable<TRow> rows, Expression<Func<TRow, TOrder>> order, Expression<Func<TRow, TKey>> key, Func<IQueryable<TRow>, Task> change,
        CancellationToken cancel)
    {
        List<TKey> keys = await rows.OrderBy(order).Select(key).Take(MaxRows).ToListAsync(cancel);
        if (keys.Count == 0)
            return false;

        // EF Core makes SQL parameters of a captured variable, but would inline a constant.
        Expression<Func<List<TKey>>> captured = () => keys;
        Expression isInPage = Expression.Call(captured.Body, nameof(keys.Contains), typeArguments: null, key.Body);
        await change(rows.Where(Expression.Lambda<Func<TRow, bool>>(isInPage, key.Parameters)));
        return keys.Count == MaxRows;
    }

    public static async Task DeleteInPagesAsync<TRow, TOrder, TKey>(
        this DbContext db, IQueryable<TRow> rows, Expression<Func<TRow, TOrder>> order, Expression<Func<TRow, TKey>> key, CancellationToken cancel)
    {
        bool hasMore;
        do
            hasMore = await rows.ChangePageAsync(order, key, page => db.DeleteAsync(page, cancel), cancel);
        while (hasMore);
    }
}
