using Akka.Actor;
using Akka.Event;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using Newtonsoft.Json.Serialization;
using PeerPigeon.Actors.Common;
using Stj = System.Text.Json.Serialization;

namespace PeerPigeon.Actors.Tests;

/// <summary>These tests change <see cref="JsonConvert.DefaultSettings"/>, so they run alone.</summary>
[CollectionDefinition(nameof(ChosenSerializerTests), DisableParallelization = true), Collection(nameof(ChosenSerializerTests))]
public sealed class ChosenSerializerTests() : SerializationSpec("akka.loglevel = WARNING\nakka.loggers = []")
{
    private static readonly Invoice Sample = new(7, 1.10m, [new("tea", 2)], new(2027, 1, 4, 1, 30, 0, TimeSpan.FromHours(9)));

    [Theory, InlineData("newtonsoft", "Pin"), InlineData("web", "Password"), InlineData("custom", "Password")]
    [InlineData("newtonsoft", "Password"), InlineData("web", "Pin"), InlineData("binary", "Password")]
    public void Ignored_member_is_sent_by_no_api(string serializer, string secret)
    {
        Start(serializer);
        object account = new Account("ann", Password: "Password", Pin: "Pin");

        Assert.All(ThroughJsonApis<System.Text.Json.JsonElement>(account), json => Assert.DoesNotContain(secret, json.GetRawText()));
    }

    [Theory, InlineData("newtonsoft"), InlineData("web"), InlineData("snake"), InlineData("custom"), InlineData("binary"), InlineData("raw")]
    [InlineData("plain")]
    public void Values_written_by_released_and_current_versions_are_read_with_any_serializer(string serializer)
    {
        Start(serializer);
        JToken released = JToken.FromObject(Sample);
        released["RetiredField"] = 1;

        Assert.All(
            [.. ThroughJsonApis<Invoice>(released), .. ThroughJsonApis<Invoice>(Sample)], copy => Assert.Equivalent(Sample, copy, strict: true));
        Assert.All(ThroughJsonApis<string>("49"), copy => Assert.Equal("49", copy));
        Assert.All(ThroughJsonApis<int>(49), copy => Assert.Equal(49, copy));
        Assert.ThrowsAny<JsonException>(() => ThroughJsonApis<Line>(new { ItemName = "tea", UnitCount = 2.6 }));
    }

    [Theory, InlineData("newtonsoft"), InlineData("web"), InlineData("binary"), InlineData("raw")]
    public void Released_versions_read_what_is_stored(string serializer)
    {
        Start(serializer);

        Assert.All(ThroughJsonApis<JToken>(Sample), json => Assert.Equivalent(Sample, json!.ToObject<Invoice>(), strict: true));
    }

    [Fact]
    public void Stored_field_cannot_set_a_member_that_the_serializer_ignores()
    {
        Start("web");

        Assert.All(
            ThroughJsonApis<Account>(JToken.FromObject(new Account("ann", "stolen", null))), copy => Assert.Equal(new("ann", null, null), copy));
    }

    [Fact]
    public void Process_wide_settings_only_help_to_read_values_of_released_versions()
    {
        Start("newtonsoft");
        JsonConvert.DefaultSettings = static () => new()
        {
            TypeNameHandling = TypeNameHandling.All,
            ContractResolver = new DefaultContractResolver { NamingStrategy = new SnakeCaseNamingStrategy() },
        };
        try
        {
            JObject hostile = new() { ["any_value"] = new JObject { ["$type"] = "System.Text.StringBuilder, System.Private.CoreLib" } };

            Assert.All(
                ThroughAllApis<JObject>(new Line("tea", 2)),
                json => Assert.Equal(["ItemName", "UnitCount"], json!.Properties().Select(field => field.Name)));
            Assert.All(ThroughJsonApis<Box>(hostile), box => Assert.IsType<JObject>(box!.AnyValue));
            Assert.All(ThroughJsonApis<Invoice>(JToken.FromObject(Sample)), copy => Assert.Equivalent(Sample, copy, strict: true));
        }
        finally
        {
            JsonConvert.DefaultSettings = null;
        }
    }

    [Theory, InlineData("newtonsoft", "[JsonIgnore] on Password"), InlineData("web", "[JsonIgnore] on Pin"), InlineData("binary", "as JSON")]
    public void Ignored_attributes_are_reported_once_for_each_type(string serializer, string expected)
    {
        Start(serializer);
        List<string> warnings = [];
        World.System.EventStream.Subscribe(World.System.ActorOf(Props.Create(() => new Listener(warnings))), typeof(Warning));
        object[] values = [new Box(new Account("ann", "a", "b")), new Box(new Account("ben", "a", "b")), new Box(new Annotated(1))];

        foreach (object value in values)
            World.Run(() => Sender.Mesh.Storage.StoreAsync("account", value));

        Assert.Single(warnings, warning => warning.Contains(expected, StringComparison.Ordinal));
        Assert.DoesNotContain(warnings, warning => warning.Contains(nameof(Annotated), StringComparison.Ordinal));
    }

    [Theory, InlineData("newtonsoft"), InlineData("web")]
    public void Value_that_would_arrive_changed_is_refused_by_every_api(string serializer)
    {
        Start(serializer);

        Assert.Contains("Till.Total", Assert.ThrowsAny<JsonException>(() => ThroughJsonApis<Till>(new Till().Add(1))).Message);
        Fails(MeshErrors.BadContent, () => ThroughAllApis<Till>(new Till().Add(1)));
        Assert.All(ThroughAllApis<Price>(new Price(2)), copy => Assert.Equal("paid", copy!.Label));
    }

    [Theory, InlineData("newtonsoft"), InlineData("web")]
    public void Stored_number_of_an_enum_is_read_even_if_it_is_undefined(string serializer)
    {
        Start(serializer);
        World.Run(() => Sender.Mesh.Storage.StoreAsync("days", new JArray(5, 42)));
        World.Run(() => Sender.Mesh.Dht.PutAsync("day", 42));

        Assert.Equal([DayOfWeek.Friday, (DayOfWeek)42], World.Run(() => Sender.Mesh.Storage.GetAsync<List<DayOfWeek>>("days")));
        Assert.Equal((DayOfWeek)42, World.Run(() => Sender.Mesh.Dht.GetAsync<DayOfWeek>("day")));
    }

    [Fact]
    public void Missing_value_of_a_type_without_null_is_not_found()
    {
        Start("newtonsoft");

        Fails(MeshErrors.NotFound, () => World.Run(() => Sender.Mesh.Storage.GetAsync<int>("price")));
        Fails(MeshErrors.NotFound, () => World.Run(() => Sender.Mesh.Dht.GetAsync<int>("price")));
        Assert.Null(World.Run(() => Sender.Mesh.Storage.GetAsync<int?>("price")));
        Assert.Null(World.Run(() => Sender.Mesh.Dht.GetAsync<Line>("price")));
    }

    [Theory, InlineData("newtonsoft"), InlineData("web"), InlineData("plain")]
    public void Endless_sequence_is_refused_as_too_large(string serializer)
    {
        Start(serializer);
        IEnumerable<string> endless = Enumerable.Repeat(new string('x', 1000), int.MaxValue);
        Func<Task>[] calls = [() => Sender.Mesh.PublishAsync("lines", endless), () => Sender.Mesh.Storage.StoreAsync("lines", endless)];

        Assert.All(calls, call => Assert.Equal(MeshErrors.TooLarge, Assert.Throws<MeshException>(() => World.Run(call)).Code));
    }

    [Theory, InlineData("newtonsoft"), InlineData("web")]
    public void Member_that_only_the_other_library_ignores_is_still_read_and_can_be_sent_on_purpose(string name)
    {
        PayloadSerializer serializer = Named(name);

        Account stored = Payloads.Deserialize<Account>("""{"User":"ann","Password":"kept","Pin":"kept"}"""u8.ToArray(), serializer);

        Assert.Equal("kept", name == "web" ? stored.Pin : stored.Password);
        Assert.Equal(
            name == "web" ? new Deliberate(null, "b", "c") : new Deliberate("a", null, "c"),
            Payloads.Deserialize<Deliberate>(Payloads.Serialize(new Deliberate("a", "b", "c"), serializer), serializer));
    }

    [Fact]
    public void Plain_serializer_sends_a_member_that_the_other_library_ignores_and_warns()
    {
        Start("plain");
        List<string> warnings = [];
        World.System.EventStream.Subscribe(World.System.ActorOf(Props.Create(() => new Listener(warnings))), typeof(Warning));

        Assert.All(ThroughAllApis<Account>(new Account("ann", "a", "b")), copy => Assert.Equal(new Account("ann", null, "b"), copy));

        Assert.Contains(warnings, one => one.Contains("[JsonIgnore] on Pin from Newtonsoft.Json, which has no effect", StringComparison.Ordinal));
    }

    [Fact]
    public void Value_that_would_be_written_without_its_data_is_refused() =>
        Fails(MeshErrors.BadContent, () => Payloads.Serialize(new Opaque("text"), PayloadSerializer.NewtonsoftJson));

    [Theory, InlineData("newtonsoft"), InlineData("web")]
    public void Reading_a_value_does_not_change_a_static_list_that_it_returns(string name) =>
        Assert.Equal([7, 19], Payloads.Deserialize<Tax>("""{"Rates":[5,16]}"""u8.ToArray(), Named(name)).Rates);

    [Theory, InlineData("newtonsoft"), InlineData("web")]
    public void Reading_a_value_does_not_change_a_static_collection_that_initializes_it(string name)
    {
        Tariff<int> read = Payloads.Deserialize<Tariff<int>>("""{"Rates":[5,16],"Zones":["north"]}"""u8.ToArray(), Named(name));

        Assert.Equal([5, 16], read.Rates);
        Assert.Contains("NORTH", read.Zones);
        Assert.Empty(new Tariff<int>().Rates);
        Assert.Equal(["all"], new Tariff<int>().Zones);
    }

    private sealed class Tax
    {
        private static readonly List<int> All = [7, 19];

        [System.Diagnostics.CodeAnalysis.SuppressMessage("Performance", "CA1822", Justification = "Serializers see only instance members.")]
        public IReadOnlyList<int> Rates => All;
    }

    private sealed class Tariff<T>
    {
        private static readonly List<T> NoRates = [];

        public IReadOnlyList<T> Rates { get; } = NoRates;

        public HashSet<string> Zones { get; } = DefaultZones;

        private static HashSet<string> DefaultZones { get; } = new(StringComparer.OrdinalIgnoreCase) { "all" };
    }

    private sealed record Account(string User, [property: Stj.JsonIgnore] string? Password, [property: JsonIgnore] string? Pin);

    private sealed record Annotated([property: Stj.JsonPropertyName("n"), JsonProperty("n")] int Number);

    private sealed record Deliberate(
        [property: Stj.JsonIgnore, JsonProperty] string? ForNewtonsoft, [property: JsonIgnore, Stj.JsonInclude] string? ForSystemText,
        [property: Stj.JsonIgnore(Condition = Stj.JsonIgnoreCondition.WhenWritingNull)] string? Optional);

    private sealed record Box(object AnyValue);

    private sealed record Line(string ItemName, int UnitCount);

    private sealed record Invoice(int InvoiceId, decimal Total, List<Line> Lines, DateTimeOffset IssuedAt);

    private sealed class Till
    {
        private long _cents;

        public string Name { get; set; } = "";

        public decimal Total => _cents / 100m;

        public Till Add(long cents)
        {
            _cents += cents;
            return this;
        }
    }

    private sealed class Price(decimal amount)
    {
        private readonly decimal _cents = amount * 100;

        public decimal Amount => _cents / 100;

        public bool IsFree => _cents == 0;

        public string Label => field ??= IsFree ? "free" : "paid";
    }

    /// <summary>Has a constructor and no properties, like a trimmed tuple.</summary>
    private sealed class Opaque(string text)
    {
        public override string ToString() => text;
    }

    private sealed class Listener(List<string> warnings) : UntypedActor
    {
        protected override void OnReceive(object message) => warnings.Add($"{((Warning)message).Message}");
    }
}
