using System.Text.Json;

namespace PeerPigeon.Benchmarks;

/// <summary>A value with the nesting, texts and numbers of an application's data.</summary>
internal sealed record Order(long Id, int Count, Order.Item[] Items)
{
    /// <summary>About 30 bytes.</summary>
    public static readonly Order Small = WithItems(0);

    /// <summary>About 4 kB.</summary>
    public static readonly Order Medium = WithItems(28);

    /// <returns>Always true.</returns>
    public static bool Check(Order? order) => order is not null && order.Items.Length == order.Count ? true : throw Damaged();

    public static BenchmarkFailedException Damaged() => new("a value is missing or damaged");

    public string ToJson() => JsonSerializer.Serialize(this);

    private static Order WithItems(int count) => new(10, count, [.. Enumerable.Range(1, count).Select(number => new Item(
        $"SKU-{number * 7919:D6}", "Espresso beans, 500 g", number, new Price(number * 1.37m, "EUR"), ["food", "dry"], IsShipped: number % 2 == 0))]);

    internal sealed record Item(string Sku, string Name, int Quantity, Price Price, string[] Tags, bool IsShipped);

    internal sealed record Price(decimal Amount, string Currency);
}
