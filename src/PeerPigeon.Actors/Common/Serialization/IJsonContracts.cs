using System.Reflection;

namespace PeerPigeon.Actors.Common;

/// <summary>Describes how a JSON library writes and reads the members of types.</summary>
internal interface IJsonContracts
{
    /// <returns>Null if a converter writes the type.</returns>
    IEnumerable<JsonMember>? MembersOf(Type type);

    /// <returns>Null for a scalar, and if a converter or a discriminator decides how the type is read.</returns>
    JsonShape? ShapeOf(Type type);
}

/// <summary>A property or field, and its name in JSON.</summary>
internal sealed record JsonMember(MemberInfo Info, string Name);

/// <summary>How a type is read: as a collection of one type of item, or as an object with fields.</summary>
internal sealed record JsonShape(Type? Item, JsonField[] Fields)
{
    public bool IgnoresCase { get; init; }

    /// <summary>Whether the type keeps the fields that it does not declare.</summary>
    public bool HasExtensionData { get; init; }
}

/// <summary>A field that a type declares. It has no type if it is skipped, or has a converter of its own.</summary>
internal sealed record JsonField(string Name, Type? Type, FieldNeed Need);

/// <summary>What it means if a payload lacks a field.</summary>
internal enum FieldNeed
{
    /// <summary>Nothing, because the field is not read.</summary>
    Skipped,

    /// <summary>The member is nullable or has a declared default, or its sender may omit it.</summary>
    Optional,

    /// <summary>The member keeps its initial value.</summary>
    Expected,

    /// <summary>The library refuses the payload.</summary>
    Required,
}
