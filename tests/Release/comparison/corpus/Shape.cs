using System.Reflection;
using System.Text;
using PeerPigeon.Actors;

namespace Corpus;

/// <summary>A message type with a sample value. Its methods return the result of each step.</summary>
internal abstract class Shape(string name)
{
    public string Name => name;

    public abstract Dictionary<string, string> Send(PayloadSerializer serializer, Peers peers);

    public abstract Dictionary<string, string> Read(PayloadSerializer serializer, string json);
}

internal sealed class Shape<T>(PropertyInfo sample) : Shape(sample.Name)
{
    private const string Refused = "refused";

    private readonly Func<T> _create = sample.GetMethod!.CreateDelegate<Func<T>>();

    public override Dictionary<string, string> Send(PayloadSerializer serializer, Peers peers)
    {
        Dictionary<string, string> steps = [];

        // This step comes first, because a mesh may treat the first value of a type specially.
        if (SideEffects.During(_create(), value => Attempt(() => peers.EnqueueForNobody(value))) is { Length: > 0 } effects)
            steps["sending runs"] = effects;

        steps["JSON"] = Attempt(() => Encoding.UTF8.GetString(serializer.Serialize(_create()).Span));
        steps["request"] = Attempt(() => Judge(peers.Ask(Name, _create())));
        steps["durable"] = Attempt(() => Judge(peers.Enqueue(Name, _create())));
        steps["document"] = Attempt(() => Judge(peers.Store(Name, _create())));
        return steps;
    }

    public override Dictionary<string, string> Read(PayloadSerializer serializer, string json) => new()
    {
        ["read"] = json.StartsWith(Refused) ? "not written" : Attempt(() => Judge(serializer.Deserialize<T>(Encoding.UTF8.GetBytes(json)))),
    };

    // The text of an error can improve, but programs depend on its type and code.
    private static string Attempt(Func<string> step)
    {
        try
        {
            return step();
        }
        catch (MeshException error)
        {
            return $"{Refused} with {error.Code}";
        }
        catch (Exception error) when (error is Newtonsoft.Json.JsonException or System.Text.Json.JsonException or NotSupportedException
            or ArgumentException or InvalidOperationException)
        {
            return $"{Refused} with {error.GetType()}";
        }
        catch (Exception error)
        {
            return $"{Refused} with an unexpected {error.GetType()}";
        }
    }

    private string Judge(T? received)
    {
        string description = Description.Of(received);
        return description == Description.Of(_create()) ? "intact" : $"arrives as {description}";
    }
}
