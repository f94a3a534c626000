using System.Collections.Concurrent;
using PeerPigeon.Actors.Internal.Base.Diagnostics;

namespace PeerPigeon.Actors.Internal.Base.Serialization;

/// <summary>A serializer in use by one mesh. It warns once about each type that does not arrive intact, or has ignored attributes.</summary>
internal sealed class MeshSerializer : PayloadSerializer
{
    [ThreadStatic]
    private static MeshSerializer? _current;

    private readonly Warnings _warnings;
    private readonly CheckedTypes? _checked;
    private MeshSerializer? _lastOther;      // callers usually choose the same one for every message

    private MeshSerializer(PayloadSerializer chosen, Warnings warnings)
    {
        Chosen = chosen;
        _warnings = warnings;
        _checked = chosen.Library is { } library ? warnings.Checked.GetOrAdd(library, static _ => new CheckedTypes()) : null;
    }

    /// <summary>The default serializer for values that belong to no mesh. It has no log, and is shared so that it checks each type once.</summary>
    public static MeshSerializer Detached { get; } = Of(chosen: null);

    /// <summary>The serializer that is writing on this thread. Contracts report to it the types that appear only in members of type object.</summary>
    public static MeshSerializer? Current => _current;

    public PayloadSerializer Chosen { get; }

    public DeferredLog Log => _warnings.Log;

    /// <summary>Creates the serializer of a mesh.</summary>
    public static MeshSerializer For(MeshOptions options) =>
        new(options.Serializer ?? NewtonsoftJson, new Warnings { ReadsBack = options.CheckSerialization == true });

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
            ReadOnlyMemory<byte> payload = Chosen.SerializeWithin(value, maxBytes);
            if (value is not null && _warnings.ReadsBack)
                ReadBackOnce(value.GetType(), payload);
            return payload;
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
        if (_checked is null || _checked.Inspected.ContainsKey(root))
            return;
        JsonLibrary library = Chosen.Library!;
        foreach (Type type in TypeGraph.From(root))
        {
            if (!_checked.Inspected.TryAdd(type, true))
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

    private void ReadBackOnce(Type type, ReadOnlyMemory<byte> payload)
    {
        if (_checked is null || payload.Length > ReadBack.MaxBytes || _checked.Sent.ContainsKey(type))
            return;
        bool isFirst = _checked.Sent.TryAdd(type, true);
        if (isFirst && ReadBack.FindProblem(type, payload, Chosen) is { } problem)
            Log.Add(MeshLog.FieldNotSent, type.ToString(), problem);
    }

    /// <summary>The types that have been checked for one library.</summary>
    private sealed class CheckedTypes
    {
        public ConcurrentDictionary<Type, bool> Inspected { get; } = [];

        public ConcurrentDictionary<Type, bool> Sent { get; } = [];
    }

    /// <summary>The warnings that one mesh has already logged.</summary>
    private sealed class Warnings
    {
        public DeferredLog Log { get; } = new();

        /// <inheritdoc cref="MeshOptions.CheckSerialization" />
        public bool ReadsBack { get; init; }

        public ConcurrentDictionary<Type, bool> NotJson { get; } = [];

        public ConcurrentDictionary<JsonLibrary, CheckedTypes> Checked { get; } = new(ReferenceEqualityComparer.Instance);
    }
}
