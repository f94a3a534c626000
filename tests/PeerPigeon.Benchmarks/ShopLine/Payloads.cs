using System.Text.Json;

namespace PeerPigeon.Benchmarks;

/// <summary>The values that cross a shop's line. Each call returns another, so that no value can be compressed against an earlier one.</summary>
internal sealed class Payloads
{
    public const string Sale = "Sale", PriceList = "Price list", Photo = "Photo";

    private static readonly string[] Words = ["red", "small", "cotton", "shirt", "wool", "socks", "blue", "cap", "leather", "belt", "rain", "coat"];

    private readonly Random _random = new(1);

    /// <summary>The length of binary data, and otherwise of the value's JSON.</summary>
    public static int SizeOf(object value) => value is byte[] bytes ? bytes.Length : JsonSerializer.SerializeToUtf8Bytes(value).Length;

    public object Next(string kind) => kind switch
    {
        Sale => NextArticles(2),
        PriceList => NextArticles(4_000),
        Photo => NextBytes(300_000),
        _ => throw new ArgumentOutOfRangeException(nameof(kind), kind, null),
    };

    public byte[] NextBytes(int count)
    {
        var bytes = new byte[count];
        _random.NextBytes(bytes);
        return bytes;
    }

    private Article[] NextArticles(int count) =>
    [
        .. Enumerable.Range(0, count).Select(_ =>
            new Article($"{_random.NextInt64(10_000_000_000_000):D13}", string.Join(' ', _random.GetItems(Words, 3)), _random.Next(10_000))),
    ];

    private sealed record Article(string Barcode, string Name, int Cents);
}
