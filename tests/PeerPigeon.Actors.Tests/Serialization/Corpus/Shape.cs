using System.Reflection;
using System.Text;

namespace PeerPigeon.Actors.Tests.Corpus;

/// <summary>A message type with a sample value.</summary>
internal abstract class Shape(string name)
{
    public string Name => name;

    public static IEnumerable<Shape> AllOf(Type family) =>
        from property in family.GetProperties(BindingFlags.Public | BindingFlags.Static)
        orderby property.MetadataToken
        select (Shape)Activator.CreateInstance(typeof(Shape<>).MakeGenericType(property.PropertyType), property)!;

    /// <summary>Returns a line for each result, with the steps that have it.</summary>
    public abstract IEnumerable<string> Send(PayloadSerializer serializer, Peers peers);

    public abstract string Read(PayloadSerializer serializer, string json);
}

internal sealed class Shape<T>(PropertyInfo sample) : Shape(sample.Name)
{
    private readonly Func<T> _create = sample.GetMethod!.CreateDelegate<Func<T>>();

    public override IEnumerable<string> Send(PayloadSerializer serializer, Peers peers)
    {
        List<(string Name, string Result)> steps = [];

        // This step comes first, because a mesh may treat the first value of a type specially.
        if (SideEffects.During(_create(), value => Attempt(() => peers.EnqueueForNobody(value))) is { Length: > 0 } effects)
            steps.Add(("sending runs", effects));

        steps.Add(("JSON", Attempt(() => Encoding.UTF8.GetString(serializer.Serialize(_create()).Span))));
        steps.Add(("request", Attempt(() => Judge(peers.Ask(Name, _create())))));
        steps.Add(("durable", Attempt(() => Judge(peers.Enqueue(Name, _create())))));
        steps.Add(("document", Attempt(() => Judge(peers.Store(Name, _create())))));
        return steps.GroupBy(step => step.Result, step => step.Name, (result, names) => $"{string.Join(", ", names)}: {result}");
    }

    public override string Read(PayloadSerializer serializer, string json) =>
        Attempt(() => Judge(serializer.Deserialize<T>(Encoding.UTF8.GetBytes(json))));

    // The text of an error can improve, but programs depend on its type and code.
    private static string Attempt(Func<string> step)
    {
        try
        {
            return step();
        }
        catch (MeshException error)
        {
            return $"refused with {error.Code}";
        }
        catch (Exception error) when (error is Newtonsoft.Json.JsonException or System.Text.Json.JsonException or NotSupportedException
            or ArgumentException or InvalidOperationException)
        {
            return $"refused with {error.GetType()}";
        }
    }

    private string Judge(T? received)
    {
        string description = Description.Of(received);
        return description == Description.Of(_create()) ? "intact" : $"arrives as {description}";
    }
}
