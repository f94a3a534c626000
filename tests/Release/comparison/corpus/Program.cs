// Prints what happens to each shape with each serializer, as JSON. Its assembly is compiled once and runs on both versions.
//   send   sends each shape between two peers
//   read   reads the JSON that a run of "send" has reported, which comes on standard input
using System.Reflection;
using System.Text.Json;
using Corpus;
using PeerPigeon.Actors;
using Results = System.Collections.Generic.Dictionary<string, System.Collections.Generic.Dictionary<string, string>>;

Dictionary<string, PayloadSerializer> serializers = new()
{
    ["Newtonsoft.Json"] = PayloadSerializer.NewtonsoftJson,
    ["System.Text.Json"] = PayloadSerializer.SystemTextJson(),
};
Results? written = args[0] == "read" ? JsonSerializer.Deserialize<Results>(Console.In.ReadToEnd()) : null;
Results results = [];
foreach ((string library, PayloadSerializer serializer) in serializers)
{
    using Peers? peers = written is null ? new(serializer) : null;
    foreach (Shape shape in AllShapes())
    {
        string name = $"{shape.Name}, {library}";
        results.Add(name, peers is null ? shape.Read(serializer, written![name]["JSON"]) : shape.Send(serializer, peers));
    }
}

Console.WriteLine(JsonSerializer.Serialize(results));

// Each public static property of these classes is a shape. It returns a new value for each call.
static IEnumerable<Shape> AllShapes() =>
    from family in new[] { typeof(Objects), typeof(Values), typeof(Collections), typeof(Annotated), typeof(SideEffects), typeof(Protobuf) }
    from property in family.GetProperties(BindingFlags.Public | BindingFlags.Static)
    select (Shape)Activator.CreateInstance(typeof(Shape<>).MakeGenericType(property.PropertyType), property)!;
