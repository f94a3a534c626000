using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace PeerPigeon.Actors.Common;

/// <summary>Serializes with System.Text.Json, whose contracts it adjusts so that a value is restored exactly, or refused.</summary>
internal sealed class SystemTextPayloadSerializer : PayloadSerializer, IJsonContracts
{
    // Contracts are expensive to create, and applications ask for a serializer in each call.
    private static readonly ConditionalWeakTable<JsonSerializerOptions, SystemTextPayloadSerializer> Known = [];

    private readonly JsonSerializerOptions _given;
    private readonly LossyValues _lossy;
    private readonly KnownFields _knownFields;

    private SystemTextPayloadSerializer(JsonSerializerOptions options)
    {
        _given = options;
        _knownFields = new(this);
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
        if (value is System.Collections.IEnumerable and not string && _lossy.CheckFor(value.GetType()) is { } check)
            value = check(value);
        return PayloadBuffer.Serialize(value, Options, maxBytes);
    }

    public override T Deserialize<T>(ReadOnlyMemory<byte> payload)
    {
        using ReadBack.Scope scope = ReadBack.Begin();
        T value = CollectionOwnership.Read((payload, Options), static state => JsonSerializer.Deserialize<T>(state.payload.Span, state.Options)!);
        string? problem = ReadBack.FindProblem(this) ?? _knownFields.FindProblem(typeof(T), payload.Span);
        return problem is null ? value : throw new JsonException(problem);
    }

    public IEnumerable<JsonMember>? MembersOf(Type type) => Options.GetTypeInfo(type) is { Kind: JsonTypeInfoKind.Object } contract
        ? contract.Properties.Where(property => property.AttributeProvider is MemberInfo)
            .Select(property => new JsonMember((MemberInfo)property.AttributeProvider!, property.Name))
        : null;

    public JsonShape? ShapeOf(Type type) => Options.GetTypeInfo(Nullable.GetUnderlyingType(type) ?? type) switch
    {
        { Kind: JsonTypeInfoKind.None } or { PolymorphismOptions: not null } => null,
        { Kind: JsonTypeInfoKind.Object } members => new(Item: null, [.. members.Properties.Select(FieldOf)])
        {
            IgnoresCase = Options.PropertyNameCaseInsensitive,
            HasExtensionData = members.Properties.Any(property => property.IsExtensionData),
        },
        var collection => new(collection.ElementType, []),
    };

    private static ParameterInfo? ParameterOf(JsonPropertyInfo property, MemberInfo member) => property.AssociatedParameter is { } parameter
        ? parameter.IsMemberInitializer ? null : parameter.AttributeProvider as ParameterInfo
        : ParameterDefaults.OfStruct(member);

    private JsonField FieldOf(JsonPropertyInfo property)
    {
        bool isRead = property.Set is not null || property.AssociatedParameter is not null;
        bool isOptional = MayBeOmitted(property) || property.AttributeProvider is not MemberInfo member
            || ParameterDefaults.IsOptional(member, ParameterOf(property, member));
        FieldNeed need = !isRead ? FieldNeed.Skipped
            : property.IsRequired ? FieldNeed.Required
            : isOptional ? FieldNeed.Optional
            : FieldNeed.Expected;
        return new(property.Name, isRead && property.CustomConverter is null ? property.PropertyType : null, need);
    }

    private void Adjust(JsonTypeInfo contract)
    {
        Type type = contract.Type;
        if (contract.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary && LossyValues.BeyondItems(type) is { } loss)
            contract.OnSerializing += _ => throw new NotSupportedException(loss);
        if (contract.Kind != JsonTypeInfoKind.Object)
            return;
        NamedFields named = new(type);
        CarryingMembers carriers = new(type);
        HiddenState hidden = new(type, contract.Properties.Select(property => property.AttributeProvider).OfType<MemberInfo>());
        List<Action> readBack = [];
        foreach (JsonPropertyInfo property in contract.Properties)
        {
            if (property is not { Get: { } get, AttributeProvider: MemberInfo member, IsExtensionData: false })
                continue;
            bool isAlwaysWritten = property.ShouldSerialize is null && !OmitsEmptyValue(property.PropertyType);
            if (isAlwaysWritten && contract.CreateObject is not null && ParameterDefaults.InitializerOf(member) is { } initialize)
                contract.OnDeserializing = initialize + contract.OnDeserializing;
            bool isOmitted = ForeignAttributes.IsOmitted(member, Library);
            if (isOmitted)
            {
                JsonMember omitted = new(member, property.Name);
                property.ShouldSerialize = (_, _) => OmittedMembers.ShouldWrite(omitted, this);
                property.IsRequired = false;
            }
            else
            {
                carriers.Add(member, isParameter: property.AssociatedParameter is not null);
            }

            bool isReadByLibrary = property.Set is not null || property.AssociatedParameter is not null || IsPopulated(contract, property);
            if (property.AssociatedParameter is null && MayRestore(contract, property, member))
                property.Set = MemberSetters.For(member, get, property.Set, carriers) ?? named.AddSetter(member);
            if (!isOmitted && !isReadByLibrary && !IsSkipped(member) && hidden.MayAffect(member, isRestored: property.Set is not null))
                readBack.Add(() => property.Set = ReadBack.Expect(member, get, property.Set));
            RequireArgument(property, member);
            if (property.CustomConverter is null && _lossy.CheckFor(property.PropertyType) is { } check)
                property.Get = target => check(get(target));
        }

        bool restoresNothing = contract.Properties.All(property => property is { Get: not null, Set: null, AssociatedParameter: null });
        readBack.ForEach(expect => expect());
        if (named.HasAny)
            contract.OnDeserialized = named.Restore + contract.OnDeserialized;

        // These can have setters, but not for all of their content.
        bool isOpaque = type.IsAssignableTo(typeof(Exception)) || type == typeof(System.Text.StringBuilder)
            || LossyValues.IsTrimmedTuple(type, contract.Properties.Count);
        bool holdsData = !type.IsAbstract && LossyValues.HasState(type) && contract.PolymorphismOptions is null;
        if (isOpaque || (holdsData && restoresNothing))
        {
            Action<object> refuse = _ => throw new NotSupportedException(LossyValues.HiddenState(type));
            contract.OnDeserialized += refuse;
            contract.OnSerializing += isOpaque || contract.Properties.Count == 0 || MemberSetters.IsFramework(type) ? refuse : null;
        }

        if (ProtobufMessages.CheckFor(type) is { } requireIntact)
            contract.OnSerializing += message => requireIntact(message, this);
        if (ForeignAttributes.FindLoss(type, Library) is { } omission)
            contract.OnSerializing += _ => throw new NotSupportedException(omission);
        if (ForeignAttributes.HasAny(type, Library))
            contract.OnSerializing += _ => MeshSerializer.Current?.Inspect(type);
    }

    private void RequireArgument(JsonPropertyInfo property, MemberInfo member)
    {
        bool isRead = property.Set is not null || property.AssociatedParameter is not null;
        if (!isRead || MayBeOmitted(property) || IsSkipped(member) || !ParameterDefaults.IsRequired(ParameterOf(property, member)))
            return;
        property.IsRequired = true;

        // The library demands a setter, although the constructor gets the value.
        property.Set ??= static (_, _) => { };
    }

    // Options that omit only nulls leave out no valid value of a member that is not nullable.
    private bool MayBeOmitted(JsonPropertyInfo property) =>
        property.ShouldSerialize is not null || _given.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault;

    private bool OmitsEmptyValue(Type type) => _given.DefaultIgnoreCondition switch
    {
        JsonIgnoreCondition.Never => false,
        JsonIgnoreCondition.WhenWritingNull => !type.IsValueType || Nullable.GetUnderlyingType(type) is not null,
        _ => true,
    };

    // The application's own choices stay: a setter would make an ignored read-only member visible, for example.
    private bool MayRestore(JsonTypeInfo contract, JsonPropertyInfo property, MemberInfo member)
    {
        if (IsPopulated(contract, property))
            return false;
        bool isCollection = CollectionTypes.IsCollection(property.PropertyType);
        if (property.Set is not null)
            return isCollection;
        bool isComputed = member is PropertyInfo { CanWrite: false } && !MemberSetters.HasField(member);
        if (isCollection && isComputed && CollectionTypes.ArgumentOf(property.PropertyType, typeof(ICollection<>)) is null)
            return false;

        bool isWritable = member is PropertyInfo { SetMethod.IsPublic: true } or FieldInfo { IsInitOnly: false };
        return !isWritable && !IsSkipped(member);
    }

    private bool IsPopulated(JsonTypeInfo contract, JsonPropertyInfo property)
    {
        JsonObjectCreationHandling handling =
            property.ObjectCreationHandling ?? contract.PreferredPropertyObjectCreationHandling ?? _given.PreferredObjectCreationHandling;
        return handling == JsonObjectCreationHandling.Populate && !property.PropertyType.IsValueType && property.PropertyType != typeof(string);
    }

    private bool IsSkipped(MemberInfo member)
    {
        bool isIgnoredAsReadOnly = member is PropertyInfo property
            ? _given.IgnoreReadOnlyProperties && property.SetMethod?.IsPublic != true
            : _given.IgnoreReadOnlyFields && ((FieldInfo)member).IsInitOnly;
        return isIgnoredAsReadOnly || member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition == JsonIgnoreCondition.WhenReading;
    }
}
