using System.Collections.ObjectModel;
using System.Text;
using System.Text.Json;
using Newtonsoft.Json;

namespace PeerPigeon.Actors.Tests;

/// <summary>How members without a setter, and parameters without an argument, get their values. These rules must also hold under coverage.</summary>
public sealed class MemberRuleTests
{
    private static readonly PayloadSerializer Default = PayloadSerializer.NewtonsoftJson;
    private static readonly PayloadSerializer[] Both = [Default, PayloadSerializer.SystemTextJson()];

    [Fact]
    public void Fields_are_found_by_their_names() => Assert.All(Both, serializer =>
    {
        Receipt sent = Receipt.Of(12.5m, "ann", new Sale(3));

        Assert.Equivalent(sent, Copy(sent, serializer), strict: true);
        Assert.Equal(3, Copy(Counter.At(3), serializer).Count);
    });

    [Fact]
    public void Computed_property_does_not_overwrite_the_field_of_its_name() => Assert.All(Both, serializer =>
    {
        Taxed copy = Copy(new Taxed { Net = 100, Tax = 19 }, serializer);

        Assert.Equal((100, 119), (copy.Net, copy.Total));
        Assert.Equal(119, copy.Summary.Gross);
    });

    [Fact]
    public void Type_whose_only_data_cannot_be_restored_is_refused() =>
        Assert.All(Both, serializer => Assert.ThrowsAny<Exception>(() => Copy(Doubled.At(3), serializer)));

    [Fact]
    public void Own_collections_are_filled_in_place() => Assert.All(Both, serializer =>
    {
        // The second read relies on what the first has learnt.
        for (var read = 0; read < 2; read++)
        {
            Basket copy = Copy(new Basket { Watched = { 1, 2 }, Nested = { 3 }, Lazy = { 4 } }, serializer);

            Assert.Equal([1, 2, 3, 4], [.. copy.Watched, .. copy.Nested, .. copy.Lazy]);
            Assert.Equal(2, copy.CountAdditions());
        }
    });

    [Fact]
    public void Shared_collections_are_never_written() => Assert.All(Both, serializer =>
    {
        const string Guest = """{"Role":"guest","Rights":["look"],"Initial":["look"]}""";
        const string Clerk = """{"Role":"clerk","Rights":["sell"],"Initial":["refund"]}""";

        Assert.Equal(["look"], Read<Cashier>(Guest, serializer).Rights);
        Cashier[] cashiers = Read<Cashier[]>($"[{Guest},{Clerk}]", serializer);
        Assert.ThrowsAny<Exception>(() => Read<Cashier>("""{"Role":"clerk","Rights":["refund"]}""", serializer));

        Assert.Equal(["sell"], Cashier.RightsOf["clerk"]);
        Assert.Equal(["refund"], cashiers[1].Initial);
    });

    [Fact]
    public void Shared_initial_collection_without_a_default_constructor_is_replaced()
    {
        Article article = Read<Article>("""{"Labels":["sale"]}""", PayloadSerializer.NewtonsoftJson);

        Assert.Equal(["sale"], article.Labels);
        Assert.Equal(["new"], LabelCollection.Initial);
    }

    [Fact]
    public void Missing_argument_gets_its_declared_default() => Assert.All(Both, serializer =>
    {
        Assert.Equal(new Sale(7), Read<Sale>("""{"Receipt":7}""", serializer));
        Assert.Equal(new Renamed(), Read<Renamed>("{}", serializer));
        Assert.Equal(new Line(7), Read<Line>("""{"Item":7}""", serializer));
    });

    [Fact]
    public void Null_and_zero_do_not_turn_into_defaults() => Assert.All(Both, serializer =>
    {
        Sale empty = new(0, 0, null, false, null, 0);

        Assert.Equal(empty, Copy(empty, serializer));
        Assert.Equal(new Renamed(null, null), Copy(new Renamed(null, null), serializer));
        Assert.Equal(new Renamed("USD", 2), Copy(new Renamed("USD", 2), serializer));
        Assert.Equal(new Line(0, 0), Copy(new Line(0, 0), serializer));
        Assert.Equal(new Sparse(0, null), Copy(new Sparse(0, null), serializer));
    });

    [Fact]
    public void Optional_argument_is_converted_like_any_other()
    {
        Assert.Equal("1.10", Read<Sale>("""{"Receipt":7,"Currency":1.10}""", Default).Currency);
        Assert.ThrowsAny<Exception>(() => Read<Sale>("""{"Receipt":7,"Quantity":null}""", Default));
        Assert.ThrowsAny<Exception>(() => Read<Renamed>("""{"n":2.6}""", Default));
    }

    [Fact]
    public void Plain_serializer_does_exactly_what_its_options_say()
    {
        PayloadSerializer plain = PayloadSerializer.PlainSystemTextJson(JsonSerializerOptions.Strict);
        object[] values = [(1, 2), new Badge("1234"), new Stack<int>([1, 2]), "\ud800"];

        Assert.All(values, value => Assert.Equal(
            System.Text.Json.JsonSerializer.SerializeToUtf8Bytes(value, JsonSerializerOptions.Strict), plain.Serialize(value).ToArray()));
        Assert.Equal(0, Copy(Counter.At(3), plain).Count);
        Assert.Throws<System.Text.Json.JsonException>(() => Read<Badge>("""{"Pin":"1","Other":1}""", plain));
    }

    private static T Read<T>(string json, PayloadSerializer serializer) => serializer.Deserialize<T>(Encoding.UTF8.GetBytes(json));

    private static T Copy<T>(T value, PayloadSerializer serializer) => serializer.Deserialize<T>(serializer.Serialize(value));

    private sealed record Sale(
        int Receipt, int Quantity = 1, string? Currency = "EUR", bool IsTaxed = true, DayOfWeek? Day = DayOfWeek.Friday, decimal Fee = 0.5m);

    private sealed record Renamed([property: JsonProperty("c")] string? Currency = "EUR", [property: JsonProperty("n")] int? Count = 1);

    private sealed record Sparse(
        [property: JsonProperty(DefaultValueHandling = DefaultValueHandling.Ignore)] int Quantity = 1,
        [property: JsonProperty(NullValueHandling = NullValueHandling.Ignore)] string? Currency = "EUR");

    private sealed record Badge([property: JsonIgnore] string Pin);

    private readonly record struct Line(int Item, int Quantity = 1);

    private struct Counter
    {
        private int _count;

        public readonly int Count => _count;

        public static Counter At(int count) => new() { _count = count };
    }

    private sealed class Doubled
    {
        private int _count;

        public int Count => 2 * _count;

        public static Doubled At(int count) => new() { _count = count };
    }

    private sealed class Receipt
    {
        private decimal _total;
        private string? _clerk;
        private Sale? _sale;

        public Guid EventId { get; } = Guid.NewGuid();

        public decimal Total => _total;

        public string? Clerk => _clerk;

        public Sale? Sale => _sale;

        public static Receipt Of(decimal total, string clerk, Sale sale) => new() { _total = total, _clerk = clerk, _sale = sale };
    }

    private sealed class Taxed
    {
        private int _total;

        public int Net { get => _total; set => _total = value; }

        public int Total => _total + Tax;

        public int Tax { get; set; }

        public Summary Summary => field ??= new(this);
    }

    private sealed class Summary(Taxed source)
    {
        public int Gross { get; } = source.Total;
    }

    private sealed class Basket
    {
        private readonly List<int>[] _shelves = [[]];
        private int _additions;

        public Basket() => Watched.CollectionChanged += (_, change) => _additions += change.NewItems?.Count ?? 0;

        public ObservableCollection<int> Watched { get; } = [];

        public List<int> Nested => _shelves[0];

        public List<int> Lazy => field ??= [];

        public int CountAdditions() => _additions;
    }

    private sealed class Cashier(string role)
    {
        public static readonly Dictionary<string, List<string>> RightsOf = new(StringComparer.Ordinal) { ["clerk"] = ["sell"] };

        private readonly List<string> _personal = [];

        public string Role { get; } = role;

        public List<string> Rights => RightsOf.GetValueOrDefault(Role, _personal);

        public List<string> Initial { get; } = RightsOf.GetValueOrDefault(role, []);
    }

    private sealed class Article
    {
        public LabelCollection Labels { get; set; } = LabelCollection.Initial;
    }

    private sealed class LabelCollection(IEnumerable<string> labels) : List<string>(labels)
    {
        public static LabelCollection Initial { get; } = new(["new"]);
    }
}
