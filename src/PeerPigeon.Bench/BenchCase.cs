using Newtonsoft.Json.Linq;

namespace PeerPigeon.Bench;

/// <summary>One line of the benchmark: what was done, and the figures.</summary>
/// <param name="Kind">Lines of a kind stand in one table, and have the same columns.</param>
/// <param name="Label">What was done, for people.</param>
/// <param name="Terms">The same for scripts.</param>
/// <param name="Figures">Null for what cannot be told here.</param>
internal sealed record BenchCase(
    string Kind, string Label, IReadOnlyList<(string Name, JToken? Value)> Terms, IReadOnlyList<(BenchColumn Column, double? Value)> Figures)
{
    public JObject ToJson()
    {
        JObject json = new() { ["kind"] = Kind };
        foreach ((string name, JToken? value) in Terms)
            json[name] = value ?? JValue.CreateNull();
        foreach ((BenchColumn column, double? value) in Figures)
            json[column.Field] = value is { } known ? Math.Round(known, 3) : null;
        return json;
    }
}
