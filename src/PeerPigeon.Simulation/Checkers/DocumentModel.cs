using System.Collections.Immutable;

namespace PeerPigeon.Simulation;

/// <summary>
/// A reference model of documents, maps, sets and counters: it computes what a peer must read from the operations that the peer knows. It keeps each
/// operation's full causal history and shares no code with the product.
/// </summary>
internal static class DocumentModel
{
    /// <summary>The writes of a document or a field that no other write has seen, and that no deletion has ended.</summary>
    public static ImmutableArray<Operation> Values(ImmutableHashSet<Operation> known, string name)
    {
        Operation[] writes = [.. known.Where(write => write.Kind == OperationKind.Write && write.Name == name)];
        HashSet<Operation> ended = [.. known.SelectMany(deletion => deletion.Ends)];
        return [.. writes.Where(write => !writes.Any(later => later.Seen.Contains(write)) && !ended.IsSupersetOf(write.Creations))];
    }

    /// <summary>The winner among concurrent values; null if a skewed clock was involved, so that any of them may win.</summary>
    public static Operation? Winner(ImmutableArray<Operation> values) =>
        (values.Where(value => !value.IsProvisional).ToArray() is { Length: > 0 } firm ? firm : [.. values]) switch
        {
            [var only] => only,
            var rivals when rivals.Length == 0 || rivals.Any(rival => !rival.IsTimely) => null,
            var rivals => rivals[0].IsProvisional ? rivals.MinBy(rival => rival.Number) : rivals.MaxBy(rival => rival.Number),
        };

    /// <summary>The additions to a set or a counter that no removal of their element, and no clearing, has seen.</summary>
    public static IEnumerable<Operation> Additions(ImmutableHashSet<Operation> known, string name)
    {
        Operation[] all = [.. known.Where(operation => operation.Name == name)];
        return all.Where(addition => addition.Kind == OperationKind.Add && !all.Any(
            removal => removal.Kind == OperationKind.Remove && (removal.Value ?? addition.Value) == addition.Value
                && removal.Seen.Contains(addition)));
    }
}

/// <summary>The kinds of operation in the reference model.</summary>
internal enum OperationKind
{
    Write,
    Delete,
    Add,
    Remove,
}

/// <summary>One operation of an application in the reference model.</summary>
/// <param name="number">Its position in the true order of all operations.</param>
/// <param name="kind">The kind of operation.</param>
/// <param name="name">The document, field, set or counter that it applies to.</param>
/// <param name="value">The value written, added or removed; null if everything is removed.</param>
/// <param name="seen">Its causal history: all operations that its peer knew.</param>
internal sealed class Operation(int number, OperationKind kind, string name, int? value, ImmutableHashSet<Operation> seen)
{
    public int Number => number;

    public OperationKind Kind => kind;

    public string Name => name;

    public int? Value => value;

    public ImmutableHashSet<Operation> Seen => seen;

    /// <summary>For a write: whether it was conditional on the document being absent, by a peer that had not yet synchronized.</summary>
    public bool IsProvisional { get; init; }

    /// <summary>For a write: whether its clock, and the clocks of the writes that it replaced, were correct.</summary>
    public bool IsTimely { get; init; }

    /// <summary>For a write: its ancestors that created the value, or the write itself if it found no value.</summary>
    public ImmutableArray<Operation> Creations => field.IsDefault ? field = Found is { IsEmpty: false } found ? found : [this] : field;

    /// <summary>For a deletion: the writes that created the values that it found.</summary>
    public ImmutableArray<Operation> Ends => field.IsDefault ? field = kind == OperationKind.Delete ? Found : [] : field;

    private ImmutableArray<Operation> Found => [.. DocumentModel.Values(seen, name).SelectMany(write => write.Creations).Distinct()];
}
