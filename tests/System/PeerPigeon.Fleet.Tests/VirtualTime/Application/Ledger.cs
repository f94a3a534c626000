using System.Collections.Concurrent;

namespace Fleet.VirtualTime;

/// <summary>Stands for the database that all office instances share. A sale can arrive twice, so its shop and receipt number are the key.</summary>
internal sealed class Ledger
{
    private readonly ConcurrentDictionary<(string Edge, string Receipt), decimal> _amounts = new();

    /// <summary>The sum of each edge's sales.</summary>
    public IReadOnlyDictionary<string, decimal> Totals =>
        _amounts.GroupBy(sale => sale.Key.Edge, StringComparer.Ordinal).ToDictionary(edge => edge.Key, edge => edge.Sum(sale => sale.Value));

    /// <returns>False for a repetition.</returns>
    public bool Record(string edge, Sale sale) => _amounts.TryAdd((edge, sale.Receipt), sale.Amount);

    public bool Contains(string edge, Sale sale) => _amounts.TryGetValue((edge, sale.Receipt), out decimal amount) && amount == sale.Amount;
}
