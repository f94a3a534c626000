using System.Globalization;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace PeerPigeon.Docs.Tests;

/// <summary>Compiles the C# blocks of the manual against the public API.</summary>
/// <remarks>
/// A complete program, which has using directives and creates its host, gets only the implicit usings of a web project. Any other block also gets
/// SnippetContext.csx and the types that the other blocks of its page declare. A block marked <c>csharp packages</c> needs packages that this
/// project lacks, and is skipped.
/// </remarks>
[Trait("Category", "Long")]
public sealed class SnippetTests
{
    private static readonly string[] ImplicitUsings =
    [
        "System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http", "System.Threading", "System.Threading.Tasks",
        "Microsoft.AspNetCore.Builder", "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Http", "Microsoft.Extensions.Configuration",
        "Microsoft.Extensions.DependencyInjection", "Microsoft.Extensions.Hosting", "Microsoft.Extensions.Logging",
    ];

    private static readonly SyntaxTree Context = Parse(File.ReadAllText(Repository.PathOf("tests/System/PeerPigeon.Docs.Tests/SnippetContext.csx")));

    private static readonly CSharpCompilation WebProject = CSharpCompilation.Create(
        "Snippet",
        [Parse(string.Concat(ImplicitUsings.Select(name => $"global using {name};")))],
        ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
            .Select(path => MetadataReference.CreateFromFile(path)),
        new(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable));

    public static TheoryData<string> Pages =>
    [
        "README.md", "docs/browsers/bridges.md", "docs/operate/hub-admission.md",
        .. Repository.Pages.Where(page => Path.GetDirectoryName(page) == "docs" && Snippets(page).Length > 0),
    ];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_snippet_of_a_page_compiles(string page)
    {
        SyntaxTree[] snippets = Snippets(page);
        string[] errors = [.. snippets.SelectMany(snippet => ErrorsOf(snippet, snippets))
            .Select(error => CSharpDiagnosticFormatter.Instance.Format(error, CultureInfo.InvariantCulture)).Distinct()];

        Assert.True(errors.Length == 0, string.Join('\n', errors));
    }

    [Theory]
    [InlineData("await mesh.NoSuchMethodAsync();")]
    [InlineData("using System.Text; WebApplication.CreateBuilder(args); IPeerPigeonMesh? lacksItsUsing = null;")]
    public void Invalid_snippet_is_reported(string code) => Assert.Single(ErrorsOf(Parse(code), []));

    private static IEnumerable<Diagnostic> ErrorsOf(SyntaxTree snippet, SyntaxTree[] page)
    {
        CompilationUnitSyntax root = snippet.GetCompilationUnitRoot();
        CSharpCompilation project = WebProject.AddSyntaxTrees(snippet);
        if (root.Usings.Count == 0 || !root.ToString().Contains("Builder(args)", StringComparison.Ordinal))
        {
            project = project.AddSyntaxTrees(page.Prepend(snippet)
                .SelectMany(tree => tree.GetCompilationUnitRoot().Members.OfType<BaseTypeDeclarationSyntax>())
                .DistinctBy(type => type.Identifier.Text)
                .Where(type => type.SyntaxTree != snippet)
                .Select(type => Parse($"{type.SyntaxTree.GetCompilationUnitRoot().Usings}\n{type}"))
                .Append(Context));
        }

        if (!root.Members.OfType<GlobalStatementSyntax>().Any())
            project = project.AddSyntaxTrees(Parse("return;"));
        return project.GetDiagnostics().Where(diagnostic => diagnostic.Severity == DiagnosticSeverity.Error);
    }

    private static SyntaxTree[] Snippets(string page) => [.. DocPage.Blocks(page)
        .Where(block => block.Info.Split(' ')[0] is "csharp" or "cs" && block.Info != "csharp packages")
        .Select(block => Parse($"#line {block.Line + 1} \"{page}\"\n{string.Join('\n', block.Lines)}"))];

    private static SyntaxTree Parse(string code) => CSharpSyntaxTree.ParseText(code);
}
