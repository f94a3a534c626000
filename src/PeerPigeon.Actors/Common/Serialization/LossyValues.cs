using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;

namespace PeerPigeon.Actors.Common;

/// <summary>Finds the values that a JSON library would accept although they cannot arrive unchanged.</summary>
/// <param name="losesDerivedTypes">Whether the library reads a member of this type as exactly this type.</param>
/// <param name="remedy">How derived types are registered with the library.</param>
internal sealed class LossyValues(Func<Type, bool> losesDerivedTypes, string remedy)
{
    private readonly ConcurrentDictionary<Type, Check?> _checks = [];

    /// <summary>Throws if a value would lose data.</summary>
    /// <returns>The value to write. A lazy sequence is replaced by one that checks its items while it is written.</returns>
    public delegate object? Check(object? value);

    /// <summary>Why no value of a type can be sent; null if one can.</summary>
    public static string? Refusal(Type type) =>
        type.IsAssignableTo(typeof(ICanTell))
            ? "an actor reference (IActorRef) cannot be sent in a payload; use Request to get a reply, or send the message with Akka.Remote"
        : type.IsAssignableTo(typeof(Task)) || type == typeof(ValueTask) || CollectionTypes.ArgumentOf(type, typeof(ValueTask<>)) is not null
            ? "a task cannot be sent; await it, and send its result"
        : type.IsAssignableTo(typeof(Stream)) ? "a stream cannot be sent in a payload; send its bytes, or use SendStreamAsync"
        : type.IsAssignableTo(typeof(Delegate)) ? "a delegate cannot be sent; send its result"
        : null;

    /// <summary>Why a collection cannot be written as its items; null unless it adds data members to a collection of .NET.</summary>
    public static string? BeyondItems(Type type)
    {
        if (MemberSetters.IsFramework(type) || type.BaseType is not { } parent || !CollectionTypes.IsCollection(parent))
            return null;
        MemberInfo? lost = type.GetMembers(BindingFlags.Instance | BindingFlags.Public)
            .Where(member => member is FieldInfo or PropertyInfo && !MemberSetters.IsFramework(member.DeclaringType!))
            .Where(MemberSetters.HasField)
            .FirstOrDefault(member => !IsIgnored(member));
        return lost is null
            ? null
            : $"{type.Name} is written as its items, without {lost.Name}; put the items in a property, or mark {lost.Name} with [JsonIgnore]";
    }

    /// <summary>Whether a member has the <c>[JsonIgnore]</c> of either library.</summary>
    public static bool IsIgnored(MemberInfo member) => member.CustomAttributes.Any(data => data.AttributeType.Name == "JsonIgnoreAttribute");

    /// <summary>Whether the instances of a type hold data.</summary>
    public static bool HasState(Type? type) =>
        type is not null && (type.GetFields(MemberSetters.Instance | BindingFlags.DeclaredOnly).Length > 0 || HasState(type.BaseType));

    /// <summary>Whether trimming has removed the properties of some items of a <see cref="Tuple"/>.</summary>
    public static bool IsTrimmedTuple(Type type, int properties)
    {
        bool isTuple = type.IsClass && MemberSetters.IsFramework(type) && type.Name.StartsWith("Tuple`", StringComparison.Ordinal);
        return isTuple && properties < type.GenericTypeArguments.Length;
    }

    public static string HiddenState(Type type) =>
        $"{type.Name} keeps its data in members that JSON cannot restore; give it public properties or a converter";

    /// <summary>
    /// Returns a check that throws if a value of the declared type, or an item in it, is of a derived type; null if there is nothing to check.
    /// </summary>
    public Check? CheckFor(Type declared) =>
        _checks.TryGetValue(declared, out Check? check) ? check : _checks.GetOrAdd(declared, Create(declared, depth: 0));

    // The depth ends the search in a type that is a collection of itself.
    private Check? Create(Type declared, int depth)
    {
        if (!CollectionTypes.IsCollection(declared))
            return declared is { IsClass: true, IsSealed: false, IsAbstract: false } && !MemberSetters.IsFramework(declared) ? Exact(declared) : null;
        Type? item = CollectionTypes.ArgumentOf(declared, typeof(IEnumerable<>));
        bool isMap = item is { IsGenericType: true } && item.GetGenericTypeDefinition() == typeof(KeyValuePair<,>);
        PropertyInfo? mapValue = isMap ? item!.GetProperty("Value") : null;
        if (item is null || depth > 8 || Create(mapValue?.PropertyType ?? item, depth + 1) is not { } check)
            return null;

        Check ofItem = mapValue is null ? check : pair => check(mapValue.GetValue(pair));
        MethodInfo items = new Func<Type, Check, Check>(Items<object>).Method.GetGenericMethodDefinition();
        return (Check?)items.MakeGenericMethod(item).Invoke(this, [declared, ofItem]);
    }

    private Check Items<T>(Type declared, Check check)
    {
        bool isIterator = declared.Namespace == "System.Linq" || declared.IsDefined(typeof(CompilerGeneratedAttribute));
        Type written = isIterator && !declared.IsInterface ? typeof(IEnumerable<T>) : declared;
        bool isImmutable = declared.Namespace == "System.Collections.Immutable";
        return value =>
        {
            if (value is not IEnumerable<T> items || !losesDerivedTypes(written))
                return value;

            // Any other sequence may be lazy, and must be enumerated only once.
            if (!isImmutable && items is not (ICollection or ICollection<T> or IReadOnlyCollection<T>))
                return written == typeof(IEnumerable<T>) ? items.Select(Checked) : value;
            foreach (T item in items)
                check(item);
            return value;
        };

        T Checked(T item)
        {
            check(item);
            return item;
        }
    }

    // A run-time proxy, such as Entity Framework's, stands for its base type.
    private Check Exact(Type declared) => value =>
        value?.GetType() is { } type && type != declared && !type.Assembly.IsDynamic && losesDerivedTypes(declared)
            ? throw new NotSupportedException($"a {type.Name} would arrive as its base type {declared.Name}; declare the derived type, or {remedy}")
            : value;
}
