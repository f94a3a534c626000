using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace PeerPigeon.Actors.Tests;

/// <summary>A use of a type, or of one of its extension methods.</summary>
/// <param name="From">The path of the file that uses it.</param>
/// <param name="Type">Its name.</param>
/// <param name="To">The path of a file that declares it.</param>
internal sealed record SourceReference(string From, string Type, string To);

/// <summary>Finds the references between source files. No <c>using</c> directive shows those to public types and actors.</summary>
internal static class SourceReferences
{
    /// <param name="sources">The text of each file, by path.</param>
    /// <param name="matters">Selects pairs of paths. Binding only their names keeps the search quick.</param>
    public static SourceReference[] Find(IReadOnlyDictionary<string, string> sources, Func<string, string, bool> matters)
    {
        SyntaxTree[] trees = [.. sources.Select(file => CSharpSyntaxTree.ParseText(file.Value, path: file.Key))];
        CSharpCompilation compilation = CSharpCompilation.Create(
            "Layers", trees, [MetadataReference.CreateFromFile(typeof(object).Assembly.Location)]);
        ILookup<string, INamedTypeSymbol> declaring = compilation.GetSymbolsWithName(static _ => true, SymbolFilter.Type).OfType<INamedTypeSymbol>()
            .Where(type => !IsMessageContainer(type))
            .SelectMany(type => ExtensionsOf(type).Prepend(type.Name), (type, name) => (type, name))
            .ToLookup(pair => pair.name, pair => pair.type, StringComparer.Ordinal);
        return [.. trees.SelectMany(ReferencesIn).Distinct()];

        IEnumerable<SourceReference> ReferencesIn(SyntaxTree tree)
        {
            SemanticModel model = compilation.GetSemanticModel(tree);
            return from name in tree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>()
                   from type in declaring[name.Identifier.ValueText]
                   from path in type.Locations.Select(location => location.SourceTree!.FilePath)
                   where matters(tree.FilePath, path) && !QualifiesNestedType(name, type) && Means(model.GetSymbolInfo(name), type)
                   select new SourceReference(tree.FilePath, type.Name, path);
        }
    }

    // The parts of such a class can be in different layers, so its messages are checked instead.
    private static bool IsMessageContainer(INamedTypeSymbol type) =>
        type is { IsStatic: true, Locations.Length: > 1 } && type.Name.EndsWith("Protocol", StringComparison.Ordinal);

    // The nested type is checked by itself, because the parts of a partial class can be in different layers.
    private static bool QualifiesNestedType(SimpleNameSyntax name, INamedTypeSymbol type)
    {
        SimpleNameSyntax? member = name.Parent switch
        {
            QualifiedNameSyntax qualified when qualified.Left == name => qualified.Right,
            MemberAccessExpressionSyntax access when access.Expression == name => access.Name,
            _ => null,
        };
        return member is not null && !type.GetTypeMembers(member.Identifier.ValueText).IsEmpty;
    }

    private static IEnumerable<string> ExtensionsOf(INamedTypeSymbol type) =>
        type.GetMembers().OfType<IMethodSymbol>().Where(method => method.IsExtensionMethod).Select(method => method.Name);

    private static bool Means(SymbolInfo name, INamedTypeSymbol type) => (name.Symbol is { } symbol ? [symbol] : name.CandidateSymbols).Any(
        found => SymbolEqualityComparer.Default.Equals(found is IMethodSymbol ? found.ContainingType : found.OriginalDefinition, type));
}
