using System.Reflection;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Dispatch;
using Akka.Event;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace Fleet.VirtualTime.Month;

/// <summary>Measures the objects that one peer's mesh and actors keep alive. It does not see static fields.</summary>
/// <remarks>The garbage collector's total would include the other peers, the simulated disks, and the tests that run in parallel.</remarks>
internal sealed class LiveHeap
{
    private const int HeaderBytes = 16;
    private const BindingFlags OwnFields = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    // These lead to other peers or to other threads.
    private static readonly Type[] Shared =
    [
        typeof(ActorSystem), typeof(IActorRefProvider), typeof(MessageDispatcher), typeof(LoggingBus), typeof(Settings), typeof(Machine),
        typeof(Ledger), typeof(MemberInfo), typeof(Assembly), typeof(Thread), typeof(ExecutionContext), typeof(SynchronizationContext),
    ];

    // Caches with a fixed capacity that take weeks or years to fill, and so would look like leaks. Add a field only with its limit.
    private static readonly string[] Bounded =
    [
        "ChangeLog._changes",                 // 32,768 changes
        "MessageCipher._receiving",           // 256 contexts
        "MessageCipher._sending",             // 256 contexts
        "NetworkCipher._decryptionKeys",      // 1,024 keys
        "OfferIntake._rounds",                // 32,768 flows
        "OutgoingHistory._handled",           // 1,000 messages
        "CacheBudget._cached",                // 64 replaced versions, or as many as there are current ones
        "PublisherPositions._positions",      // 8,192 runs of publishers
        "QueueJournal._cached",               // 4,096 row numbers
        "SignalDatagrams._incomplete",        // 512 signals
    ];

    private readonly Dictionary<Type, Layout?> _layouts = [];
    private readonly Queue<(object Item, string Owner)> _pending = [];

    /// <summary>The listed caches that have been renamed or removed.</summary>
    public static IEnumerable<string?> MissingCaches() => Bounded.Except(
        Directory.GetFiles(AppContext.BaseDirectory, "PeerPigeon.*.dll")
            .SelectMany(file => Assembly.LoadFrom(file).GetTypes())
            .SelectMany(FieldsOf)
            .Select(NameOf),
        StringComparer.Ordinal);

    /// <returns>The bytes, without padding, by the nearest field of PeerPigeon that leads to them.</returns>
    public Dictionary<string, long> Measure(TestPeer peer)
    {
        string id = peer.Id.ToString();
        Dictionary<string, long> bytes = new(StringComparer.Ordinal);
        HashSet<object> seen = new(ReferenceEqualityComparer.Instance);
        _pending.Enqueue((peer.Mesh, nameof(peer.Mesh)));
        while (_pending.Count > 0)
        {
            (object item, string owner) = _pending.Dequeue();
            if (LayoutOf(item.GetType()) is not { } layout || !seen.Add(item))
                continue;
            if (item is ActorRefWithCell actor && actor.Path.Elements.ElementAtOrDefault(2) != id)      // /user/pigeon/{id}
                continue;
            long size = item switch { string text => 2L * text.Length, Array array => array.LongLength * layout.Bytes, _ => layout.Bytes };
            bytes[owner] = bytes.GetValueOrDefault(owner) + HeaderBytes + size;
            AddReferences(item, owner);
        }

        return bytes;
    }

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) => type is null ? [] : type.GetFields(OwnFields).Concat(FieldsOf(type.BaseType));

    private static string? NameOf(FieldInfo field) =>
        field.Module.Name.StartsWith("PeerPigeon.", StringComparison.Ordinal) && field.DeclaringType is { IsGenericType: false } type
            ? $"{type.Name}.{field.Name}"
            : null;

    private static bool HoldsReferences(Type type) => type is { IsPrimitive: false, IsPointer: false, IsFunctionPointer: false }
        && (!type.IsValueType || FieldsOf(type).Any(field => HoldsReferences(field.FieldType)));

    private static bool IsSimulator(Type type) => type.Assembly == typeof(TestWorld).Assembly
        || (type.Assembly == typeof(InMemoryNetwork).Assembly && (type.DeclaringType ?? type).Name.Contains("Memory", StringComparison.Ordinal));

    private static Layout? Describe(Type type)
    {
        if (IsSimulator(type) || Array.Exists(Shared, type.IsAssignableTo))
            return null;
        if (type.GetElementType() is { } element)
            return new(RuntimeHelpers.SizeOf(element.TypeHandle), [], HoldsReferences(element) ? element : null);
        IEnumerable<(FieldInfo, string?)> references = FieldsOf(type)
            .Where(field => HoldsReferences(field.FieldType) && !Bounded.Contains(NameOf(field), StringComparer.Ordinal))
            .Select(field => (field, NameOf(field)));
        return new(FieldsOf(type).Sum(field => RuntimeHelpers.SizeOf(field.FieldType.TypeHandle)), [.. references], Element: null);
    }

    private Layout? LayoutOf(Type type) => _layouts.TryGetValue(type, out Layout? layout) ? layout : _layouts[type] = Describe(type);

    private void AddReferences(object item, string owner)
    {
        Layout? layout = LayoutOf(item.GetType());
        foreach ((FieldInfo field, string? name) in layout?.References ?? [])
            Add(field.GetValue(item), field.FieldType, name ?? owner);
        if (layout?.Element is not { } element)
            return;
        foreach (object? value in (Array)item)
            Add(value, element, owner);
    }

    private void Add(object? value, Type declared, string owner)
    {
        if (value is not null && declared.IsValueType)
            AddReferences(value, owner);
        else if (value is not null)
            _pending.Enqueue((value, owner));
    }

    /// <summary>What all objects of a type have in common.</summary>
    /// <param name="Bytes">The size of the fields, or of one element of an array.</param>
    /// <param name="References">The fields that can refer to objects.</param>
    /// <param name="Element">The type of an array's elements, if those can refer to objects.</param>
    private sealed record Layout(int Bytes, (FieldInfo Field, string? Name)[] References, Type? Element);
}
