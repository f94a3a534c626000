using System.Collections.Concurrent;

namespace PeerPigeon.Actors.Common;

/// <summary>A serializer in use by one mesh. It warns once about each type that has ignored attributes.</summary>
internal sealed class MeshSerializer : PayloadSerializer
{
    [ThreadStatic]
    private static MeshSerializer? _current;

    private readonly Warnings _warnings;
    private readonly ConcurrentDictionary<Type, bool>? _inspected;
    private MeshSerializer? _lastOther;      // callers usually choose the same one for every message
    private Type? _lastInspected;            // and send runs of one type

    private MeshSerializer(PayloadSerializer chosen, Warnings warnings)
    {
        Chosen = chosen;
        _warnings = warnings;
        _inspected = chosen.Library is { } library ? warnings.Inspected.GetOrAdd(library, static _ => []) : null;
    }

    /// <summary>The default serializer for values that belong to no mesh. It has no log, and is shared so that it checks each type once.</summary>
    public static MeshSerializer Detached { get; } = Of(chosen: null);

    /// <summary>The serializer that is writing on this thread. Contracts report to it the types that appear only in members of type object.</summary>
    public static MeshSerializer? Current => _current;

    public PayloadSerializer Chosen { get; }

    public DeferredLog Log => _warnings.Log;

    /// <summary>Wraps a serializer, or the default one for null.</summary>
    public static MeshSerializer Of(PayloadSerializer? chosen) => chosen as MeshSerializer ?? new(chosen ?? NewtonsoftJson, new Warnings());

    /// <summary>The serializer that a call or an endpoint has chosen, or else this one.</summary>
    public MeshSerializer Or(PayloadSerializer? chosen)
    {
        if (chosen is null || chosen == Chosen)
            return this;
        if (_lastOther is { } other && other.Chosen == chosen)
            return other;

        MeshSerializer created = new(chosen, _warnings);
        _lastOther = created;
        return created;
    }

    public override ReadOnlyMemory<byte> Serialize(object? value) => SerializeWithin(value, int.MaxValue);

    internal override ReadOnlyMemory<byte> SerializeWithin(object? value, int maxBytes)
    {
        if (value is not null)
            Inspect(value.GetType());
        MeshSerializer? outer = _current;
        _current = this;
        try
        {
            return Chosen.SerializeWithin(value, maxBytes);
        }
        finally
        {
            _current = outer;
        }
    }

    public override T Deserialize<T>(ReadOnlyMemory<byte> payload)
    {
        Inspect(typeof(T));
        return Chosen.Deserialize<T>(payload);
    }

    /// <summary>Checks a type and the types of its members, unless that has been done.</summary>
    public void Inspect(Type root)
    {
        if (_inspected is null || root == _lastInspected)
            return;
        _lastInspected = root;
        if (_inspected.ContainsKey(root))
            return;
        JsonLibrary library = Chosen.Library!;
        foreach (Type type in TypeGraph.From(root))
        {
            if (!_inspected.TryAdd(type, true))
                continue;
            if (ForeignAttributes.FindOmitted(type, library) is [_, ..] omitted)
                Log.Add(MeshLog.MemberOmitted, type.ToString(), string.Join(", ", omitted), library.Other.Name, library.Name);
            if (ForeignAttributes.Find(type, library) is { } attribute)
                Log.Add(MeshLog.AttributeIgnored, type.ToString(), attribute, library.Other.Name, library.Name);
        }
    }

    /// <summary>Warns once that a type is stored with the default serializer, because the chosen one does not write JSON.</summary>
    public void WarnNotJson(Type type)
    {
        if (_warnings.NotJson.TryAdd(type, true))
            Log.Add(MeshLog.SerializerNotJson, Chosen.GetType().Name, type.ToString());
    }

    /// <summary>The warnings that one mesh has already logged.</summary>
    private sealed class Warnings
    {
        public DeferredLog Log { get; } = new();

        public ConcurrentDictionary<Type, bool> NotJson { get; } = [];

        public ConcurrentDictionary<JsonLibrary, ConcurrentDictionary<Type, bool>> Inspected { get; } = new(ReferenceEqualityComparer.Instance);
    }
}
