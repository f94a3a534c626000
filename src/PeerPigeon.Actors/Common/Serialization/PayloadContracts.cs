using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using Stj = System.Text.Json.Serialization;

namespace PeerPigeon.Actors.Common;

/// <summary>Adjusts Newtonsoft.Json's contracts so that a value is restored exactly, or refused. Each contract is created once.</summary>
internal sealed class PayloadContracts : DefaultContractResolver, IJsonContracts
{
    public PayloadContracts() =>
        Lossy = new(
            type => ResolveContract(type) is JsonContainerContract { Converter: null, InternalConverter: null, ItemConverter: null },
            "give it a JsonConverter");

    public LossyValues Lossy { get; }

    /// <summary>Whether members that System.Text.Json ignores or requires are also ignored or required here.</summary>
    public bool FollowsSystemTextJson { get; init; }

    /// <summary>Converters that take precedence over the built-in ones.</summary>
    public JsonConverter[] Converters { get; init; } = [];

    public IEnumerable<JsonMember>? MembersOf(Type type) =>
        ResolveContract(type) is JsonObjectContract { Converter: null or { CanWrite: false } } contract
            ? contract.Properties.Select(property => new JsonMember(MemberOf(property), property.PropertyName!))
            : null;

    public JsonShape? ShapeOf(Type type) => ResolveContract(type) switch
    {
        { Converter: not null } or { InternalConverter: not null } or JsonContainerContract { ItemConverter: not null } => null,
        JsonArrayContract list => new(list.CollectionItemType, []),
        JsonDictionaryContract map => new(map.DictionaryValueType, []),
        JsonObjectContract members => new(Item: null, [.. FieldsOf(members)])
        {
            IgnoresCase = true,
            HasExtensionData = members.ExtensionDataSetter is not null,
        },
        _ => null,
    };

    protected override JsonContract CreateContract(Type objectType)
    {
        Type type = Nullable.GetUnderlyingType(objectType) ?? objectType;
        if (!type.IsDefined(typeof(JsonConverterAttribute)) && LossyValues.Refusal(type) is { } reason)
            return new JsonStringContract(objectType) { Converter = new RefusingConverter(reason) };
        JsonContract contract = base.CreateContract(objectType);
        contract.Converter ??= Converters.FirstOrDefault(converter => converter.CanConvert(objectType)) ?? ConverterOf(type);
        if (contract is JsonObjectContract { Converter: null, InternalConverter: null } members)
        {
            Adjust(members, type);
            ParameterDefaults.Apply(members);
        }

        if (contract is JsonArrayContract or JsonDictionaryContract && LossyValues.BeyondItems(type) is { } loss)
            contract.OnSerializingCallbacks.Add((_, _) => throw new JsonSerializationException(loss));
        return contract;
    }

    protected override JsonProperty CreateProperty(MemberInfo member, MemberSerialization memberSerialization)
    {
        JsonProperty property = base.CreateProperty(member, memberSerialization);
        property.ValueProvider = new Accessor(member, property.ValueProvider!);
        if (FollowsSystemTextJson && member.GetCustomAttribute<Stj.JsonIgnoreAttribute>() is { Condition: Stj.JsonIgnoreCondition.Always })
            property.Ignored = true;
        if (ForeignAttributes.IsOmitted(member, JsonLibrary.Newtonsoft))
        {
            JsonMember omitted = new(member, property.PropertyName!);
            property.ShouldSerialize ??= _ => OmittedMembers.ShouldWrite(omitted, this);
        }

        return property;
    }

    protected override JsonProperty CreatePropertyFromConstructorParameter(JsonProperty? matchingMemberProperty, ParameterInfo parameterInfo)
    {
        JsonProperty parameter = base.CreatePropertyFromConstructorParameter(matchingMemberProperty, parameterInfo);
        parameter.AttributeProvider = new ParameterDefaults.Source(parameterInfo);
        return parameter;
    }

    private static JsonConverter? ConverterOf(Type type)
    {
        Type? definition = type.IsGenericType ? type.GetGenericTypeDefinition() : null;
        Type? generic = definition == typeof(Memory<>) || definition == typeof(ReadOnlyMemory<>) ? typeof(MemoryConverter<>)
            : CollectionTypes.IsStack(type) ? typeof(StackConverter<>)
            : null;
        return generic is not null ? (JsonConverter?)Activator.CreateInstance(generic.MakeGenericType(type.GenericTypeArguments))
            : JsonTreeConverter.Instance.CanConvert(type) ? JsonTreeConverter.Instance
            : NumberConverter.For(type);
    }

    private static IEnumerable<JsonField> FieldsOf(JsonObjectContract contract)
    {
        foreach (JsonProperty property in contract.Properties)
        {
            JsonProperty? argument = ParameterDefaults.ArgumentOf(contract, property);
            bool isRead = !property.Ignored && (property.Writable || argument is not null);
            bool isOptional = MayBeOmitted(contract, property) || ParameterDefaults.IsOptional(MemberOf(property), ParameterOf(contract, property));
            FieldNeed need = !isRead ? FieldNeed.Skipped
                : property.Required is Required.AllowNull or Required.Always ? FieldNeed.Required
                : isOptional ? FieldNeed.Optional
                : FieldNeed.Expected;
            bool isPlain = IsPlain(property, contract) && argument?.Converter is null;
            yield return new(property.PropertyName!, isRead && isPlain ? property.PropertyType : null, need);
        }

        foreach (JsonProperty argument in contract.CreatorParameters)
        {
            if (contract.Properties.GetClosestMatchProperty(argument.PropertyName!) is null)
                yield return new(argument.PropertyName!, Type: null, FieldNeed.Optional);
        }
    }

    private static MemberInfo MemberOf(JsonProperty property) => ((Accessor)property.ValueProvider!).Member;

    private static ParameterInfo? ParameterOf(JsonObjectContract contract, JsonProperty property) => contract.CreatorParameters.Count == 0
        ? ParameterDefaults.OfStruct(MemberOf(property))
        : (ParameterDefaults.ArgumentOf(contract, property)?.AttributeProvider as ParameterDefaults.Source)?.Parameter;

    private static bool MayBeOmitted(JsonObjectContract contract, JsonProperty property)
    {
        bool isConditional = property.ShouldSerialize is not null || property.GetIsSpecified is not null;
        bool omitsNull = (property.NullValueHandling ?? contract.ItemNullValueHandling) == NullValueHandling.Ignore;
        return isConditional || omitsNull || property.DefaultValueHandling?.HasFlag(DefaultValueHandling.Ignore) == true;
    }

    private bool IsRequired(JsonObjectContract contract, JsonProperty property, bool setsRequired)
    {
        MemberInfo member = MemberOf(property);
        bool hasAttributeDefault = property.DefaultValueHandling?.HasFlag(DefaultValueHandling.Populate) == true;
        bool isByParameter = contract.ItemRequired is null && !hasAttributeDefault && ParameterDefaults.IsRequired(ParameterOf(contract, property));
        bool isByKeyword = !setsRequired && member.IsDefined(typeof(RequiredMemberAttribute));
        return isByParameter || isByKeyword || (FollowsSystemTextJson && member.IsDefined(typeof(Stj.JsonRequiredAttribute)));
    }

    private void Adjust(JsonObjectContract contract, Type type)
    {
        NamedFields named = new(type);
        CarryingMembers carriers = new(type);
        HiddenState hidden = new(type, contract.Properties.Select(MemberOf));
        List<JsonProperty> readBack = [];
        bool setsRequired = type.GetConstructors().Any(constructor => constructor.IsDefined(typeof(SetsRequiredMembersAttribute)));
        foreach (JsonProperty property in contract.Properties.Where(property => property is { Ignored: false, Readable: true }))
        {
            MemberInfo member = MemberOf(property);
            if (!property.IsRequiredSpecified && !MayBeOmitted(contract, property) && IsRequired(contract, property, setsRequired))
                property.Required = Required.AllowNull;
            bool isOmitted = ForeignAttributes.IsOmitted(member, JsonLibrary.Newtonsoft);
            bool isParameter = ParameterDefaults.ArgumentOf(contract, property) is not null;
            bool isPopulated = property.ObjectCreationHandling is ObjectCreationHandling.Auto or ObjectCreationHandling.Reuse;
            bool isReadByLibrary = property.Writable || isParameter || isPopulated;
            if (!isOmitted)
                carriers.Add(member, isParameter);
            Restore(property, named, carriers, IsPlain(property, contract));
            if (!isOmitted && !isReadByLibrary && hidden.MayAffect(member, isRestored: property.Writable))
                readBack.Add(property);
            if (contract.CreatorParameters.Count == 0 && ParameterDefaults.InitializerOf(member) is { } initialize
                && !ParameterDefaults.OmitsEmptyValue(contract, property))
                contract.OnDeserializingCallbacks.Insert(0, (value, _) => initialize(value));
        }

        bool restoresNothing = contract is { CreatorParameters.Count: 0, ExtensionDataSetter: null }
            && !contract.Properties.Any(property => property.Writable || property.Ignored);
        readBack.ForEach(Expect);
        if (named.HasAny)
            contract.OnDeserializedCallbacks.Insert(0, (value, _) => named.Restore(value));

        foreach (JsonProperty parameter in contract.CreatorParameters)
            parameter.Ignored |= FollowsSystemTextJson && contract.Properties.GetClosestMatchProperty(parameter.PropertyName!)?.Ignored == true;

        // Without the other library's discriminator, the fields of a derived type would be dropped.
        if (type.IsDefined(typeof(Stj.JsonDerivedTypeAttribute), inherit: false))
            contract.MissingMemberHandling ??= MissingMemberHandling.Error;
        if (restoresNothing && !type.IsAbstract && LossyValues.HasState(type))
        {
            contract.Converter = new RefusingConverter(
                LossyValues.HiddenState(type), refusesWriting: contract.Properties.Count == 0 || MemberSetters.IsFramework(type));
        }

        // A constructor with parameters can read such a type, but it would be written without its data.
        if (LossyValues.IsTrimmedTuple(type, contract.Properties.Count)
            || (contract is { Properties.Count: 0, CreatorParameters.Count: > 0, ExtensionDataGetter: null } && LossyValues.HasState(type)))
            contract.OnSerializingCallbacks.Add((_, _) => throw new JsonSerializationException(LossyValues.HiddenState(type)));
        if (ProtobufMessages.CheckFor(type) is { } requireIntact)
            contract.OnSerializingCallbacks.Add((message, _) => requireIntact(message, PayloadSerializer.NewtonsoftJson));
        if (ForeignAttributes.FindLoss(type, JsonLibrary.Newtonsoft) is { } loss)
            contract.OnSerializingCallbacks.Add((_, _) => throw new JsonSerializationException(loss));
        if (ForeignAttributes.HasAny(type, JsonLibrary.Newtonsoft))
            contract.OnSerializingCallbacks.Add(static (value, _) => MeshSerializer.Current?.Inspect(value.GetType()));
    }

    private static bool IsPlain(JsonProperty property, JsonObjectContract contract)
    {
        bool hasConverter = (property.Converter ?? property.ItemConverter ?? contract.ItemConverter) is not null;
        TypeNameHandling? typeNames = property.TypeNameHandling ?? property.ItemTypeNameHandling ?? contract.ItemTypeNameHandling;
        return !hasConverter && typeNames is null or TypeNameHandling.None;
    }

    private void Restore(JsonProperty property, NamedFields named, CarryingMembers carriers, bool isPlain)
    {
        var accessor = (Accessor)property.ValueProvider!;
        Type type = property.PropertyType!;
        bool isCollection = CollectionTypes.IsCollection(type);
        bool hadSetter = property.Writable;
        accessor.Check = isPlain ? Lossy.CheckFor(type) : null;
        accessor.Set = MemberSetters.For(accessor.Member, accessor.Inner.GetValue, hadSetter ? accessor.Inner.SetValue : null, carriers);
        accessor.Set ??= named.AddSetter(accessor.Member);
        property.Writable = accessor.Set is not null;
        bool isCustomCollection = isCollection && type is { IsClass: true, IsArray: false } && !MemberSetters.IsFramework(type);
        bool onlyOwnerCreatesIt = isCustomCollection && type.GetConstructor([]) is null;
        if (isCollection && !hadSetter && accessor.Member is PropertyInfo { CanWrite: false })
            property.ShouldDeserialize ??= ReadCondition(accessor, carriers, onlyOwnerCreatesIt);
        if (onlyOwnerCreatesIt && accessor.Member is FieldInfo or PropertyInfo { CanWrite: true })
            accessor.Ownership = new();
        if (onlyOwnerCreatesIt || property.Converter is not null || type.IsDefined(typeof(JsonConverterAttribute)))
            return;

        // By default the initial value is populated, which appends to a collection and changes an instance that may be shared.
        bool needsConcreteType = type.IsAbstract && !isCollection && property.Writable;
        if (isPlain && needsConcreteType && ConverterOf(type) is null)
            property.Converter = InitialTypeConverter.Instance;
        else
            property.ObjectCreationHandling ??= ObjectCreationHandling.Replace;
    }

    // Newtonsoft.Json asks for the current value while it reads. That must not run a getter too early, or fill a collection that is not the value's.
    private static void Expect(JsonProperty property)
    {
        var accessor = (Accessor)property.ValueProvider!;
        bool isCollection = CollectionTypes.IsCollection(property.PropertyType!);
        Predicate<object>? mayFill = property.ShouldDeserialize;
        accessor.Initial = target => isCollection && mayFill?.Invoke(target) != false ? accessor.Inner.GetValue(target) : null;
        accessor.Set = ReadBack.Expect(accessor.Member, accessor.Inner.GetValue, accessor.Set);
        property.ShouldDeserialize = null;
        property.Writable = true;
    }

    // When a collection without a setter is read. If only its owner can create it, Newtonsoft.Json fills it without our setter.
    private static Predicate<object>? ReadCondition(Accessor accessor, CarryingMembers carriers, bool onlyOwnerCreatesIt)
    {
        Func<object, object?> get = accessor.Inner.GetValue;
        bool hasField = MemberSetters.HasField(accessor.Member);
        if (!onlyOwnerCreatesIt)
            return hasField ? null : target => CollectionTypes.IsMutable(get(target));
        CollectionOwnership ownership = new();
        if (!hasField)
            return target => ownership.FindOwn(target, get, carriers) is not null;

        return target =>
        {
            object? initial = get(target);
            return !CollectionTypes.IsMutable(initial) || ownership.IsOwnField(initial!);
        };
    }

    /// <summary>Gets and sets one member.</summary>
    private sealed class Accessor(MemberInfo member, IValueProvider inner) : IValueProvider
    {
        public MemberInfo Member => member;

        public IValueProvider Inner => inner;

        public LossyValues.Check? Check { get; set; }

        /// <summary>Replaces the getter while a payload is being read.</summary>
        public Func<object, object?>? Initial { get; set; }

        public Action<object, object?>? Set { get; set; }

        /// <summary>Set if Newtonsoft.Json would fill the initial collection. In place of a shared one, it creates another or fails.</summary>
        public CollectionOwnership? Ownership { get; set; }

        public object? GetValue(object target)
        {
            if (Initial is not null && CollectionOwnership.IsReading)
                return Initial(target);
            object? value = Check is null ? inner.GetValue(target) : Check(inner.GetValue(target));
            return Ownership?.MustReplace(value) == true ? null : value;
        }

        public void SetValue(object target, object? value)
        {
            if (Set is null)
                inner.SetValue(target, value);
            else
                Set(target, value);
        }
    }
}
