using System.Collections.ObjectModel;
using System.Reflection;

namespace PeerPigeon.Actors.Common;

/// <summary>Finds the storage behind a getter that creates a wrapper for each call, such as <c>Items => new Collection&lt;T&gt;(_list)</c>.</summary>
internal static class CollectionViews
{
    // Enough for a wrapper around a wrapper, whose delegate has a closure.
    private const int MaxDepth = 4;

    /// <summary>The objects that two results of the getter both refer to; none if they are copies.</summary>
    public static List<object> StorageOf(object view, object? otherView)
    {
        List<object> storage = [];
        Collect(view, otherView, MaxDepth);
        return storage;

        void Collect(object? one, object? other, int depth)
        {
            if (one is null or string || one.GetType() != other?.GetType())
                return;
            if (ReferenceEquals(one, other))
            {
                storage.Add(one);
            }
            else if (depth > 0 && one is Delegate callback)
            {
                Collect(callback.Target, ((Delegate)other).Target, depth - 1);
            }
            else if (depth > 0 && MayWrap(one.GetType()))
            {
                foreach (FieldInfo field in CarryingMembers.FieldsOf(one.GetType()))
                    Collect(field.GetValue(one), field.GetValue(other), depth - 1);
            }
        }
    }

    // All other mutable collections of .NET copy their items.
    private static bool MayWrap(Type type) =>
        !MemberSetters.IsFramework(type) || (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(Collection<>));
}
