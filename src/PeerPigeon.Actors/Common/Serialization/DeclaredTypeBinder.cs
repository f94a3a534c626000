using System.Reflection;
using System.Text.RegularExpressions;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// Resolves <c>$type</c> for a payload type whose attributes ask for it. A sender can name only the declared types and the application's own types
/// that derive from them, and never causes an assembly to be loaded.
/// </summary>
internal sealed partial class DeclaredTypeBinder : ISerializationBinder
{
    private readonly ILookup<string, Type> _allowed;

    public DeclaredTypeBinder(List<Type> declared)
    {
        Type[] own = [.. declared.Where(type => !MemberSetters.IsFramework(type))];
        IEnumerable<Type> derived = own.Select(type => type.Assembly).Distinct().SelectMany(LoadableTypes)
            .Where(type => own.Any(type.IsAssignableTo));
        _allowed = derived.SelectMany(TypeGraph.From).Union(declared).ToLookup(type => AssemblyDetails().Replace(type.FullName ?? "", ""));
    }

    /// <summary>Whether one of the types has an attribute that makes Newtonsoft.Json write <c>$type</c> or <c>$ref</c>.</summary>
    public static bool UsesMetadata(List<Type> types) => types.SelectMany(TypeGraph.AttributeTargets).SelectMany(member => member.CustomAttributes)
        .Where(data => data.AttributeType.Assembly == typeof(JsonConvert).Assembly).SelectMany(data => data.NamedArguments)
        .Any(argument => argument.TypedValue.Value is not (false or 0)
            && argument.MemberName is "TypeNameHandling" or "ItemTypeNameHandling" or "IsReference" or "ItemIsReference");

    // For any other name, a member of type object receives plain JSON, and every other member fails.
    public Type BindToType(string? assemblyName, string typeName) =>
        _allowed[AssemblyDetails().Replace(typeName, "")].FirstOrDefault(typeof(object));

    public void BindToName(Type serializedType, out string? assemblyName, out string? typeName)
    {
        assemblyName = serializedType.Assembly.FullName;
        typeName = serializedType.FullName;
    }

    private static IEnumerable<Type> LoadableTypes(Assembly assembly)
    {
        try
        {
            return assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException partly)
        {
            return partly.Types.OfType<Type>();
        }
    }

    [GeneratedRegex(@", (Version|Culture|PublicKeyToken)=[^,\]]*", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex AssemblyDetails();
}
