using Newtonsoft.Json.Linq;

namespace PeerPigeon.Bench;

/// <summary>One row of benchmark results: the parameters of a case and its measured values.</summary>
/// <param name="Kind">The table that the row belongs to. Rows of one kind have the same columns.</param>
/// <param name="Label">The parameters as text, for the table.</param>
/// <param name="Parameters">The parameters as JSON fields.</param>
/// <param name="Figures">The measured values; null where this platform cannot measure one.</param>
internal sealed record BenchCase(
    string Kind, string Label, IReadOnlyList<(string Name, JToken? Value)> Parameters, IReadOnlyList<(BenchColumn Column, double? Value)> Figures)
{
    public JObject ToJson()
    {
        JObject json = new() { ["kind"] = Kind };
        foreach ((string name, JToken? value) in Parameters)
            json[name] = value ?? JValue.CreateNull();
        foreach ((BenchColumn column, double? value) in Figures)
            json[column.Field] = value is { } known ? Math.Round(known, 3) : null;
        return json;
    }
}
