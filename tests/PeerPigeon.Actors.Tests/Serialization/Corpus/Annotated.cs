using System.ComponentModel;
using System.Runtime.Serialization;
using System.Text.Json;
using Newtonsoft.Json.Linq;
using Nsj = Newtonsoft.Json;
using Stj = System.Text.Json.Serialization;

namespace PeerPigeon.Actors.Tests.Corpus;

/// <summary>The attributes of both JSON libraries. Each type also meets the serializer of the other library.</summary>
public static class Annotated
{
    public static NewtonsoftNames NewtonsoftPropertyName => new("1041");
    public static SystemTextNames SystemTextPropertyName => new("1041");
    public static NewtonsoftLogin NewtonsoftIgnore => new() { User = "ada", Password = "secret" };
    public static SystemTextLogin SystemTextIgnore => new() { User = "ada", Password = "secret" };
    public static Sparse OmittedNullsAndDefaults => new() { Retries = 3 };
    public static Contract DataContractMembers => new() { Id = 7, Cache = "warm" };
    public static OptedIn NewtonsoftOptIn => new() { Id = 7, Cache = "warm" };
    public static PrivateState IncludedPrivateField => new PrivateState().Set(7);
    public static Chosen AnnotatedConstructor => new(7, "tea");
    public static Pair<Colour, Colour?> EnumAsText => new(Colour.DarkRed, null);
    public static Envelope<Sku> OwnConverters => new("item", new("A-7"));
    public static NewtonsoftOpen NewtonsoftExtensionData => new() { Rest = { ["extra"] = 1 } };
    public static SystemTextOpen SystemTextExtensionData => new() { Rest = { ["extra"] = JsonElement.Parse("1") } };
    public static Envelope<Payment> SystemTextDerivedType => new("payment", new Card("4242"));
    public static Payment SystemTextDerivedTypeAtRoot => new Card("4242");
    public static Owner NewtonsoftTypeName => new() { Pet = new Dog { Name = "Rex", Tricks = 2 } };
    public static Populated PopulatedList => new() { Items = { 2 } };
    public static Quoted NumberAsText => new(long.MaxValue);
    public static Conditional ShouldSerializeMethod => new() { Draft = "unfinished" };
}

public sealed record NewtonsoftNames([property: Nsj.JsonProperty("receipt_no")] string Receipt);

public sealed record SystemTextNames([property: Stj.JsonPropertyName("receipt_no")] string Receipt);

public sealed record Quoted(
    [property: Stj.JsonNumberHandling(Stj.JsonNumberHandling.WriteAsString | Stj.JsonNumberHandling.AllowReadingFromString)] long Id);

public sealed class NewtonsoftLogin
{
    public string? User { get; set; }
    [Nsj.JsonIgnore] public string? Password { get; set; }
}

public sealed class SystemTextLogin
{
    public string? User { get; set; }
    [Stj.JsonIgnore] public string? Password { get; set; }
}

public sealed class Sparse
{
    [Nsj.JsonProperty(NullValueHandling = Nsj.NullValueHandling.Ignore)]
    [Stj.JsonIgnore(Condition = Stj.JsonIgnoreCondition.WhenWritingNull)]
    public string? Note { get; set; }

    [DefaultValue(3)]
    [Nsj.JsonProperty(DefaultValueHandling = Nsj.DefaultValueHandling.IgnoreAndPopulate)]
    public int Retries { get; set; }
}

[DataContract]
public sealed class Contract
{
    [DataMember(Name = "key")] public int Id { get; set; }
    public string? Cache { get; set; }
}

[Nsj.JsonObject(Nsj.MemberSerialization.OptIn)]
public sealed class OptedIn
{
    [Nsj.JsonProperty] public int Id { get; set; }
    public string? Cache { get; set; }
}

public sealed class PrivateState
{
    [Nsj.JsonProperty, Stj.JsonInclude] private int _half;

    public int Whole => 2 * _half;

    public PrivateState Set(int half)
    {
        _half = half;
        return this;
    }
}

[method: Nsj.JsonConstructor, Stj.JsonConstructor]
public sealed class Chosen(int id, string name)
{
    public Chosen() : this(0, "wrong constructor") { }

    public int Id { get; } = id;
    public string Name { get; } = name;
}

[Nsj.JsonConverter(typeof(Nsj.Converters.StringEnumConverter))]
[Stj.JsonConverter(typeof(Stj.JsonStringEnumConverter))]
public enum Colour
{
    Green,
    [EnumMember(Value = "dark-red")] DarkRed,
}

[Nsj.JsonConverter(typeof(NewtonsoftConverter))]
[Stj.JsonConverter(typeof(SystemTextConverter))]
public sealed record Sku(string Code)
{
    public sealed class NewtonsoftConverter : Nsj.JsonConverter<Sku>
    {
        public override void WriteJson(Nsj.JsonWriter writer, Sku? value, Nsj.JsonSerializer serializer) => writer.WriteValue(value!.Code);

        public override Sku ReadJson(
            Nsj.JsonReader reader, Type objectType, Sku? existingValue, bool hasExistingValue, Nsj.JsonSerializer serializer) =>
            new((string)reader.Value!);
    }

    public sealed class SystemTextConverter : Stj.JsonConverter<Sku>
    {
        public override void Write(Utf8JsonWriter writer, Sku value, JsonSerializerOptions options) => writer.WriteStringValue(value.Code);

        public override Sku Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetString()!);
    }
}

public sealed class NewtonsoftOpen
{
    [Nsj.JsonExtensionData] public Dictionary<string, JToken> Rest { get; set; } = [];
}

public sealed class SystemTextOpen
{
    [Stj.JsonExtensionData] public Dictionary<string, JsonElement> Rest { get; set; } = [];
}

[Stj.JsonDerivedType(typeof(Card), "card")]
public abstract record Payment;

public sealed record Card(string Digits) : Payment;

public sealed class Owner
{
    [Nsj.JsonProperty(TypeNameHandling = Nsj.TypeNameHandling.Auto)] public Animal? Pet { get; set; }
}

public sealed class Populated
{
    [Nsj.JsonProperty(ObjectCreationHandling = Nsj.ObjectCreationHandling.Reuse)]
    [Stj.JsonObjectCreationHandling(Stj.JsonObjectCreationHandling.Populate)]
    public List<int> Items { get; } = [1];
}

public sealed class Conditional
{
    public string? Draft { get; set; }

    public bool ShouldSerializeDraft() => false;
}
