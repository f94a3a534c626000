using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace PeerPigeon.Packages.Tests;

/// <summary>Checks what a user gets who has the packages, but not the repository.</summary>
[Collection(nameof(Feed))]
public sealed class PackageContentTests(Feed feed)
{
    // The kind of custom debug information that the Portable PDB format defines for the text of a document.
    private static readonly Guid EmbeddedSource = new("0E8A571B-6926-466E-B4AD-8AB04611F5FE");

    [Fact]
    public void Every_library_embeds_its_symbols_and_sources()
    {
        List<string> libraries = [];
        foreach (string id in feed.Ids())
        {
            using ZipArchive package = feed.Open(id);
            if (package.GetEntry($"lib/net11.0/{id}.dll") is not { } library)
                continue;

            libraries.Add(id);
            Assert.Empty(SourcesMissingFrom(library));
        }

        Assert.Contains("PeerPigeon.Actors", libraries);
    }

    [Fact]
    public void Every_readme_says_where_the_manual_is() => Assert.All(feed.Ids(), id =>
    {
        using ZipArchive package = feed.Open(id);
        using StreamReader readme = new(package.GetEntry("README.md")!.Open());

        Assert.Contains("The manual is in the source repository", readme.ReadToEnd(), StringComparison.Ordinal);
    });

    private static string[] SourcesMissingFrom(ZipArchiveEntry library)
    {
        MemoryStream image = new();
        using (Stream compressed = library.Open())
            compressed.CopyTo(image);
        image.Position = 0;

        using PEReader assembly = new(image);
        DebugDirectoryEntry entry = Assert.Single(assembly.ReadDebugDirectory(), one => one.Type == DebugDirectoryEntryType.EmbeddedPortablePdb);
        using MetadataReaderProvider provider = assembly.ReadEmbeddedPortablePdbDebugDirectoryData(entry);
        MetadataReader symbols = provider.GetMetadataReader();
        return [.. symbols.Documents
            .Where(document => !symbols.GetCustomDebugInformation(document).Any(IsSource))
            .Select(document => symbols.GetString(symbols.GetDocument(document).Name))
            .Where(path => path.EndsWith(".cs", StringComparison.Ordinal))];

        bool IsSource(CustomDebugInformationHandle handle) => symbols.GetGuid(symbols.GetCustomDebugInformation(handle).Kind) == EmbeddedSource;
    }
}
