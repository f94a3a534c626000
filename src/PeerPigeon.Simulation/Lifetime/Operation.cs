using System.Collections.Immutable;

namespace PeerPigeon.Simulation;

/// <summary>The kinds of operation in the reference model. The writes come first, in ascending rank.</summary>
internal enum OperationKind
{
    Default,
    CreateOnly,
    Write,
    Delete,
    Add,
    Clear,
}

/// <summary>One operation of an application in the reference model.</summary>
/// <param name="number">Its position in the true order of all operations. A write stores it as its value, and an addition adds it.</param>
/// <param name="item">The document, field, element or counter that it applies to.</param>
/// <param name="device">The index of the device that made it.</param>
/// <param name="run">Identifies the run of that device's process.</param>
/// <param name="seen">Its causal history: all operations that its device knew.</param>
internal sealed class Operation(int number, OperationKind kind, Item item, int device, int run, ImmutableHashSet<Operation> seen)
{
    public int Number => number;

    public OperationKind Kind => kind;

    public Item Item => item;

    public int Device => device;

    public int Run => run;

    public ImmutableHashSet<Operation> Seen => seen;

    public bool IsWrite => kind <= OperationKind.Write;

    /// <summary>Orders concurrent writes: by kind, then the later of two deliberate writes and the earlier of two others.</summary>
    public (OperationKind, int) Rank => (kind, kind == OperationKind.Write ? number : -number);

    /// <summary>The writes that it replaces or deletes, or the additions that it clears.</summary>
    public ImmutableArray<Operation> Replaces { get; set; } = [];

    /// <summary>The numbers of the writes that created the value that it writes or deletes.</summary>
    public ImmutableHashSet<int> Creations { get; set; } = [];

    /// <summary>The runs that wrote it and the writes that it descends from.</summary>
    public ImmutableHashSet<int> Runs { get; set; } = [];

    /// <summary>Whether its clock, and the clocks of the operations on its item that it had seen, were correct.</summary>
    public bool IsTimely { get; set; } = true;

    /// <summary>When its time to live ends, by its writer's clock.</summary>
    public DateTimeOffset? Expires { get; init; }

    /// <summary>The generation of the network key that it is encrypted with.</summary>
    public int Key { get; set; }

    public override string ToString() =>
        $"{kind} {number} by {device}/{run}{(Replaces.IsEmpty ? "" : $" over {string.Join('+', Replaces.Select(one => one.Number))}")}"
        + (Expires is null ? "" : " expiring") + (IsTimely ? "" : " untimely");
}

/// <summary>The types of data that the model knows.</summary>
internal enum ItemType
{
    Document,
    Field,
    Element,
    Counter,
}

/// <summary>A shared document, a field of the map, an element of the set, or a counter.</summary>
internal sealed record Item(ItemType Type, string Name, string Bucket = Item.DefaultBucket)
{
    /// <summary>The two buckets that the model uses.</summary>
    public const string DefaultBucket = "default", NamedBucket = "orders";

    public override string ToString() => $"{Type} {Bucket}:{Name}";
}
