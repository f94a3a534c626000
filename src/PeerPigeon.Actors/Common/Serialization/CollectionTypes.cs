using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;

namespace PeerPigeon.Actors.Common;

/// <summary>Inspects, creates and fills collections whose types are known only at run time.</summary>
internal static class CollectionTypes
{
    private static readonly ConcurrentDictionary<Type, Filler?> Fillers = [];

    public static bool IsCollection(Type type) =>
        type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable)) && !JsonTreeConverter.Instance.CanConvert(type);

    /// <summary>The type argument with which a type is or implements a generic interface; null if it does not.</summary>
    public static Type? ArgumentOf(Type type, Type definition) => type.GetInterfaces().Prepend(type)
        .FirstOrDefault(candidate => candidate.IsGenericType && candidate.GetGenericTypeDefinition() == definition)?.GenericTypeArguments[0];

    public static bool IsStack(Type type)
    {
        if (!type.IsGenericType)
            return false;

        Type definition = type.GetGenericTypeDefinition();
        bool isMutableStack = definition == typeof(Stack<>) || definition == typeof(ConcurrentStack<>);
        return isMutableStack || definition == typeof(ImmutableStack<>) || definition == typeof(IImmutableStack<>);
    }

    /// <summary>Creates a stack from its items, the top one first.</summary>
    public static object? ToStack<T>(Type type, List<T>? items)
    {
        items?.Reverse();
        return items is null ? null
            : type == typeof(Stack<T>) ? new Stack<T>(items)
            : type == typeof(ConcurrentStack<T>) ? new ConcurrentStack<T>(items)
            : ImmutableStack.CreateRange(items);
    }

    public static bool IsMutable(object? collection) => collection is not null && FillerOf(collection.GetType())?.IsMutable(collection) == true;

    public static bool IsEmpty(object collection) => FillerOf(collection.GetType())?.IsEmpty(collection) == true;

    /// <summary>Replaces the items of a collection.</summary>
    /// <returns>False if the collection is read-only, or does not hold all the items afterwards.</returns>
    public static bool TryRefill(object? collection, object? items) =>
        collection is not null && FillerOf(collection.GetType())?.TryRefill(collection, items) == true;

    /// <summary>Gives received items the type and comparer of a member's initial collection, which may be shared and is not modified.</summary>
    public static object? Like(object? initial, object? items)
    {
        if (initial is null || items is null || FillerOf(initial.GetType()) is not { } filler)
            return items;

        return filler.CreateLike(initial, items) is { } copy && filler.TryRefill(copy, items) ? copy : items;
    }

    private static Filler? FillerOf(Type type) => Fillers.GetOrAdd(type, static type => ArgumentOf(type, typeof(ICollection<>)) is { } item
        ? (Filler?)Activator.CreateInstance(typeof(Filler<>).MakeGenericType(item), type)
        : null);

    /// <summary>Creates and fills the collections of one type.</summary>
    private abstract class Filler(Type type)
    {
        private readonly PropertyInfo? _comparer = type.GetProperty("Comparer");

        /// <returns>An empty collection; null if the items need no other, or none can be created.</returns>
        public object? CreateLike(object initial, object items)
        {
            object? comparer = _comparer?.GetValue(initial);
            if (items.GetType() == type && Equals(comparer, _comparer?.GetValue(items)))
                return null;
            return (_comparer is null ? null : type.GetConstructor([_comparer.PropertyType]))?.Invoke([comparer])
                ?? type.GetConstructor([])?.Invoke(null);
        }

        public abstract bool IsMutable(object collection);

        public abstract bool IsEmpty(object collection);

        public abstract bool TryRefill(object collection, object? items);
    }

    /// <inheritdoc />
    private sealed class Filler<T>(Type type) : Filler(type)
    {
        public override bool IsMutable(object collection) => collection is ICollection<T> { IsReadOnly: false };

        public override bool IsEmpty(object collection) => collection is ICollection<T> { Count: 0 };

        public override bool TryRefill(object collection, object? items)
        {
            if (collection is not ICollection<T> { IsReadOnly: false } target || items is not IEnumerable<T> source)
                return false;
            target.Clear();
            var count = 0;
            foreach (T item in source)
            {
                target.Add(item);
                count++;
            }

            return target.Count == count;
        }
    }
}
