using System.Collections;
using System.Reflection;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Refuses a value if a property without a setter does not return what was received for it.</summary>
/// <remarks>The properties are compared after the whole payload has been read, because a getter may depend on any other member.</remarks>
internal static class ReadBack
{
    [ThreadStatic]
    private static List<Received>? _received;

    /// <summary>Creates a setter that also keeps its value for the comparison.</summary>
    /// <param name="member">A property that <see cref="HiddenState"/> has selected.</param>
    /// <param name="get">The library's getter.</param>
    /// <param name="set">Tries to restore the property; null if it is computed.</param>
    public static Action<object, object?> Expect(MemberInfo member, Func<object, object?> get, Action<object, object?>? set)
    {
        Property property = new(member, get, IsView: MemberSetters.HasField(member));
        return (target, value) =>
        {
            set?.Invoke(target, value);
            _received ??= [];
            _received.Add(new Received(property, target, value));
        };
    }

    /// <summary>Starts to collect the values of one payload. A converter may be reading another one on this thread.</summary>
    public static Scope Begin()
    {
        Scope scope = new(_received);
        _received = null;
        return scope;
    }

    /// <summary>Drops what has been collected, because the payload is read again.</summary>
    public static void Reset() => _received = null;

    /// <summary>Describes the first property that differs; null if none does.</summary>
    /// <param name="serializer">Writes the values that <c>Equals</c> cannot compare.</param>
    public static string? FindProblem(PayloadSerializer serializer) => _received is { } received ? FindProblem(received, serializer) : null;

    private static string? FindProblem(List<Received> received, PayloadSerializer serializer) =>
        received.Find(one => !HasArrived(one, serializer))?.Property.Member is { } lost
            ? $"{lost.DeclaringType!.Name}.{lost.Name} cannot be given the received value; add a setter or a constructor parameter, or [JsonIgnore]"
            : null;

    private static bool HasArrived(Received received, PayloadSerializer serializer)
    {
        try
        {
            object? sent = received.Value;
            object? shown = received.Property.Get(received.Target);
            if (Equals(sent, shown))
                return true;
            if (IsCollection(shown) && (sent is null || IsCollection(sent)))
                return HasSameItems((IEnumerable?)sent ?? Array.Empty<object>(), (IEnumerable)shown!, received.Property.IsView, serializer);
            return CanonicalJson.AreEqual(JsonOf(sent, serializer), JsonOf(shown, serializer));
        }
        catch (Exception)
        {
            return false;      // the getter needs the state that has not arrived
        }
    }

    // Only a view can have reordered the received items. Any other collection may come from a hash table, whose order differs between processes.
    private static bool HasSameItems(IEnumerable received, IEnumerable shown, bool isView, PayloadSerializer serializer)
    {
        object?[] expected = [.. received.Cast<object?>()];
        object?[] actual = [.. shown.Cast<object?>().Take(expected.Length + 1)];
        if (expected.SequenceEqual(actual))
            return true;

        bool keepsOrder = isView && shown is not IDictionary && CollectionTypes.ArgumentOf(shown.GetType(), typeof(ISet<>)) is null;
        return TextsOf(expected).SequenceEqual(TextsOf(actual), StringComparer.Ordinal);

        IEnumerable<string> TextsOf(object?[] items)
        {
            IEnumerable<string> texts = items.Select(item => JsonOf(item, serializer).ToString());
            return keepsOrder ? texts : texts.Order(StringComparer.Ordinal);
        }
    }

    private static bool IsCollection(object? value) => value is not null && CollectionTypes.IsCollection(value.GetType());

    private static RawJson JsonOf(object? value, PayloadSerializer serializer) =>
        PayloadReader.Parse(serializer.SerializeWithin(value, DocumentEntry.MaxDocumentBytes));

    /// <summary>Restores the values of the outer payload.</summary>
    public readonly struct Scope(List<Received>? outer) : IDisposable
    {
        public void Dispose() => _received = outer;
    }

    /// <summary>A property that is checked. A view shows a field that has been given the received items.</summary>
    public sealed record Property(MemberInfo Member, Func<object, object?> Get, bool IsView);

    /// <summary>The value that one object has received for a property.</summary>
    public sealed record Received(Property Property, object Target, object? Value);
}
