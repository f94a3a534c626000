using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using PeerPigeon.Actors.Common;
using Stj = System.Text.Json.Serialization;

namespace PeerPigeon.Actors.Tests;

/// <summary>A reader neither invents a value nor drops one.</summary>
public sealed class ChangedValueTests
{
    private static readonly PayloadSerializer[] Both = [PayloadSerializer.NewtonsoftJson, PayloadSerializer.SystemTextJson()];

    private enum Method { Card = 1, Cash, Refund }

    private enum NewerMethod { Card = 1, Voucher, Cash, Refund }

    [Fact]
    public void Parameter_without_a_default_is_required() => Assert.All(Both, serializer =>
    {
        AssertRefused<Sale>("""{"Receipt":"7","Amount":999}""", serializer, "Cents");
        AssertRefused<Sale[]>("""[{"Cents":999}]""", serializer, "Receipt");
        AssertRefused<Point>("""{"X":1}""", serializer, "Y");
        AssertRefused<Seat>("""{"Row":1}""", serializer, "Number");
    });

    [Fact]
    public void Private_field_that_only_the_other_library_includes_is_refused() => Assert.All(Both, serializer =>
        Assert.Contains("would not be sent", Assert.ThrowsAny<Exception>(() => serializer.Serialize(new Purse())).Message, StringComparison.Ordinal));

    [Fact]
    public void Nullable_parameter_may_be_missing_and_any_may_be_null() => Assert.All(Both, serializer =>
    {
        Assert.Equal(new Sale("7", 999, null), Read<Sale>("""{"receipt":"7","cents":999,"Added":1}""", serializer));
        Assert.Equal(new Sale(null!, 0, null), Copy(new Sale(null!, 0, null), serializer));
    });

    [Fact]
    public void Parameter_that_the_options_omit_is_not_required()
    {
        JsonSerializerOptions sparse = new() { DefaultIgnoreCondition = Stj.JsonIgnoreCondition.WhenWritingDefault };

        Assert.Equal(new Sale("7", 0, null), Copy(new Sale("7", 0, null), PayloadSerializer.SystemTextJson(sparse)));
    }

    [Fact]
    public void Object_with_none_of_the_fields_of_its_type_is_refused() => Assert.All(Both, serializer =>
    {
        AssertRefused<Job>("""{"job_id":8}""", serializer, "job_id");
        AssertRefused<Job>("{}", serializer, "empty object");
        AssertRefused<Query>("""{"data":{"Filter":"a"}}""", serializer, "data");
        AssertRefused<Batch>("""{"Jobs":{"a":[{"JobId":1,"x":{}},{"job_id":8}]}}""", serializer, "job_id");
    });

    [Fact]
    public void Object_with_a_known_field_or_without_a_need_for_one_is_read() => Assert.All(Both, serializer =>
    {
        Assert.Equal(8, Read<Job>("""{"Added":[{}],"jobid":8}""", serializer).JobId);
        Assert.Equal(new Query(), Read<Query>("{}", serializer));
        Assert.Equal(new Query(), Read<Query>("""{"Filter":null,"Added":1}""", serializer));
        Assert.NotNull(Read<Ping>("""{"Added":1}""", serializer));
    });

    [Fact]
    public void Property_that_shows_hidden_state_is_refused() => Assert.All(Both, serializer =>
    {
        AssertRefused<Order>("""{"Id":"7","OrderItems":["tea"],"Total":0}""", serializer, "Order.OrderItems");
        AssertRefused<Order[]>("""[{"Id":"7","OrderItems":[],"Total":9.99}]""", serializer, "Order.Total");
        AssertRefused<Stamps>("""{"Days":[1,2]}""", serializer, "Stamps.Days");
        AssertRefused<Nickname>("""{"Id":1,"Name":"ann"}""", serializer, "Nickname.Name");
    });

    [Fact]
    public void Property_that_reads_back_or_has_no_hidden_state_is_accepted() => Assert.All(Both, serializer =>
    {
        Assert.Equal("7", Copy(new Order { Id = "7" }, serializer).Id);
        Assert.Equal(2, Read<Average>("""{"Mean":2,"Kind":2,"Sum":6,"Count":3}""", serializer).Mean);
        Assert.Equal(1990, Read<Person>("""{"Born":1990,"Age":1,"Names":["ann"]}""", serializer).Born);
    });

    [Fact]
    public void Derived_item_is_refused_in_every_kind_of_collection() => Assert.All(Both, serializer =>
    {
        Job[] jobs = [new UrgentJob()];
        object[] values =
        [
            jobs.ToHashSet(), ImmutableQueue.Create(jobs), jobs.Where(_ => true), new { Set = jobs.ToHashSet() }, new { Lazy = Lazily(jobs) },
            Lazily(jobs), jobs.ToImmutableDictionary(_ => "a"),
        ];

        Assert.All(values, value => Assert.Throws<MeshException>(() => Payloads.Serialize(value, serializer)));
        Assert.Equal(3, Assert.Single(Copy(Lazily([new Job { JobId = 3 }]), serializer)).JobId);
    });

    [Fact]
    public void Enum_keeps_its_meaning_when_its_numbers_change() => Assert.All(Both, serializer =>
    {
        Assert.Equal(Method.Cash, Payloads.Deserialize<Method>(serializer.Serialize(NewerMethod.Cash), serializer));
        AssertRefused<Method>(Encoding.UTF8.GetString(serializer.Serialize(NewerMethod.Voucher).Span), serializer, "Method");
    });

    [Fact]
    public void Number_of_an_enum_is_read_unless_it_is_undefined() => Assert.All(Both, serializer =>
    {
        Assert.Equal([Method.Cash, default(Method), null], Read<Method?[]>("[2,0,null]", serializer));
        Assert.Equal(FileShare.Read | (FileShare)64, Copy(FileShare.Read | (FileShare)64, serializer));
        AssertRefused<Method>("4", serializer, "number 4");
        AssertRefused<Method>("\"4\"", serializer, "number 4");
        Assert.Throws<MeshException>(() => Payloads.Serialize((Method)4, serializer));
    });

    [Fact]
    public void Huge_text_is_refused_before_it_is_encoded()
    {
        string text = new('\n', 8_000_000);
        (object Value, PayloadSerializer Serializer)[] calls =
        [
            (text, PayloadSerializer.Raw), (text, PayloadSerializer.PlainSystemTextJson()),
            (new Newtonsoft.Json.Linq.JValue(text), PayloadSerializer.NewtonsoftJson),
            .. Both.SelectMany(serializer => new object[] { text, new Query(text) }.Select(value => (value, serializer))),
        ];

        Assert.All(calls, call =>
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            Assert.Equal(MeshErrors.TooLarge, Assert.Throws<MeshException>(() => Payloads.Serialize(call.Value, call.Serializer)).Code);
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, text.Length);
        });
    }

    [Fact]
    public void Long_text_arrives_with_the_surrogate_pairs_at_the_ends_of_its_segments()
    {
        Query sent = new("a" + string.Concat(Enumerable.Repeat("😀", 40_000)));

        Assert.All(Both, serializer => Assert.Equal(sent, Copy(sent, serializer)));
    }

    private static IEnumerable<Job> Lazily(Job[] jobs)
    {
        foreach (Job job in jobs)
            yield return job;
    }

    private static T Read<T>(string json, PayloadSerializer serializer) => Payloads.Deserialize<T>(Encoding.UTF8.GetBytes(json), serializer);

    private static T Copy<T>(T value, PayloadSerializer serializer) => Payloads.Deserialize<T>(Payloads.Serialize(value, serializer), serializer);

    private static void AssertRefused<T>(string json, PayloadSerializer serializer, string named)
    {
        MeshException error = Assert.Throws<MeshException>(() => Read<T>(json, serializer));
        Assert.Equal(MeshErrors.BadContent, error.Code);
        Assert.Contains(named, error.Message, StringComparison.OrdinalIgnoreCase);
    }

    private sealed record Sale(string Receipt, int Cents, string? Cashier);

    private readonly record struct Point(int X, int Y);

    private sealed record Query(string? Filter = null, int Limit = 10);

    private sealed record Batch(Dictionary<string, List<Job>> Jobs);

    private sealed record Ping;

    private sealed class Seat(int row, int number)
    {
        public int Row => row;

        public int Number => number;
    }

    private class Job
    {
        public int JobId { get; set; }
    }

    private sealed class UrgentJob : Job;

    private sealed class Order
    {
        private readonly List<string> _items = [];
        private long _cents;

        public string Id { get; set; } = "";

        public IReadOnlyCollection<string> OrderItems => _items.AsReadOnly();

        public decimal Total => _cents / 100m;

        public void Add(long cents) => _cents += cents;
    }

    private sealed class Stamps
    {
        private readonly List<int> _days = [];

        public IEnumerable<int> Days => Enumerable.Reverse(_days);
    }

    private sealed class Nickname
    {
        private string? _name;

        public int Id { get; set; }

        public string Name => _name ?? "unknown";

        public void Rename(string name) => _name = name;
    }

    private sealed class Average
    {
        private int? _cached;

        public int Mean => _cached ??= Sum / Count;

        public Method Kind => Count > 1 ? Method.Cash : Method.Card;

        public int Sum { get; set; }

        public int Count { get; set; }
    }

    private sealed class Person
    {
        private readonly List<string> _names = [];

        public int Born { get; set; }

        public int Age => 2027 - Born;

        public IReadOnlyList<string> Names => _names.AsReadOnly();

        [Stj.JsonIgnore, Newtonsoft.Json.JsonIgnore]
        public string? Note { get; set; }
    }

    private sealed class Purse
    {
        [Stj.JsonInclude]
        internal int Coins { get; set; }

        [Newtonsoft.Json.JsonProperty]
        internal int Notes { get; set; }

        public string Owner { get; set; } = "ann";
    }
}
