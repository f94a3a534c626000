using System.Text;
using System.Text.Json;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;
using Stj = System.Text.Json.Serialization;

namespace PeerPigeon.Actors.Tests;

/// <summary>What the built-in serializers restore, and what they refuse.</summary>
public sealed class PayloadRuleTests
{
    private static readonly PayloadSerializer Default = PayloadSerializer.NewtonsoftJson;
    private static readonly PayloadSerializer[] Both = [Default, PayloadSerializer.SystemTextJson()];

    [Fact]
    public void Number_that_does_not_fit_is_refused()
    {
        Action[] reads =
        [
            () => Read<int>("2.6"), () => Read<long>("2.6"), () => Read<byte[]>("[256]"), () => Read<ulong?>("-1"), () => Read<long>("true"),
            () => Read<bool>("2"), () => Read<DayOfWeek>("1.5"), () => Read<System.Text.Json.JsonValueKind>("300"), () => Read<int>("null"),
            () => Read<float>("1e300"), () => Read<double>("1e400"), () => Read<double>("1e-400"), () => Read<double>("9007199254740993"),
            () => Read<float>("16777217"), () => Read<decimal>("1e-40"), () => Read<System.Numerics.BigInteger>("1e999999999"),
            () => Read<object>("0.1234567890123456789012345678901234567890"), () => Read<int>("[1]"), () => Read<string>("{}"),
        ];

        Assert.All(reads, read => Assert.Equal(MeshErrors.BadContent, Assert.Throws<MeshException>(read).Code));
    }

    [Fact]
    public void Refusal_of_a_number_names_its_path_only_if_it_has_one()
    {
        Assert.Contains("value 2.6; declare", Assert.Throws<MeshException>(() => Read<int>("2.6")).Message, StringComparison.Ordinal);
        Assert.Contains("value 2.6 of '[0]'; declare", Assert.Throws<MeshException>(() => Read<int[]>("[2.6]")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Other_spellings_of_a_value_are_read()
    {
        Assert.Equal([2, 1000, 5, null], Read<int?[]>("""[2.0, 1e3, "5", ""]"""));
        Assert.Equal([0.1f, 1e20f, 0f, float.NaN], Read<float[]>("""[0.10000000149011612, 100000002004087730000, 0.0, "NaN"]"""));
        Assert.Equal([DayOfWeek.Friday, DayOfWeek.Monday], Read<DayOfWeek[]>("""["friday", 1]"""));
        Assert.Equal(["1.10", "true", null], Read<List<string?>>(" [ 1.10 , true , null ] "));
        Assert.Equal(new DateTime(1970, 1, 1, 0, 0, 1, DateTimeKind.Utc), Read<DateTime>("\"/Date(1000)/\""));
        Assert.Equal([1, 2], Read<Dictionary<string, byte[]>>("""{ "a" : [1,2] }""")["a"]);
    }

    [Fact]
    public void Untyped_numbers_keep_their_value_and_kind()
    {
        object[] sent = [1L, 1.0, 0.1, 1e300, 25_000_000.12345678m, 1.10m, "2027-01-04T01:30:00+09:00", "\ud800"];

        Assert.Equal(sent, Copy(sent, Default));
    }

    [Fact]
    public void Released_versions_read_the_numbers_and_times_that_are_written()
    {
        (decimal, double, double, float, DateTimeOffset, DateTime) sent =
            (25_000_000.12345678m, 1e20, double.NaN, 0.1f, new(2027, 1, 4, 1, 30, 0, TimeSpan.Zero), new DateTime(2027, 1, 4).AddTicks(1));
        string json = Encoding.UTF8.GetString(Default.Serialize(sent).Span);

        Assert.Equal(sent, JsonConvert.DeserializeAnonymousType(json, sent, new() { DateParseHandling = DateParseHandling.None }));
    }

    [Fact]
    public void Types_that_the_library_converts_itself_are_still_carried()
    {
        Assert.Equal("a+", Copy(new System.Text.RegularExpressions.Regex("a+", default, TimeSpan.FromMinutes(1)), Default).ToString());
        Assert.Equal(new Version(1, 2, 3), Copy(new Version(1, 2, 3), Default));
        Assert.Equal(KeyValuePair.Create(1, "a"), Copy(KeyValuePair.Create(1, "a"), Default));
        Assert.Equal(Tuple.Create(1, "a"), Copy(Tuple.Create(1, "a"), Default));
        Assert.Equal(new[,] { { 1, 2 }, { 3, 4 } }, Copy(new[,] { { 1, 2 }, { 3, 4 } }, Default));
        Assert.Equal(1L, Read<IDictionary<string, object>>("""{"a":1}""")["a"]);
        Assert.Equal(2.5, (double)((dynamic)Read<System.Dynamic.ExpandoObject>("""{"a":{"b":2.5}}""")).a.b);
        Assert.Equal("stop", Copy(new InvalidOperationException("stop"), Default).Message);
    }

    [Theory, InlineData(""), InlineData("{\"a\":1"), InlineData("1 2"), InlineData("{a:1}"), InlineData("[1,]")]
    public void Malformed_json_is_refused(string json) => Assert.Throws<MeshException>(() => Read<object>(json));

    [Fact]
    public void Value_that_would_lose_its_content_is_refused_by_the_sender()
    {
        object[] values =
        [
            new Zoo { Star = new Cat() }, new Zoo { All = [new Cat()] }, new Dictionary<string, Animal[]> { ["a"] = [new Cat()] }, new Opaque(),
            Task.FromResult(1), new { Body = new MemoryStream() }, new { Make = (Func<int>)(() => 1) }, new Endless(), default(JsonElement),
            new Page { 1, 2 }, new PriorityQueue<int, int>([(1, 1)]),
        ];

        Assert.All(Both, serializer => Assert.All(values, value => Assert.Throws<MeshException>(() => Payloads.Serialize(value, serializer))));
        Assert.All<object>(
            ["\ud800", new StringBuilder("a"), new FormatException()],
            value => Assert.Throws<MeshException>(() => Payloads.Serialize(value, Both[1])));
    }

    [Fact]
    public void Value_that_cannot_be_restored_is_refused_by_the_receiver() => Assert.All(Both, serializer =>
    {
        Assert.Throws<MeshException>(() => Read<Order>("{}", serializer));
        Assert.Throws<MeshException>(() => Read<Rune>("""{"Value":120}""", serializer));
        Assert.Equal([1], Read<Page>("[1]", serializer));
        Assert.Null(Read<Order>("""{"item":null}""", serializer).Item);
    });

    [Fact]
    public void Initial_values_keep_their_comparer_and_are_not_changed() => Assert.All(Both, serializer =>
    {
        Defaults copy = Copy(new Defaults { Limits = new() { ["A"] = 1 }, Channels = ["pager"], Price = new(5), IsLarge = true }, serializer);

        Assert.Equal((1, "pager", 5, 9), (copy.Limits["a"], Assert.Single(copy.Channels), copy.Price.Amount, copy.Fee.Amount));
        Assert.Equal(("mail", 0), (Assert.Single(Defaults.SharedChannels), Money.Zero.Amount));
    });

    [Fact]
    public void Abstract_member_is_read_as_its_initial_type_only_if_the_fields_match()
    {
        Assert.Equal(new Money(3), Copy(new Bill { Total = new Money(3) }, Default).Total);
        Assert.Throws<MeshException>(() => Copy(new Bill { Total = new Voucher("x") }, Default));
    }

    [Fact]
    public void Derived_types_follow_the_attributes_of_the_serializer()
    {
        Shape circle = new Circle(2);
        Animal cat = new Cat();

        Assert.Equal([circle], Copy<Shape[]>([circle], Both[1]));
        Assert.Equal(circle, Copy(circle, Both[1]));
        Assert.Throws<MeshException>(() => Copy(circle, Default));
        Pen pen = Copy(new Pen { First = cat, Others = [cat, cat] }, Default);
        Assert.IsType<Cat>(pen.First);
        Assert.Same(Assert.IsType<Cat>(pen.Others[0]), pen.Others[1]);
    }

    [Fact]
    public void Type_name_cannot_select_an_undeclared_type()
    {
        const string Builder = """{"$type":"System.Text.StringBuilder, System.Private.CoreLib"}""";

        Assert.IsType<JObject>(Read<object>(Builder));
        Assert.IsType<JObject>(Read<Pen>($$"""{"Anything":{{Builder}}}""").Anything);
        Assert.Throws<MeshException>(() => Read<Pen>($$"""{"First":{{Builder}}}"""));
    }

    private static T Read<T>(string json, PayloadSerializer? serializer = null) =>
        Payloads.Deserialize<T>(Encoding.UTF8.GetBytes(json), serializer ?? Default);

    private static T Copy<T>(T value, PayloadSerializer serializer) => Payloads.Deserialize<T>(Payloads.Serialize(value, serializer), serializer);

    private interface IPayment;

    private record Animal;

    private sealed record Cat : Animal;

    private sealed record Zoo(Animal? Star = null, List<Animal>? All = null);

    [Stj.JsonDerivedType(typeof(Circle), "circle")]
    private record Shape;

    private sealed record Circle(int Radius) : Shape;

    private sealed record Voucher(string Code) : IPayment;

    private sealed record Money(int Amount) : IPayment
    {
        public static readonly Money Zero = new(0);
    }

    private sealed class Bill
    {
        public IPayment Total { get; set; } = Money.Zero;
    }

    private sealed class Pen
    {
        [JsonProperty(TypeNameHandling = TypeNameHandling.Auto)]
        public Animal? First { get; set; }

        [JsonProperty(ItemTypeNameHandling = TypeNameHandling.Auto, ItemIsReference = true)]
        public List<Animal> Others { get; set; } = [];

        [JsonProperty(TypeNameHandling = TypeNameHandling.Auto)]
        public object? Anything { get; set; }
    }

    private sealed class Order
    {
        public required string? Item { get; init; }
    }

    private sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    private sealed class Opaque
    {
        private readonly int _secret = 1;

        public override int GetHashCode() => _secret;
    }

    private sealed class Endless
    {
        public int Depth { get; set; }

        public Endless Next => new() { Depth = Depth + 1 };
    }

    private sealed class Defaults
    {
        public static readonly List<string> SharedChannels = ["mail"];

        public Dictionary<string, int> Limits { get; set; } = new(StringComparer.OrdinalIgnoreCase);

        public List<string> Channels { get; set; } = SharedChannels;

        public Money Price { get; set; } = Money.Zero;

        public Money Fee => IsLarge ? new(9) : Money.Zero;

        public bool IsLarge { get; set; }
    }
}
