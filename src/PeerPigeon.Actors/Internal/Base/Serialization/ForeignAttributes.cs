using System.Reflection;

namespace PeerPigeon.Actors;

/// <summary>A JSON library, and the namespace of its attributes.</summary>
internal sealed record JsonLibrary(string Name, string AttributeNamespace)
{
    public static readonly JsonLibrary Newtonsoft = new("Newtonsoft.Json", "Newtonsoft.Json");
    public static readonly JsonLibrary SystemText = new("System.Text.Json", "System.Text.Json.Serialization");

    public JsonLibrary Other => ReferenceEquals(this, Newtonsoft) ? SystemText : Newtonsoft;
}

/// <summary>Finds attributes that have no effect, because they belong to the JSON library that is not in use.</summary>
internal static class ForeignAttributes
{
    private const string Ignore = "JsonIgnoreAttribute";

    /// <summary>Describes the first such attribute of a type; null if it has none, or is annotated for both libraries.</summary>
    public static string? Find(Type type, JsonLibrary used)
    {
        if (TypeGraph.IsOwn(type))
            return null;
        foreach (MemberInfo member in TypeGraph.AttributeTargets(type))
        {
            string[] own = NamesOn(member, used);
            // The other attributes do not correspond one to one, so any attribute of the used library counts as their counterpart.
            if (NamesOn(member, used.Other).FirstOrDefault(name => name == Ignore ? !own.Contains(name) : own.Length == 0) is { } foreign)
                return $"[{foreign[..^nameof(Attribute).Length]}] on {member.Name}";
        }

        return null;
    }

    private static string[] NamesOn(MemberInfo member, JsonLibrary library) =>
    [
        .. member.CustomAttributes.Select(data => data.AttributeType).Where(type => type.Namespace == library.AttributeNamespace)
            .Select(type => type.Name),
    ];
}
