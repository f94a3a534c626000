using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace PeerPigeon.Docs.Tests;

/// <summary>Builds a program or a test of the manual against this project's assemblies, which is much faster than MSBuild.</summary>
internal static class ExampleProject
{
    private const string TestSuffix = ".Tests";

    private static readonly string[] ConsoleUsings =
        ["System", "System.Collections.Generic", "System.IO", "System.Linq", "System.Net.Http", "System.Threading", "System.Threading.Tasks"];

    private static readonly ImmutableArray<MetadataReference> References = [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!)
        .Split(Path.PathSeparator, StringSplitOptions.RemoveEmptyEntries)
        .Select(path => MetadataReference.CreateFromFile(path))];

    /// <summary>The implicit usings that a web project adds to those of a console project.</summary>
    public static ImmutableArray<string> WebUsings { get; } =
    [
        "System.Net.Http.Json", "Microsoft.AspNetCore.Builder", "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Http",
        "Microsoft.AspNetCore.Routing", "Microsoft.Extensions.Configuration", "Microsoft.Extensions.DependencyInjection",
        "Microsoft.Extensions.Hosting", "Microsoft.Extensions.Logging",
    ];

    public static CSharpCompilation Empty(string name, OutputKind kind, IEnumerable<string> usings) => CSharpCompilation.Create(
        name,
        ConsoleUsings.Concat(usings).Select(space => CSharpSyntaxTree.ParseText($"global using {space};")),
        References,
        new(kind, nullableContextOptions: NullableContextOptions.Enable));

    public static bool IsWeb(string directory) => Mentions(directory, "WebApplication");

    /// <summary>Whether the program runs a host until it is stopped.</summary>
    public static bool IsService(string directory) => Mentions(directory, ".Run()") || Mentions(directory, ".RunAsync()");

    /// <summary>Compiles a directory, and returns the assembly's path. <c>Shop.Tests</c> references <c>Shop</c>, if that exists.</summary>
    public static string Build(string directory)
    {
        // The previous build may still be running.
        string output = Directory.CreateDirectory(Path.Combine(directory, "bin", Path.GetRandomFileName())).FullName;
        string assembly = Compile(directory, output);

        foreach (string dependency in Directory.GetFileSystemEntries(AppContext.BaseDirectory))
        {
            string link = Path.Combine(output, Path.GetFileName(dependency));
            if (!Path.Exists(link))
                File.CreateSymbolicLink(link, dependency);
        }

        foreach (string extension in (string[])["deps.json", "runtimeconfig.json"])
            File.Copy(Path.ChangeExtension(typeof(ExampleProject).Assembly.Location, extension), Path.ChangeExtension(assembly, extension));
        return assembly;
    }

    private static string Compile(string directory, string output)
    {
        string name = Path.GetFileName(directory);
        bool isTest = name.EndsWith(TestSuffix, StringComparison.Ordinal);
        CSharpCompilation project = isTest
            ? Empty(name, OutputKind.DynamicallyLinkedLibrary, ["Xunit"])
            : Empty(name, OutputKind.ConsoleApplication, IsWeb(directory) ? WebUsings : []);

        // The types of the tool and the samples, such as Program, would collide with those of the page.
        project = project.RemoveReferences(References.Where(IsProgram));
        project = project.AddSyntaxTrees(SourcesOf(directory).Select(file => CSharpSyntaxTree.ParseText(File.ReadAllText(file), path: file)));
        if (isTest && directory[..^TestSuffix.Length] is var tested && Directory.Exists(tested))
            project = project.AddReferences(MetadataReference.CreateFromFile(Compile(tested, output)));

        string assembly = Path.Combine(output, $"{name}.dll");
        Diagnostic[] problems = [.. project.Emit(assembly).Diagnostics.Where(IsProblem)];
        Assert.True(problems.Length == 0, string.Join<Diagnostic>('\n', problems));
        return assembly;
    }

    private static bool IsProgram(MetadataReference reference)
    {
        string? name = Path.GetFileNameWithoutExtension(reference.Display);
        return name == "pigeon" || Directory.Exists(Repository.PathOf($"docs/samples/{name}"));
    }

    // The SDK also suppresses these two warnings about assembly versions.
    private static bool IsProblem(Diagnostic diagnostic) => diagnostic is { Severity: >= DiagnosticSeverity.Warning, Id: not ("CS1701" or "CS1702") };

    private static string[] SourcesOf(string directory) => Directory.GetFiles(directory, "*.cs");

    private static bool Mentions(string directory, string text) =>
        SourcesOf(directory).Any(file => File.ReadAllText(file).Contains(text, StringComparison.Ordinal));
}
