using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>Finds the members that stored JSON has for any instance of their type, so that items can move within a value.</summary>
/// <remarks>Where the declared type does not describe the JSON, as for a derived type or a converter, a field's name decides.</remarks>
internal sealed class StoredMembers
{
    private readonly IJsonContracts _contracts;
    private readonly List<Type> _declared;
    private readonly Dictionary<Type, Shape> _shapes = [];
    private readonly Dictionary<JsonMember, bool> _answers = [];
    private readonly HashSet<(Type?, string)> _typed = [];
    private readonly HashSet<UntypedField> _untyped = [];

    /// <param name="root">The type of the new value.</param>
    /// <param name="contracts">The library that writes it.</param>
    /// <param name="stored">The stored versions.</param>
    /// <param name="written">The new value without its omitted members. Its fields belong to other members, whatever their names.</param>
    public StoredMembers(Type root, IJsonContracts contracts, IEnumerable<RawJson> stored, RawJson written)
    {
        _contracts = contracts;
        _declared = TypeGraph.From(root);
        foreach (RawJson version in stored)
            Visit(version, root, "", field => _untyped.Add(field));
        if (_untyped.Count > 0)
            Visit(written, root, "", field => _untyped.Remove(field));
    }

    public bool Contains(JsonMember member)
    {
        if (!_answers.ContainsKey(member))
            _answers[member] = _typed.Contains((member.Info.DeclaringType, member.Info.Name)) || _untyped.Any(field => MayBe(field, member));
        return _answers[member];
    }

    // The stored value may have been written with another naming policy.
    private static bool IsNamed(JsonMember member, string name) => name.Equals(member.Name, StringComparison.OrdinalIgnoreCase)
        || name.Replace("_", "", StringComparison.Ordinal).Equals(member.Info.Name, StringComparison.OrdinalIgnoreCase);

    private static void VisitUntyped(RawJson json, UntypedField field, Action<UntypedField> onUntyped)
    {
        onUntyped(field);
        if (!JsonChildren.IsContainer(json))
            return;
        for (JsonChildren children = new(json); children.MoveNext();)
        {
            UntypedField child = children.Name is { } name ? field with { Parent = field.Name, Name = name } : field;
            VisitUntyped(children.Value, child, onUntyped);
        }
    }

    private bool MayBe(UntypedField field, JsonMember member)
    {
        if (!IsNamed(member, field.Name))
            return false;
        Predicate<Type> hasMember = member.Info.DeclaringType!.IsAssignableFrom;
        return !_declared.Exists(hasMember) || (field.Converted is { } type && TypeGraph.From(type).Exists(hasMember));
    }

    private void Visit(RawJson json, Type type, string parent, Action<UntypedField> onUntyped)
    {
        if (!JsonChildren.IsContainer(json) || JsonTreeConverter.Instance.CanConvert(type))
            return;
        Shape shape = ShapeOf(Nullable.GetUnderlyingType(type) ?? type);
        for (JsonChildren children = new(json); children.MoveNext();)
        {
            string? name = children.Name;
            if (name is "$values")
            {
                Visit(children.Value, type, parent, onUntyped);
            }
            else if ((name is null ? shape.Item : shape.MapValue) is { } item)
            {
                Visit(children.Value, item, name ?? parent, onUntyped);
            }
            else if (name is not null && shape.Find(name) is { Info: var member })
            {
                _typed.Add((member.DeclaringType, member.Name));
                Visit(children.Value, MemberSetters.TypeOf(member), name, onUntyped);
            }
            else if (shape.Members is null || !type.IsSealed)
            {
                VisitUntyped(children.Value, new UntypedField(shape.Members is null ? type : null, parent, name ?? ""), onUntyped);
            }
        }
    }

    private Shape ShapeOf(Type type)
    {
        if (_shapes.TryGetValue(type, out Shape? shape))
            return shape;
        Type? item = CollectionTypes.ArgumentOf(type, typeof(IEnumerable<>));
        bool isMap = item is { IsGenericType: true } && item.GetGenericTypeDefinition() == typeof(KeyValuePair<,>);
        shape = new(item, isMap ? item!.GenericTypeArguments[1] : null, MembersOf(type));
        _shapes.Add(type, shape);
        return shape;
    }

    private JsonMember[]? MembersOf(Type type)
    {
        try
        {
            return _contracts.MembersOf(type)?.ToArray();
        }
        catch (Exception)
        {
            return null;      // the library has no contract for a type that only a member's converter writes
        }
    }

    /// <summary>A field that no contract describes, with the name of the field around it, and the type whose converter wrote it, if any.</summary>
    private readonly record struct UntypedField(Type? Converted, string Parent, string Name);

    private sealed record Shape(Type? Item, Type? MapValue, JsonMember[]? Members)
    {
        public JsonMember? Find(string name) =>
            Members?.FirstOrDefault(member => member.Name == name) ?? Members?.FirstOrDefault(member => IsNamed(member, name));
    }
}
