using System.Reflection;
using System.Text.Json;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Tests;

[Trait("Tier", "Commit")]
public sealed class GeneratedValueTests : SerializationSpec
{
    [Theory, InlineData("newtonsoft"), InlineData("web"), InlineData("snake"), Trait("Category", Fuzz.Category)]
    public void Generated_values_arrive_unchanged_and_with_one_representation_in_every_api(string serializer)
    {
        Start(serializer);
        ForEach(Fuzz.Rounds(4), nameof(CheckApis), serializer);
    }

    [Theory, InlineData("newtonsoft"), InlineData("web"), Trait("Category", Fuzz.Category)]
    public void Generated_values_survive_the_serializer(string serializer) => ForEach(Fuzz.Rounds(40), nameof(CheckSerializer), serializer);

    private void ForEach(int rounds, string check, string serializer)
    {
        for (var seed = 0; seed < rounds; seed++)
        {
            Delegate next = new GeneratedValues(seed).NextType(depth: 3 - (seed % 4));
            typeof(GeneratedValueTests).GetMethod(check, MemberSetters.Instance | BindingFlags.Static)!
                .MakeGenericMethod(next.GetType().GenericTypeArguments).Invoke(this, [next, Named(serializer), seed]);
        }
    }

    private void CheckApis<T>(Func<T> next, PayloadSerializer serializer, int seed)
    {
        T value = next();
        JsonElement written = JsonElement.Parse(serializer.Serialize(value).Span);

        Assert.All(
            ThroughAllApis<T>(value), copy => Assert.Equal($"{seed} {GeneratedValues.Describe(value)}", $"{seed} {GeneratedValues.Describe(copy)}"));
        Assert.All(ThroughAllApis<JsonElement>(value), json => Assert.True(JsonElement.DeepEquals(written, json), $"{seed}: {written} and {json}"));
    }

    private static void CheckSerializer<T>(Func<T> next, PayloadSerializer serializer, int seed)
    {
        for (var i = 0; i < 5; i++)
        {
            T value = next();
            T?[] copies =
            [
                serializer.Deserialize<T>(serializer.Serialize(value)),
                ApplicationJson.Read<T>(ApplicationJson.Bind(ApplicationJson.ToToken(value, serializer), serializer)),
            ];
            Assert.All(copies, copy => Assert.Equal($"{seed} {GeneratedValues.Describe(value)}", $"{seed} {GeneratedValues.Describe(copy)}"));
        }
    }
}
