using System.Collections.Immutable;

namespace PeerPigeon.Simulation;

/// <summary>
/// What documents, a map, a set and a counter have to read as, given the operations that a peer knows of. It keeps every operation with all that
/// its peer knew, and shares no code with the product.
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

    /// <summary>The value that is read among concurrent ones; null if a wrong clock had a say, so that any may be.</summary>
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

internal enum OperationKind
{
    Write,
    Delete,
    Add,
    Remove,
}

/// <summary>Something that an application did.</summary>
/// <param name="number">Counts operations in real time.</param>
/// <param name="kind">What.</param>
/// <param name="name">To which document, field, set or counter.</param>
/// <param name="value">What is written, added or removed; null: everything is removed.</param>
/// <param name="seen">All that its peer knew.</param>
internal sealed class Operation(int number, OperationKind kind, string name, int? value, ImmutableHashSet<Operation> seen)
{
    public int Number => number;

    public OperationKind Kind => kind;

    public string Name => name;

    public int? Value => value;

    public ImmutableHashSet<Operation> Seen => seen;

    /// <summary>Of a write: whether it was on condition that there is none, by a peer that had not compared.</summary>
    public bool IsProvisional { get; init; }

    /// <summary>Of a write: whether its clock was right, and those of the writes that it replaced.</summary>
    public bool IsTimely { get; init; }

    /// <summary>Of a write: those that it descends from and that found no value; itself, if it found none.</summary>
    public ImmutableArray<Operation> Creations => field.IsDefault ? field = Found is { IsEmpty: false } found ? found : [this] : field;

    /// <summary>Of a deletion: the creations of the values that it found.</summary>
    public ImmutableArray<Operation> Ends => field.IsDefault ? field = kind == OperationKind.Delete ? Found : [] : field;

    private ImmutableArray<Operation> Found => [.. DocumentModel.Values(seen, name).SelectMany(write => write.Creations).Distinct()];
}
