namespace PeerPigeon.Actors.Tests.Corpus;

/// <summary>Compares what happens to users' message types with the files in <c>Golden</c>.</summary>
public sealed class CorpusTests
{
    private const string Golden = "tests/PeerPigeon.Actors.Tests/Serialization/Corpus/Golden";

    // Each public static property of these classes is a shape. It returns a new value for each call.
    private static readonly Type[] Families =
        [typeof(Objects), typeof(Values), typeof(Collections), typeof(Annotated), typeof(SideEffects), typeof(Protobuf)];

    public static TheoryData<string> Serializers => ["newtonsoft", "system-text-json"];

    private static IEnumerable<Shape> Shapes => Families.SelectMany(Shape.AllOf);

    [Theory]
    [MemberData(nameof(Serializers))]
    public void Every_shape_is_written_and_delivered_as_recorded(string library)
    {
        PayloadSerializer serializer = SerializerOf(library);
        using Peers peers = new(serializer);

        Verify($"{library}.sent.txt", Shapes.SelectMany(shape => shape.Send(serializer, peers).Select(step => $"{shape.Name}, {step}")));
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public void Json_of_a_release_is_read_as_recorded(string library)
    {
        PayloadSerializer serializer = SerializerOf(library);
        Dictionary<string, Shape> shapes = Shapes.ToDictionary(shape => shape.Name, StringComparer.Ordinal);
        IEnumerable<string> results =
            from line in Repository.LinesOf($"{Golden}/{library}.written-by-0.7.0.txt")
            let parts = line.Split(": ", 2)
            select $"{parts[0]}: {shapes[parts[0]].Read(serializer, json: parts[1])}";

        Verify($"{library}.read.txt", results);
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public void Sending_runs_no_initializer_constructor_or_setter(string library)
    {
        using Peers peers = new(SerializerOf(library));

        Assert.Empty(SideEffects.During(SideEffects.EffectInInitializer, value => peers.EnqueueForNobody(value)));
        Assert.Empty(SideEffects.During(SideEffects.EffectInConstructor, value => peers.EnqueueForNobody(value)));
        Assert.Empty(SideEffects.During(SideEffects.EffectInSetter, value => peers.EnqueueForNobody(value)));
    }

    [Theory]
    [MemberData(nameof(Serializers))]
    public void Collection_that_its_getter_wraps_for_each_call_arrives_with_its_items(string library)
    {
        using Peers peers = new(SerializerOf(library));

        Assert.Equal([5, -2, 3], peers.Ask("amounts", Collections.NewWrapperForEachCall).Amounts);
    }

    private static PayloadSerializer SerializerOf(string library) =>
        library == "newtonsoft" ? PayloadSerializer.NewtonsoftJson : PayloadSerializer.SystemTextJson();

    private static void Verify(string file, IEnumerable<string> results)
    {
        string[] actual = [.. results];
        string[] expected = Repository.LinesOf($"{Golden}/{file}");
        if (actual.SequenceEqual(expected, StringComparer.Ordinal))
            return;

        string received = Path.Combine(AppContext.BaseDirectory, file);
        File.WriteAllLines(received, actual);
        string[] changes =
        [
            .. expected.Except(actual, StringComparer.Ordinal).Select(line => $"- {line}"),
            .. actual.Except(expected, StringComparer.Ordinal).Select(line => $"+ {line}"),
        ];
        Assert.Fail($"The results differ from {Golden}/{file}. If that is intended, replace it with {received}.\n{string.Join('\n', changes)}");
    }
}
