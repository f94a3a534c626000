using System.Collections.Concurrent;
using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;
using Akka.Util;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace PeerPigeon.Remote;

/// <summary>
/// Akka.NET's JSON serializer, with the same id and format. Under strict serialization, a remote message may name only types that have a binding,
/// and the types that those declare for their members.
/// </summary>
internal sealed class StrictJsonSerializer(ExtendedActorSystem system, Config config) : NewtonSoftJsonSerializer(system, config)
{
    private readonly InboundTypes _inbound = new(system);
    private readonly ConcurrentDictionary<Type, Type[]> _declared = [];

    public override int Identifier { get; } = SerializerIdentifierHelper.GetSerializerIdentifierFromConfig(typeof(NewtonSoftJsonSerializer), system);

    public override object FromBinary(byte[] bytes, Type type)
    {
        if (_inbound.MustCheck)
            Check(bytes, type);
        return base.FromBinary(bytes, type);
    }

    private static bool IsFromFramework(Type type) => type.Namespace?.Split('.')[0] is "System" or "Microsoft";

    // Uses the reader that deserialization uses, so that no spelling of a name can pass one and not the other.
    private void Check(byte[] bytes, Type? manifest)
    {
        List<Type> declared = [];
        if (manifest is not null && manifest != typeof(object))
            Admit(manifest, declared);
        using var reader = new JsonTextReader(new StringReader(Encoding.UTF8.GetString(bytes))) { DateParseHandling = DateParseHandling.None };
        while (reader.Read())
        {
            if (reader is { TokenType: JsonToken.PropertyName, Value: "$type" })
                Admit(Resolve(reader.ReadAsString()), declared);
        }
    }

    private Type Resolve(string? name)
    {
        // The assembly follows the first comma outside the brackets of generic arguments.
        int comma = name?.IndexOf(',', name.LastIndexOf(']') + 1) ?? throw InboundTypes.Refusal(name);
        ISerializationBinder binder = Settings.SerializationBinder ?? ((JsonSerializer)Serializer).SerializationBinder;
        return comma < 0 ? binder.BindToType(null, name.Trim()) : binder.BindToType(name[(comma + 1)..].Trim(), name[..comma].Trim());
    }

    private void Admit(Type type, List<Type> declared)
    {
        if (!_inbound.IsBound(type) && (declared.Count == 0 || !IsExpected(type, declared)))
            throw InboundTypes.Refusal(type.FullName);
        declared.AddRange(_declared.GetOrAdd(type, DeclaredBy).Except(declared).ToArray());
    }

    private bool IsExpected(Type type, List<Type> declared) =>
        type.IsPrimitive || type.IsEnum || type == typeof(object) || _inbound.IsBound(type)
        || declared.Exists(member => member == type || (!IsFromFramework(member) && member.IsAssignableFrom(type)))
        || (type.Assembly == typeof(ISurrogate).Assembly && type.IsAssignableTo(typeof(ISurrogate)))      // actor references and addresses
        || (type.IsArray && IsExpected(type.GetElementType()!, declared))
        || (type is { IsGenericType: true, Namespace: { } space } && space.StartsWith("System.Collections.", StringComparison.Ordinal)
            && Array.TrueForAll(type.GenericTypeArguments, argument => IsExpected(argument, declared)));

    private Type[] DeclaredBy(Type root)
    {
        List<Type> found = [root];
        // A generic type can nest itself without end.
        for (var i = 0; i < found.Count && i < 1000; i++)
        {
            IEnumerable<Type?> members = Settings.ContractResolver!.ResolveContract(found[i]) switch
            {
                JsonObjectContract contract => contract.Properties.Where(member => !member.Ignored).Select(member => member.PropertyType),
                JsonArrayContract contract => [contract.CollectionItemType],
                JsonDictionaryContract contract => [contract.DictionaryKeyType, contract.DictionaryValueType],
                _ => [],
            };
            found.AddRange([.. members.OfType<Type>().Select(member => Nullable.GetUnderlyingType(member) ?? member).Except(found)]);
        }

        return [.. found];
    }
}
