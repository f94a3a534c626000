using System.Reflection;
using System.Runtime.Serialization;
using System.Text.Json.Serialization;

namespace PeerPigeon.Actors.Common;

/// <summary>A JSON library, and the namespace of its attributes.</summary>
internal sealed record JsonLibrary(string Name, string AttributeNamespace)
{
    public static readonly JsonLibrary Newtonsoft = new("Newtonsoft.Json", "Newtonsoft.Json");
    public static readonly JsonLibrary SystemText = new("System.Text.Json", "System.Text.Json.Serialization");
    public static readonly JsonLibrary PlainSystemText = SystemText with { ObeysOtherIgnore = false };

    public bool ObeysOtherIgnore { get; private init; } = true;

    public JsonLibrary Other => ReferenceEquals(this, Newtonsoft) ? SystemText : Newtonsoft;
}

/// <summary>Finds attributes of the JSON library that is not in use. Only <c>[JsonIgnore]</c> is obeyed, since it may guard a secret.</summary>
internal static class ForeignAttributes
{
    /// <summary>Describes the first such attribute of a type that has no effect; null if it has none, or is annotated for both libraries.</summary>
    public static string? Find(Type type, JsonLibrary used)
    {
        // The attributes do not correspond one to one, so any attribute of the used library counts as their counterpart.
        foreach (MemberInfo member in Targets(type).Where(member => !NamesOn(member, used).Any() && !IsOmitted(member, used)))
        {
            if (NamesOn(member, used.Other).FirstOrDefault() is { } foreign)
                return $"[{foreign[..^nameof(Attribute).Length]}] on {member.Name}";
        }

        return null;
    }

    /// <summary>Why a value of this type would lose data: only the other library includes a member that is not public; or null.</summary>
    public static string? FindLoss(Type type, JsonLibrary used)
    {
        string include = used == JsonLibrary.Newtonsoft ? nameof(JsonIncludeAttribute) : nameof(Newtonsoft.Json.JsonPropertyAttribute);
        MemberInfo? lost = Targets(type).FirstOrDefault(member =>
            used.ObeysOtherIgnore
            && member is FieldInfo { IsPublic: false } or PropertyInfo { GetMethod.IsPublic: false }
            && NamesOn(member, used.Other).Contains(include, StringComparer.Ordinal)
            && !NamesOn(member, used).Any());
        return lost is null
            ? null
            : $"{type.Name}.{lost.Name} would not be sent, because only {used.Other.Name} includes it; add the attribute of {used.Name}, "
                + "or set MeshOptions.Serializer";
    }

    /// <summary>The names of the public members for which <see cref="IsOmitted"/> holds.</summary>
    public static string[] FindOmitted(Type type, JsonLibrary used) =>
    [
        .. Targets(type).Where(member => member is FieldInfo { IsPublic: true } or PropertyInfo { GetMethod.IsPublic: true })
            .Where(member => IsOmitted(member, used)).Select(member => member.Name),
    ];

    /// <summary>Whether a type needs a warning about its attributes.</summary>
    public static bool HasAny(Type type, JsonLibrary used) => Find(type, used) is not null || FindOmitted(type, used).Length > 0;

    /// <summary>
    /// Whether a member is not written, because the other library ignores it and no attribute of the used one asks for it. It is still read, because
    /// earlier versions wrote it; see <see cref="OmittedMembers"/>.
    /// </summary>
    public static bool IsOmitted(MemberInfo member, JsonLibrary used) =>
        used.ObeysOtherIgnore
        && (used == JsonLibrary.Newtonsoft
            ? member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenWriting }
                && !Attribute.IsDefined(member, typeof(DataMemberAttribute))
            : Attribute.IsDefined(member, typeof(Newtonsoft.Json.JsonIgnoreAttribute)))
        && !NamesOn(member, used).Any();

    private static IEnumerable<MemberInfo> Targets(Type type) => TypeGraph.IsOwn(type) ? [] : TypeGraph.AttributeTargets(type);

    private static IEnumerable<string> NamesOn(MemberInfo member, JsonLibrary library) =>
        member.CustomAttributes.Select(data => data.AttributeType).Where(type => type.Namespace == library.AttributeNamespace)
            .Select(type => type.Name);
}
