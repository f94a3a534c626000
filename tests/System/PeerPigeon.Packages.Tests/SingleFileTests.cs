using System.Diagnostics;
using System.Runtime.InteropServices;

namespace PeerPigeon.Packages.Tests;

/// <summary>Publishes the program as a single file, as in docs/operate/deployment.md, and starts it like a service.</summary>
public sealed class SingleFileTests : IDisposable
{
    // Generous enough for a busy machine; only a hang takes this long.
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(2);

    private readonly string _root = Directory.CreateTempSubdirectory("pigeon-one-file-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [LinuxFact("a start without a home directory, and SQLite loaded from memory")]
    public async Task Single_file_program_starts_and_stores_records_without_a_home_directory_or_environment()
    {
        string program = Path.Combine(_root, "published", "pigeon"), state = Path.Combine(_root, "state");
        // This restore has no lock file, so NuGet asks its sources for lists of versions even if it has every package.
        string[] source = Feed.OfflinePackages is { } packages ? ["--source", packages] : [];
        await Feed.DotnetAsync(
            Repository.Root,
            [
                "publish", "src/PeerPigeon.Cli", "-c", "Release", "-r", RuntimeInformation.RuntimeIdentifier, "--self-contained", "false",
                "-p:PublishSingleFile=true",
                "--artifacts-path", Path.Combine(_root, "artifacts"), "-o", Path.GetDirectoryName(program)!, "-v", "quiet", .. source,
            ]);
        Assert.Equal([program], Directory.EnumerateFileSystemEntries(Path.GetDirectoryName(program)!));

        ProcessStartInfo start = new(program, ["join", "ws://127.0.0.1:9", "--network", "gaming", "--state", state, "--json"])
        {
            UseShellExecute = false,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment.Clear();
        start.Environment["HOME"] = Path.Combine(_root, "nowhere");
        using Process peer = Process.Start(start)!;
        try
        {
            Task<string> errors = peer.StandardError.ReadToEndAsync();
            Assert.Contains("\"ready\"", await peer.StandardOutput.ReadLineAsync().WaitAsync(HangGuard) ?? await errors, StringComparison.Ordinal);
            await peer.StandardInput.WriteLineAsync("""{"id":1,"cmd":"dhtPut","key":"k","value":1}""");
            string? reply;
            do
                reply = await peer.StandardOutput.ReadLineAsync().WaitAsync(HangGuard);
            while (reply?.Contains("\"reply\"", StringComparison.Ordinal) == false);
            Assert.Contains("\"ok\":true", reply, StringComparison.Ordinal);
            await peer.StandardInput.WriteLineAsync("""{"cmd":"quit"}""");
            await peer.WaitForExitAsync().WaitAsync(HangGuard);

            Assert.Equal((0, ""), (peer.ExitCode, await errors));
            Assert.NotEmpty(Directory.EnumerateFiles(state, "*.db", SearchOption.AllDirectories));
        }
        finally
        {
            peer.Kill();
        }
    }
}
