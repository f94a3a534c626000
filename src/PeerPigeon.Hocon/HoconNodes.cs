namespace PeerPigeon.Hocon;

/// <summary>A node of the HOCON syntax tree, before substitutions are resolved.</summary>
internal abstract class HoconNode(int at)
{
    /// <summary>Index into the text, for errors.</summary>
    public int At { get; } = at;
}

/// <summary>A literal: a string, number, boolean or null.</summary>
internal sealed class HoconScalarNode(int at, HoconValue value) : HoconNode(at)
{
    public HoconValue Value { get; } = value;
}

/// <summary>An array with unresolved elements.</summary>
internal sealed class HoconArrayNode(int at, List<HoconNode> elements) : HoconNode(at)
{
    public List<HoconNode> Elements { get; } = elements;
}

/// <summary>A value concatenation: adjacent strings, arrays or objects on one line, which are joined into one value.</summary>
internal sealed class HoconConcatNode(int at, List<(string Space, HoconNode Node)> pieces) : HoconNode(at)
{
    public List<(string Space, HoconNode Node)> Pieces { get; } = pieces;

    /// <summary>Whether it represents <c>+=</c>: the key's previous value, followed by an array of the added elements.</summary>
    public bool Appends { get; init; }
}

/// <summary>A substitution: <c>${path}</c> or <c>${?path}</c>.</summary>
internal sealed class HoconSubstitutionNode(int at, List<string> path, bool optional, HoconAssignment owner) : HoconNode(at)
{
    public List<string> Path { get; } = path;
    public bool Optional { get; } = optional;

    /// <summary>The assignment whose value this is part of: a substitution that leads back to its own key sees what that key had before.</summary>
    public HoconAssignment Owner { get; } = owner;
}

/// <summary>A reference to the previous value, if any, of the key of <paramref name="owner"/>: the left side of <c>+=</c>.</summary>
internal sealed class HoconPreviousNode(int at, HoconAssignment owner) : HoconNode(at)
{
    public HoconAssignment Owner { get; } = owner;
}

/// <summary>An object, with its fields in source order.</summary>
internal sealed class HoconObjectNode(int at) : HoconNode(at)
{
    public OrderedDictionary<string, HoconField> Fields { get; } = [];

    public HoconField Field(string key)
    {
        if (!Fields.TryGetValue(key, out var field))
            Fields.Add(key, field = new());
        return field;
    }
}

/// <summary>One key with everything that was assigned to it, oldest first.</summary>
internal sealed class HoconField
{
    public List<HoconAssignment> Assignments { get; } = [];

    /// <summary>Returns the object in which a dotted key continues, creating it if needed.</summary>
    public HoconObjectNode Descend(int at)
    {
        if (Assignments is [.., { Value: HoconObjectNode last }])
            return last;
        var below = new HoconObjectNode(at);
        Assign(new() { Value = below });
        return below;
    }

    public void Assign(HoconAssignment assignment)
    {
        if (assignment.Value is HoconObjectNode added && Assignments is [.., { Value: HoconObjectNode last }])
        {
            foreach (var (key, field) in added.Fields)
            {
                var target = last.Field(key);
                foreach (var inner in field.Assignments)
                    target.Assign(inner);
            }
            return;
        }
        if (assignment.Value is HoconScalarNode)
            Assignments.Clear();
        assignment.Field = this;
        assignment.Index = Assignments.Count;
        Assignments.Add(assignment);
    }
}

/// <summary>One assignment to a key, with its position among the assignments to that key.</summary>
internal sealed class HoconAssignment
{
    public HoconNode Value { get; set; } = null!;
    public HoconField? Field { get; set; }
    public int Index { get; set; }
}
