using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// The members that a document or record was written without, because of the other library's <c>[JsonIgnore]</c>. Versions up to 0.4.0 stored them,
/// so a write includes those that the stored value has.
/// </summary>
internal sealed class OmittedMembers
{
    [ThreadStatic]
    private static Func<JsonMember, IJsonContracts, bool>? _selection;

    private readonly object _value;
    private readonly PayloadSerializer? _serializer;
    private readonly HashSet<JsonMember> _members = [];
    private IJsonContracts? _contracts;
    private RawJson _withNone;
    private RawJson? _withAll;

    private OmittedMembers(object value, PayloadSerializer? serializer)
    {
        _value = value;
        _serializer = serializer;
    }

    /// <summary>Whether a contract writes such a member now.</summary>
    public static bool ShouldWrite(JsonMember member, IJsonContracts contracts) => _selection?.Invoke(member, contracts) == true;

    /// <summary>Converts the value of a document or record, and notes its omitted members on the token.</summary>
    /// <param name="serializer">The mesh's serializer; null for the default one.</param>
    /// <param name="convert">A conversion of <see cref="ApplicationJson"/>.</param>
    public static JToken Track(object? value, PayloadSerializer? serializer, Func<object?, PayloadSerializer?, JToken> convert)
    {
        if (value is null or JToken)
            return convert(value, serializer);
        OmittedMembers omitted = new(value, serializer);
        JToken token = omitted.Convert(convert, omitted.Omit);
        if (omitted._members.Count == 0)
            return token;
        omitted._withNone = ApplicationJson.Write(token);
        omitted._withAll = omitted.TryWriteAll();
        token.AddAnnotation(omitted);
        return token;
    }

    /// <summary>What <see cref="Track"/> has noted; null if nothing was omitted, or if a decorator has changed the token's JSON since.</summary>
    public static OmittedMembers? Of(JToken token, RawJson json) =>
        token.Annotation<OmittedMembers>() is { } omitted && omitted._withNone == json ? omitted : null;

    /// <summary>The value with those members that one of the stored versions has; null if they have none.</summary>
    /// <exception cref="MeshException">Such a member cannot be serialized.</exception>
    public RawJson? KeepStored(params IEnumerable<RawJson> versions)
    {
        StoredMembers stored = new(_value.GetType(), _contracts!, versions, _withNone);
        int kept = _members.Count(stored.Contains);
        if (kept == 0)
            return null;
        return kept == _members.Count && _withAll is { } all ? all : Write(stored.Contains);
    }

    private static bool IsPlainData(JsonMember member)
    {
        Type type = MemberSetters.TypeOf(member.Info);
        return MemberSetters.HasField(member.Info) && TypeGraph.From(type).TrueForAll(part => part.IsEnum || IsPlainFrameworkType(part));
    }

    private static bool IsPlainFrameworkType(Type type)
    {
        bool isScalar = type.IsValueType || type == typeof(string);
        return type.IsArray || (isScalar && MemberSetters.IsFramework(type));
    }

    // The caller may change the value once the call has returned its task. But an ignored member can also be a cycle, or load data when it is read,
    // so only plain data is written before it is known to be needed.
    private RawJson? TryWriteAll()
    {
        try
        {
            return _members.All(IsPlainData) ? Write(_members.Contains) : null;
        }
        catch (MeshException)
        {
            return null;      // it fails again if the member is needed
        }
    }

    private bool Omit(JsonMember member, IJsonContracts contracts)
    {
        _members.Add(member);
        _contracts ??= contracts;
        return false;
    }

    private RawJson Write(Func<JsonMember, bool> includes) =>
        ApplicationJson.Write(Convert(ApplicationJson.ToRawToken, (member, _) => includes(member)));

    private JToken Convert(Func<object?, PayloadSerializer?, JToken> convert, Func<JsonMember, IJsonContracts, bool> selection)
    {
        Func<JsonMember, IJsonContracts, bool>? outer = _selection;
        _selection = selection;
        try
        {
            return convert(_value, _serializer);
        }
        finally
        {
            _selection = outer;
        }
    }
}
