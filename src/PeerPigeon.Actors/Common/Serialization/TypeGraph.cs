using System.Reflection;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Lists the types and members that a payload type declares, directly or through its members.</summary>
internal static class TypeGraph
{
    /// <summary>A generic type can declare ever deeper instantiations of itself.</summary>
    public const int MaxTypes = 1000;

    public static List<Type> From(Type root)
    {
        List<Type> found = [root];
        for (var i = 0; i < found.Count && found.Count < MaxTypes; i++)
        {
            Type type = found[i];
            IEnumerable<Type> parts = type.HasElementType ? [type.GetElementType()!]
                : MemberSetters.IsFramework(type) ? type.GenericTypeArguments
                : DataMembers(type).Where(member => member is FieldInfo { IsPublic: true } or PropertyInfo { GetMethod.IsPublic: true })
                    .Select(MemberSetters.TypeOf).Append(CollectionTypes.ArgumentOf(type, typeof(IEnumerable<>)) ?? type);
            found.AddRange([.. parts.Except(found)]);
        }

        return found;
    }

    /// <summary>Whether a type belongs to this library, so that an application could not act on a warning about it.</summary>
    public static bool IsOwn(Type type) => type.Assembly == typeof(TypeGraph).Assembly || type.Assembly == typeof(PeerId).Assembly;

    /// <summary>The type itself and its members, which can all have attributes.</summary>
    public static IEnumerable<MemberInfo> AttributeTargets(Type type) =>
        MemberSetters.IsFramework(type) ? [] : [type, .. type.IsEnum ? type.GetFields() : DataMembers(type), .. type.GetConstructors()];

    private static IEnumerable<MemberInfo> DataMembers(Type type) =>
        [.. type.GetProperties(MemberSetters.Instance), .. type.GetFields(MemberSetters.Instance)];
}
