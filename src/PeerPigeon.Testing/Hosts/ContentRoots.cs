using System.Reflection;
using System.Text.Json;

namespace PeerPigeon.TestKit;

/// <summary>Finds a program's project folder. The test's output has only one <c>appsettings.json</c>, however many programs it references.</summary>
internal static class ContentRoots
{
    /// <summary>Returns the content root of a program, or the test's output directory if its project is not found.</summary>
    public static string Find(AssemblyName program, string output)
    {
        string? found = FromManifest(program, output);
        for (DirectoryInfo? folder = new(output); found is null && folder is not null; folder = folder.Parent)
        {
            string[] solutions = FilesIn(folder.FullName, "*.sln", "*.slnx");
            string[] usual = [Path.Combine(folder.FullName, program.Name!), Path.Combine(folder.FullName, "src", program.Name!)];
            string? project = solutions.SelectMany(ProjectsOf).Concat(usual.SelectMany(path => FilesIn(path, "*.??proj")))
                .FirstOrDefault(path => Path.GetFileNameWithoutExtension(path) == program.Name && File.Exists(path));
            found = Path.GetDirectoryName(project);
        }

        return found ?? output;
    }

    // Microsoft.AspNetCore.Mvc.Testing writes this file for WebApplicationFactory. In a published test, it has "~" for the output directory.
    private static string? FromManifest(AssemblyName program, string output)
    {
        string manifest = Path.Combine(output, "MvcTestingAppManifest.json");
        if (!File.Exists(manifest) || !JsonElement.Parse(File.ReadAllText(manifest)).TryGetProperty(program.FullName, out JsonElement entry))
            return null;
        string? root = entry.ValueEquals("~") ? output : entry.GetString();
        return Directory.Exists(root) ? root : null;
    }

    // Both formats of solution have each project's relative path in quotes.
    private static IEnumerable<string> ProjectsOf(string solution) => File.ReadAllText(solution).Split('"')
        .Where(text => text.EndsWith("proj", StringComparison.Ordinal))
        .Select(path => Path.GetFullPath(path.Replace('\\', '/'), Path.GetDirectoryName(solution)!));

    // With options, a folder that may not be listed counts as empty.
    private static string[] FilesIn(string folder, params string[] patterns) => Directory.Exists(folder)
        ? [.. patterns.SelectMany(pattern => Directory.GetFiles(folder, pattern, new EnumerationOptions())).Order(StringComparer.Ordinal)]
        : [];
}
