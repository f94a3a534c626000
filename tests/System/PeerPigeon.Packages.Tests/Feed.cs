using System.Diagnostics;
using System.IO.Compression;
using System.Xml.Linq;

namespace PeerPigeon.Packages.Tests;

/// <summary>A local NuGet feed with all packages, and a directory outside the repository in which projects are built from it offline.</summary>
public sealed class Feed : IAsyncLifetime
{
    // Generous enough for a busy machine; only a hang takes this long.
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(10);

    private readonly string _root = Directory.CreateTempSubdirectory("pigeon-packages-").FullName;

    /// <summary>Set where the tests have no network: the folder that holds every package that publishing needs.</summary>
    public static string? OfflinePackages { get; } = Environment.GetEnvironmentVariable("PIGEON_OFFLINE_PACKAGES");

    private static string? PreparedFeed { get; } = Environment.GetEnvironmentVariable("PIGEON_FEED");

    private string Packages => PreparedFeed ?? Path.Combine(_root, "feed");

    public async Task InitializeAsync()
    {
        string configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        if (PreparedFeed is null)
            await DotnetAsync(Repository.Root, "pack", "PeerPigeon.Actors.sln", "-c", configuration, "-o", Packages, "-v", "quiet");

        // Settings above this directory are ignored, and the packages that the repository restored complete the feed.
        string restored = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        Write("Directory.Build.props", $"""
            <Project>
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <Nullable>enable</Nullable>
                <ImplicitUsings>enable</ImplicitUsings>
                <NuGetAudit>false</NuGetAudit>
                <RestorePackagesPath>{Path.Combine(_root, "packages")}</RestorePackagesPath>
              </PropertyGroup>
            </Project>
            """);
        Write("Directory.Build.targets", "<Project />");
        Write("Directory.Packages.props", "<Project />");
        Write("nuget.config", $"""
            <configuration>
              <packageSources><clear /><add key="feed" value="{Packages}" /></packageSources>
              <fallbackPackageFolders><clear /><add key="restored" value="{restored}" /></fallbackPackageFolders>
            </configuration>
            """);
    }

    public Task DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return Task.CompletedTask;
    }

    /// <summary>The ids of all packages in the feed.</summary>
    public IEnumerable<string> Ids() => Directory.EnumerateFiles(Packages, "*.nupkg")
        .Select(file => string.Join('.', Path.GetFileName(file).Split('.').TakeWhile(part => !char.IsAsciiDigit(part[0]))));

    /// <summary>The version of a package in the feed.</summary>
    public string VersionOf(string package) => Directory.EnumerateFiles(Packages, $"{package}.*.nupkg")
        .Select(file => Path.GetFileNameWithoutExtension(file)[(package.Length + 1)..])
        .Single(version => char.IsAsciiDigit(version[0]));

    public ZipArchive Open(string package) => ZipFile.OpenRead(Path.Combine(Packages, $"{package}.{VersionOf(package)}.nupkg"));

    /// <summary>The dependencies of all packages in the feed.</summary>
    public IEnumerable<(string Id, string Version)> Dependencies() => Directory.EnumerateFiles(Packages, "*.nupkg").SelectMany(file =>
    {
        using ZipArchive package = ZipFile.OpenRead(file);
        using Stream manifest = package.Entries.Single(entry => entry.Name.EndsWith(".nuspec", StringComparison.Ordinal)).Open();
        return XDocument.Load(manifest).Descendants().Where(element => element.Name.LocalName == "dependency")
            .Select(element => (element.Attribute("id")!.Value, element.Attribute("version")!.Value));
    });

    /// <summary>Builds a project that references packages, and returns the path of its assembly.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="sdk">What kind of project it is.</param>
    /// <param name="files">Its sources: name and text.</param>
    /// <param name="packages">Id and version of each; no version: that of the feed.</param>
    public async Task<string> BuildAsync(
        string name, string sdk, IEnumerable<(string Name, string Text)> files, params IEnumerable<(string Id, string? Version)> packages)
    {
        await DotnetAsync(WriteProject(name, sdk, "", files, packages), "build", "-c", "Release", "-v", "quiet");
        return Path.Combine(_root, name, "bin", "Release", "net11.0", $"{name}.dll");
    }

    /// <summary>Writes a project as <see cref="BuildAsync"/> does, with more MSBuild properties, and returns its directory.</summary>
    public string WriteProject(
        string name, string sdk, string properties, IEnumerable<(string Name, string Text)> files,
        params IEnumerable<(string Id, string? Version)> packages)
    {
        foreach ((string file, string text) in files)
            Write(Path.Combine(name, file), text);
        string references = string.Concat(
            packages.Select(package => $"""<PackageReference Include="{package.Id}" Version="{package.Version ?? VersionOf(package.Id)}" />"""));
        Write(Path.Combine(name, $"{name}.csproj"), $"""
            <Project Sdk="{sdk}">
              <PropertyGroup><OutputType>Exe</OutputType></PropertyGroup>
              {properties}
              <ItemGroup>{references}</ItemGroup>
            </Project>
            """);
        return Path.Combine(_root, name);
    }

    /// <summary>Creates a directory that has the packages in its folder <c>feed</c>, but does not list that folder as a source.</summary>
    public string CreateDirectoryWithoutSources(string name)
    {
        Write(Path.Combine(name, "nuget.config"), "<configuration><packageSources><clear /></packageSources></configuration>");
        Directory.CreateSymbolicLink(Path.Combine(_root, name, "feed"), Packages);
        return Path.Combine(_root, name);
    }

    /// <summary>Installs a tool of the feed.</summary>
    public Task InstallToolAsync(string package, string path) =>
        DotnetAsync(_root, "tool", "install", package, "--version", VersionOf(package), "--tool-path", path);

    /// <inheritdoc cref="RunAsync(string, string, IEnumerable{string})" />
    public static Task<string> DotnetAsync(string directory, params IEnumerable<string> arguments) => RunAsync(directory, "dotnet", arguments);

    /// <summary>Runs a program to its end.</summary>
    /// <returns>What it wrote to standard output.</returns>
    /// <exception cref="InvalidOperationException">It ended with another code than 0.</exception>
    public static Task<string> RunAsync(string directory, string program, params IEnumerable<string> arguments) =>
        RunAsync(new ProcessStartInfo(program, arguments) { WorkingDirectory = directory });

    /// <inheritdoc cref="RunAsync(string, string, IEnumerable{string})" />
    public static async Task<string> RunAsync(ProcessStartInfo start)
    {
        (start.UseShellExecute, start.RedirectStandardOutput, start.RedirectStandardError) = (false, true, true);
        DetachFromBuild(start);
        using Process process = Process.Start(start)!;
        Task<string> output = process.StandardOutput.ReadToEndAsync(), error = process.StandardError.ReadToEndAsync();
        try
        {
            await process.WaitForExitAsync().WaitAsync(HangGuard);
        }
        catch (TimeoutException)
        {
            process.Kill(entireProcessTree: true);
            throw;
        }

        string command = $"{start.FileName} {start.Arguments}{string.Join(' ', start.ArgumentList)}";
        return process.ExitCode == 0 ? await output : throw new InvalidOperationException(
            $"{command} ended with {process.ExitCode}:\n{await output}\n{await error}");
    }

    /// <summary>Keeps a program from inheriting the MSBuild variables of the build that runs these tests, and from leaving build nodes.</summary>
    public static void DetachFromBuild(ProcessStartInfo start)
    {
        foreach (string inherited in start.Environment.Keys.Where(key => key.StartsWith("MSBuild", StringComparison.Ordinal)).ToArray())
            start.Environment.Remove(inherited);
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
    }

    private void Write(string file, string text)
    {
        string path = Path.Combine(_root, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
