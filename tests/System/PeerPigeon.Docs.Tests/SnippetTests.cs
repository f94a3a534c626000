using System.Globalization;
using System.Xml.Linq;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace PeerPigeon.Docs.Tests;

/// <summary>Compiles the C# blocks of the manual, and the examples in XML comments, against the public API.</summary>
/// <remarks>
/// A complete program, which has using directives and creates its host, gets only the implicit usings of a web project. Any other block also gets
/// SnippetContext.csx and the types that the other blocks of its page declare. A block marked <c>csharp packages</c> needs packages that this
/// project lacks, and is skipped.
/// </remarks>
[Trait("Category", "Long")]
public sealed class SnippetTests
{
    private static readonly SyntaxTree Context = Parse(File.ReadAllText(Repository.PathOf("tests/System/PeerPigeon.Docs.Tests/SnippetContext.csx")));

    private static readonly CSharpCompilation WebProject = ExampleProject.Empty("Snippet", OutputKind.ConsoleApplication, ExampleProject.WebUsings);

    public static TheoryData<string> Pages => [.. Repository.Pages
        .Where(page => page.Split('/') is ["README.md"] or ["docs", not ("samples" or "internals"), ..] && Snippets(page).Length > 0)];

    [Theory]
    [MemberData(nameof(Pages))]
    public void Every_snippet_of_a_page_compiles(string page) => AssertCompile(Snippets(page));

    [Theory]
    [InlineData("PeerPigeon.Actors")]
    [InlineData("PeerPigeon.EntityFrameworkCore")]
    [InlineData("PeerPigeon.Testing")]
    public void Every_example_in_an_XML_comment_compiles(string assembly)
    {
        SyntaxTree[] examples = [..
            from member in XDocument.Load(Path.Combine(AppContext.BaseDirectory, $"{assembly}.xml")).Descendants("member")
            from code in member.Elements("example").Elements("code")
            select CSharpSyntaxTree.ParseText(code.Value, path: member.Attribute("name")!.Value)];

        Assert.NotEmpty(examples);
        AssertCompile(examples);
    }

    [Theory]
    [InlineData("await mesh.NoSuchMethodAsync();")]
    [InlineData("using System.Text; WebApplication.CreateBuilder(args); IPeerPigeonMesh? lacksItsUsing = null;")]
    public void Invalid_snippet_is_reported(string code) => Assert.Single(ErrorsOf(Parse(code), []));

    private static void AssertCompile(SyntaxTree[] snippets)
    {
        string[] errors = [.. snippets.SelectMany(snippet => ErrorsOf(snippet, snippets))
            .Select(error => CSharpDiagnosticFormatter.Instance.Format(error, CultureInfo.InvariantCulture)).Distinct()];

        Assert.True(errors.Length == 0, string.Join('\n', errors));
    }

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
