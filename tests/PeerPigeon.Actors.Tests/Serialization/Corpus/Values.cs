using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Actors.Tests.Corpus;

/// <summary>The types of .NET and of the JSON libraries.</summary>
public static class Values
{
    private const string Json = """{"$type":"sale","at":"2026-03-01T10:00:00+01:00","total":1.10,"id":12345678901234567890}""";

    private static readonly DateTime Noon = new DateTime(2026, 3, 1, 12, 0, 0).AddTicks(1234567);

    public static string Text => "Grüezi \"😀\" <b>\\\n\0";
    public static string TextLikeADate => "2026-03-01T10:00:00+01:00";
    public static Sale? Null => null;
    public static Pair<long, ulong> IntegerLimits => new(long.MinValue, ulong.MaxValue);
    public static Pair<decimal, decimal> Decimals => new(1.10m, decimal.MaxValue);
    public static Pair<double, float> Fractions => new(0.1 + 0.2, 0.1f);
    public static Pair<double, double> NotANumber => new(double.NaN, double.PositiveInfinity);
    public static BigInteger HugeInteger => BigInteger.Pow(10, 30);
    public static Pair<int?, bool?> Nullables => new(null, false);
    public static Pair<char, byte> CharAndByte => new('ü', 255);
    public static Pair<DayOfWeek, DayOfWeek> Enums => new(DayOfWeek.Friday, (DayOfWeek)42);
    public static FileAccess FlagsEnum => FileAccess.Read | FileAccess.Write;
    public static Pair<DateTime, DateTime> DateTimes => new(Noon, DateTime.SpecifyKind(Noon, DateTimeKind.Utc));
    public static Pair<DateTimeOffset, TimeSpan> OffsetAndDuration => new(new(Noon, TimeSpan.FromHours(5.5)), TimeSpan.FromHours(-36.5));
    public static Pair<DateOnly, TimeOnly> DateAndTime => new(DateOnly.FromDateTime(Noon), TimeOnly.FromDateTime(Noon));
    public static Guid Identifier => new("6f9619ff-8b86-d011-b42d-00c04fc964ff");
    public static Pair<Uri, Version> UriAndVersion => new(new("/sales?day=1", UriKind.Relative), new(1, 2, 3));
    public static Pair<byte[], ReadOnlyMemory<byte>> Bytes => new([0, 1, 255], new byte[] { 7, 8 });
    public static (string Item, int Count) NamedTuple => ("tea", 2);
    public static (int, int, int, int, int, int, int, string) LongTuple => (1, 2, 3, 4, 5, 6, 7, "eight");
    public static Tuple<string, int> TupleClass => new("tea", 2);
    public static KeyValuePair<string, int> KeyAndValue => new("tea", 2);
    public static Vector2 NumericsVector => new(1.5f, -2);
    public static System.Text.StringBuilder Builder => new("tea");
    public static Pair<object, object> ScalarsAsObject => new(7, Identifier);
    public static Envelope<object> RecordAsObject => new("sale", new Sale("1041", 999));
    public static Envelope<JToken> NewtonsoftTree => new("raw", new JObject { ["$ref"] = "a", ["total"] = 1.10m, ["tags"] = new JArray("b") });
    public static Envelope<JsonElement> Element => new("raw", JsonElement.Parse(Json));
    public static Envelope<JsonNode> NodeTree => new("raw", JsonNode.Parse(Json)!);
}

public sealed record Pair<TFirst, TSecond>(TFirst First, TSecond Second);
