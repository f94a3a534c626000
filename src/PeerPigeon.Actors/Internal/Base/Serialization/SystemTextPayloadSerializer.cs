using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace PeerPigeon.Actors.Internal.Base.Serialization;

/// <summary>Serializes with System.Text.Json, whose contracts it adjusts so that a value is restored exactly, or refused.</summary>
internal sealed class SystemTextPayloadSerializer : PayloadSerializer, IJsonContracts
{
    // Contracts are expensive to create, and applications ask for a serializer in each call.
    private static readonly ConditionalWeakTable<JsonSerializerOptions, SystemTextPayloadSerializer> Known = [];

    private readonly JsonSerializerOptions _given;
    private readonly LossyValues _lossy;

    private SystemTextPayloadSerializer(JsonSerializerOptions options)
    {
        _given = options;
        _lossy = new(
            type => Options.GetTypeInfo(type) is { Kind: not JsonTypeInfoKind.None, PolymorphismOptions: null }, "list it in [JsonDerivedType]");
    }

    internal override JsonLibrary Library => JsonLibrary.SystemText;

    // Created on first use, because the application may add converters until then.
    private JsonSerializerOptions Options => field ??= new(_given)
    {
        IncludeFields = true,
        Converters = { new SystemTextConverters() },
        TypeInfoResolver = (_given.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver()).WithAddedModifier(Adjust),
    };

    public static SystemTextPayloadSerializer Of(JsonSerializerOptions options) => Known.GetValue(options, static options => new(options));

    public override ReadOnlyMemory<byte> Serialize(object? value) => SerializeWithin(value, int.MaxValue);

    internal override ReadOnlyMemory<byte> SerializeWithin(object? value, int maxBytes)
    {
        if (value is System.Collections.ICollection)
            _lossy.CheckFor(value.GetType())?.Invoke(value);
        return PayloadBuffer.Serialize(value, Options, maxBytes);
    }

    public override T Deserialize<T>(ReadOnlyMemory<byte> payload) =>
        CollectionOwnership.Read((payload, Options), static state => JsonSerializer.Deserialize<T>(state.payload.Span, state.Options)!);

    public IEnumerable<JsonMember>? MembersOf(Type type) => Options.GetTypeInfo(type) is { Kind: JsonTypeInfoKind.Object } contract
        ? contract.Properties.Where(property => property.AttributeProvider is MemberInfo)
            .Select(property => new JsonMember((MemberInfo)property.AttributeProvider!, property.Name))
        : null;

    private void Adjust(JsonTypeInfo contract)
    {
        Type type = contract.Type;
        if (contract.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary && LossyValues.BeyondItems(type) is { } loss)
            contract.OnSerializing += _ => throw new NotSupportedException(loss);
        if (contract.Kind != JsonTypeInfoKind.Object)
            return;
        NamedFields named = new(type);
        CarryingMembers carriers = new(type);
        foreach (JsonPropertyInfo property in contract.Properties)
        {
            if (property is not { Get: { } get, AttributeProvider: MemberInfo member, IsExtensionData: false })
                continue;
            bool isAlwaysWritten = property.ShouldSerialize is null && !OmitsEmptyValue(property.PropertyType);
            if (isAlwaysWritten && contract.CreateObject is not null && ParameterDefaults.InitializerOf(member) is { } initialize)
                contract.OnDeserializing = initialize + contract.OnDeserializing;
            if (ForeignAttributes.IsOmitted(member, Library))
            {
                JsonMember omitted = new(member, property.Name);
                property.ShouldSerialize = (_, _) => OmittedMembers.ShouldWrite(omitted, this);
                property.IsRequired = false;
            }
            else
            {
                carriers.Add(member, isParameter: property.AssociatedParameter is not null);
            }

            if (property.AssociatedParameter is null && MayRestore(contract, property, member))
                property.Set = MemberSetters.For(member, get, property.Set, carriers) ?? named.AddSetter(member);
            if (property.CustomConverter is null && _lossy.CheckFor(property.PropertyType) is { } check)
            {
                property.Get = target =>
                {
                    object? value = get(target);
                    check(value);
                    return value;
                };
            }
        }

        int settable = contract.Properties.Count(property => property is not { Get: not null, Set: null, AssociatedParameter: null });
        if (named.Count > 0)
        {
            bool isAllData = settable == named.Count && contract.PolymorphismOptions is null;
            Action<object> restore = value => named.Restore(value, isAllData);
            contract.OnDeserialized = restore + contract.OnDeserialized;
        }

        // These can have setters, but not for all of their content.
        bool isOpaque = type.IsAssignableTo(typeof(Exception)) || type == typeof(System.Text.StringBuilder)
            || LossyValues.IsTrimmedTuple(type, contract.Properties.Count);
        bool holdsData = !type.IsAbstract && LossyValues.HasState(type) && contract.PolymorphismOptions is null;
        if (isOpaque || (holdsData && settable == 0))
        {
            Action<object> refuse = _ => throw new NotSupportedException(LossyValues.HiddenState(type));
            contract.OnDeserialized += refuse;
            contract.OnSerializing += isOpaque || contract.Properties.Count == 0 || MemberSetters.IsFramework(type) ? refuse : null;
        }

        if (ProtobufMessages.CheckFor(type) is { } requireIntact)
            contract.OnSerializing += message => requireIntact(message, this);
        if (ForeignAttributes.HasAny(type, Library))
            contract.OnSerializing += _ => MeshSerializer.Current?.Inspect(type);
    }

    private bool OmitsEmptyValue(Type type) => _given.DefaultIgnoreCondition switch
    {
        JsonIgnoreCondition.Never => false,
        JsonIgnoreCondition.WhenWritingNull => !type.IsValueType || Nullable.GetUnderlyingType(type) is not null,
        _ => true,
    };

    // The application's own choices stay: a setter would make an ignored read-only member visible, for example.
    private bool MayRestore(JsonTypeInfo contract, JsonPropertyInfo property, MemberInfo member)
    {
        if ((property.ObjectCreationHandling ?? contract.PreferredPropertyObjectCreationHandling ?? _given.PreferredObjectCreationHandling)
            == JsonObjectCreationHandling.Populate)
            return false;
        bool isCollection = CollectionTypes.IsCollection(property.PropertyType);
        if (property.Set is not null)
            return isCollection;
        bool isComputed = member is PropertyInfo { CanWrite: false } && !MemberSetters.HasField(member);
        if (isCollection && isComputed && CollectionTypes.ArgumentOf(property.PropertyType, typeof(ICollection<>)) is null)
            return false;

        bool ignoresReadOnly = member is PropertyInfo ? _given.IgnoreReadOnlyProperties : _given.IgnoreReadOnlyFields;
        bool isWritable = member is PropertyInfo { SetMethod.IsPublic: true } or FieldInfo { IsInitOnly: false };
        return !ignoresReadOnly && !isWritable && member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition != JsonIgnoreCondition.WhenReading;
    }
}
