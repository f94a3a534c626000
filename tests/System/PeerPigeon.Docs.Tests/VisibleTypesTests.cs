using System.ComponentModel;
using System.Reflection;
using Microsoft.AspNetCore.Components;

namespace PeerPigeon.Docs.Tests;

/// <summary>IntelliSense shows users the types of <c>build/VisibleTypes.txt</c>, and no others.</summary>
public sealed class VisibleTypesTests
{
    private static readonly Dictionary<string, List<string>> Allowed = ReadAllowList();

    public static TheoryData<string> Packages { get; } =
    [
        .. Directory.GetFiles(AppContext.BaseDirectory, "PeerPigeon.*.dll")
            .Select(file => Path.GetFileNameWithoutExtension(file))
            .Where(name => File.Exists(Repository.PathOf($"src/{name}/README.md")) && !name.EndsWith(".SipSorcery", StringComparison.Ordinal)),
    ];

    [Theory, MemberData(nameof(Packages))]
    public void A_package_shows_exactly_the_listed_types(string package)
    {
        // Razor generates the classes of components, and makes them public.
        IEnumerable<string> visible = Assembly.Load(package).GetExportedTypes()
            .Where(type => !type.IsNested && type.Name != "_Imports" && !type.IsAssignableTo(typeof(ComponentBase)))
            .Where(type => type.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false) is not { State: EditorBrowsableState.Never })
            .Select(type => type.Name.Split('`')[0]);

        Assert.Equal(Allowed.GetValueOrDefault(package, []), visible.Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public void The_main_package_shows_at_most_70_types() => Assert.InRange(Allowed["PeerPigeon.Actors"].Count, 1, 70);

    private static Dictionary<string, List<string>> ReadAllowList()
    {
        Dictionary<string, List<string>> packages = [];
        List<string> current = [];
        foreach (string line in Repository.LinesOf("build/VisibleTypes.txt").Where(line => line is not ([] or ['#', ..])))
        {
            if (line is ['[', .. var package, ']'])
                packages.Add(package, current = []);
            else
                current.Add(line);
        }

        return packages;
    }
}
