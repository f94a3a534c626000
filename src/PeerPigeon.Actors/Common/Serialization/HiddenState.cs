using System.Reflection;

namespace PeerPigeon.Actors.Common;

/// <summary>Selects the properties of one type that may show data which no setter restores, and so need a <see cref="ReadBack"/>.</summary>
/// <remarks>If each field belongs to a member, a computed property loses nothing. It may then differ, as <c>Age => Now - Born</c> does.</remarks>
internal sealed class HiddenState
{
    private readonly bool _exists;

    /// <param name="owner">The type.</param>
    /// <param name="members">All members of its contract. The field of an ignored one is left behind on purpose.</param>
    public HiddenState(Type owner, IEnumerable<MemberInfo> members)
    {
        FieldInfo[] known = [.. members.Select(FieldOf).OfType<FieldInfo>()];
        _exists = CarryingMembers.FieldsOf(owner).Where(MayHoldData).Any(field => !known.Any(field.HasSameMetadataDefinitionAs));
    }

    /// <summary>Whether a member that is neither ignored nor a constructor's parameter must be read back.</summary>
    /// <param name="member">A property or a field.</param>
    /// <param name="isRestored">Whether <see cref="MemberSetters"/> has found a way to set it.</param>
    public bool MayAffect(MemberInfo member, bool isRestored)
    {
        if (member is not PropertyInfo property || MemberSetters.IsFramework(member.DeclaringType!) || CarryingMembers.HasSetter(member))
            return false;
        if (MemberSetters.IsWholeField(member))
            return !isRestored;

        // A field that JSON could never fill is a cache, such as Pattern => _pattern ??= new(Text).
        return FieldOf(member) is null ? _exists : IsCreatable(property.PropertyType);
    }

    private static FieldInfo? FieldOf(MemberInfo member) =>
        MemberSetters.FieldOf(member, isCollection: true) ?? NamedFields.Find((PropertyInfo)member);

    private static bool MayHoldData(FieldInfo field)
    {
        bool isMachinery = field.FieldType.IsAssignableTo(typeof(Delegate)) || field.FieldType == typeof(Lock);
        return !isMachinery && !MemberSetters.IsFramework(field.DeclaringType!) && !LossyValues.IsIgnored(field);
    }

    private static bool IsCreatable(Type type)
    {
        if (type.IsValueType || type.IsAssignableTo(typeof(System.Collections.IEnumerable)))
            return true;
        HashSet<string?> names = new(type.GetProperties().Select(property => property.Name), StringComparer.OrdinalIgnoreCase);
        return type.GetConstructors().Any(constructor => constructor.GetParameters().All(parameter => names.Contains(parameter.Name)));
    }
}
