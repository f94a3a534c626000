using System.Xml.Linq;

namespace PeerPigeon.Packages.Tests;

/// <summary>docs/samples/Fleet as a project outside the repository, which uses the packages.</summary>
internal static class FleetProject
{
    public const string Name = "fleet";

    private const string EntityFramework = "Microsoft.EntityFrameworkCore.Sqlite";

    /// <summary>Builds it, and returns the path of its assembly.</summary>
    public static Task<string> BuildAsync(Feed feed)
    {
        string sample = Repository.PathOf("docs/samples/Fleet");
        string[] files =
        [
            .. Directory.GetFiles(sample, "*.cs"), .. Directory.GetFiles($"{sample}/Office"), .. Directory.GetFiles($"{sample}/Shop"),
            $"{sample}/appsettings.json", $"{sample}/policy.json",
        ];
        return feed.BuildAsync(
            Name, "Microsoft.NET.Sdk.Web", files.Select(file => (Path.GetFileName(file), File.ReadAllText(file))),
            ("PeerPigeon.AspNetCore", null), ("PeerPigeon.EntityFrameworkCore", null), Pinned(EntityFramework));
    }

    /// <summary>A package with the version that the repository has restored.</summary>
    public static (string Id, string? Version) Pinned(string id) => (id, XDocument.Load(Repository.PathOf("Directory.Packages.props"))
        .Descendants("PackageVersion").Single(package => package.Attribute("Include")!.Value == id).Attribute("Version")!.Value);
}
