using System.Collections;
using System.Reflection;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// The members of one type that carry their own data: those with a setter, a constructor parameter or a field that they return unchanged. A view
/// such as <c>Lines => _lines.Where(…)</c> restores its collection only if none of them does.
/// </summary>
internal sealed class CarryingMembers(Type owner)
{
    private readonly List<MemberInfo> _members = [];

    /// <summary>Notes a member that is written to JSON, unless it is computed or cannot hold items.</summary>
    public void Add(MemberInfo member, bool isParameter)
    {
        bool isRestored = isParameter || HasSetter(member) || MemberSetters.IsWholeField(member);
        if (isRestored && MemberSetters.TypeOf(member).IsAssignableTo(typeof(IEnumerable)))
            _members.Add(member);
    }

    /// <summary>Whether a collection of a value that is being read has items, and one of these members shows them.</summary>
    /// <remarks>The test uses blank instances: such a member has items once the blank gets the collection, and none before.</remarks>
    public bool Restore(object target, object? collection)
    {
        if (_members.Count == 0 || !HasItems(collection))
            return false;

        object blank = BlankInstances.Create(target.GetType());
        object withCollection = BlankInstances.Create(target.GetType());
        foreach (FieldInfo field in FieldsOf(owner).Where(field => ReferenceEquals(field.GetValue(target), collection)))
            field.SetValue(withCollection, collection);
        return _members.Exists(member => ShowsItems(member, withCollection) && !ShowsItems(member, blank));
    }

    /// <summary>The instance fields of a type, including the private ones of its base types.</summary>
    public static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(MemberSetters.Instance | BindingFlags.DeclaredOnly).Concat(FieldsOf(type.BaseType));

    /// <summary>Whether a property has a setter. Only the declaring type sees a private one.</summary>
    public static bool HasSetter(MemberInfo member) =>
        member.DeclaringType!.GetProperty(member.Name, MemberSetters.Instance | BindingFlags.DeclaredOnly) is { CanWrite: true };

    private static bool HasItems(object? collection) => collection is IEnumerable items && items.Cast<object?>().Any();

    private static bool ShowsItems(MemberInfo member, object blank)
    {
        try
        {
            return HasItems(member is PropertyInfo property ? property.GetValue(blank) : ((FieldInfo)member).GetValue(blank));
        }
        catch (Exception)
        {
            return false;      // it needs other fields, which a blank instance lacks
        }
    }
}
