using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Turns a change of a typed value into a change of the stored JSON that keeps the fields which the type does not know.</summary>
/// <remarks>
/// It compares three values: the <i>stored</i> one, the <i>known</i> one, which is the stored one after a round trip through the type, and the
/// <i>changed</i> one. A field is unknown if only the stored value has it. That needs no contract, so it works with every serializer.
/// </remarks>
internal static class TypedUpdate
{
    /// <param name="name">The document's name, for error messages.</param>
    /// <param name="serializer">The mesh's serializer; null for the one that has read the stored value.</param>
    public static Func<JToken?, JToken?> Of<T>(string name, Func<T?, T?> change, PayloadSerializer? serializer)
    {
        ArgumentNullException.ThrowIfNull(change);
        return stored => stored is null ? Create(name, change, serializer) : Edit(stored, change, serializer);
    }

    private static JToken? Create<T>(string name, Func<T?, T?> change, PayloadSerializer? serializer)
    {
        if (default(T) is not null)
            throw new MeshException(
                MeshErrors.NotFound, $"document '{name}' does not exist, and {typeof(T).Name} cannot be null; use a nullable type to create it");
        return change(default) is { } created ? ApplicationJson.ToToken(created, serializer) : null;
    }

    private static JToken? Edit<T>(JToken stored, Func<T?, T?> change, PayloadSerializer? serializer)
    {
        serializer ??= stored.Annotation<PayloadSerializer>();
        T? value = ApplicationJson.Read<T>(serializer is null ? stored : ApplicationJson.Bind(stored, serializer));

        // The change may modify the value in place.
        JToken known = Write(value).DeepClone();
        return change(value) is { } changed ? Merge(stored, known, Write(changed)) : null;

        JToken Write(T? typed)
        {
            JToken token = OmittedMembers.Track(typed, serializer, ApplicationJson.ToToken);
            RawJson? withOmitted = token.Annotation<OmittedMembers>()?.KeepStored(ApplicationJson.Write(stored));
            return withOmitted?.ToToken() ?? token;
        }
    }

    private static JToken Merge(JToken stored, JToken? known, JToken changed) => (stored, known, changed) switch
    {
        _ when JToken.DeepEquals(stored, known) => changed,
        (JObject all, JObject before, JObject after) => MergeFields(all, before, after),
        (JArray all, JArray before, JArray after) when all.Count == before.Count => MergeItems(all, before, after),
        _ => changed,
    };

    // The stored order is kept, because a type discriminator must stay first.
    private static JObject MergeFields(JObject stored, JObject known, JObject changed)
    {
        Dictionary<string, string> respelled = new(StringComparer.OrdinalIgnoreCase);
        foreach (JProperty field in known.Properties().Concat(changed.Properties()).Where(field => !stored.ContainsKey(field.Name)))
            respelled[WithoutSeparators(field.Name)] = field.Name;

        JObject merged = [];
        foreach (JProperty field in stored.Properties())
        {
            // The stored value may have been written with another naming policy.
            string name = known.ContainsKey(field.Name) ? field.Name : respelled.GetValueOrDefault(WithoutSeparators(field.Name), field.Name);
            if (changed[name] is { } value)
                merged[name] = Merge(field.Value, known[name], value);
            else if (!known.ContainsKey(name))
                merged[name] = field.Value;
        }

        foreach (JProperty added in changed.Properties().Where(field => !merged.ContainsKey(field.Name)))
            merged[added.Name] = added.Value;
        return merged;
    }

    private static string WithoutSeparators(string name) => string.Concat(name.Split('_', '-'));

    private static JArray MergeItems(JArray stored, JArray known, JArray changed)
    {
        int?[] origins = ItemOrigins.Find(known, changed);
        return [.. changed.Select((item, index) => origins[index] is { } origin ? Merge(stored[origin], known[origin], item) : item)];
    }
}
