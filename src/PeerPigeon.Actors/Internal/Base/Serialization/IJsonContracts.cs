using System.Reflection;

namespace PeerPigeon.Actors.Internal.Base.Serialization;

/// <summary>Describes how a JSON library writes the members of types.</summary>
internal interface IJsonContracts
{
    /// <returns>Null if a converter writes the type.</returns>
    IEnumerable<JsonMember>? MembersOf(Type type);
}

/// <summary>A property or field, and its name in JSON.</summary>
internal sealed record JsonMember(MemberInfo Info, string Name);
