using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace PeerPigeon.Processes.Tests;

[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class WorkingDirectoryTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-cwd-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [LinuxFact("/proc")]
    public async Task Hub_and_peer_run_in_a_deleted_directory_and_watch_no_files()
    {
        await using PigeonProcess hub = StartInDeletedDirectory("hub", "--listen", "http://127.0.0.1:0", "--json");
        var url = (string)(await hub.EventAsync("ready", within: TestTimeouts.Start))["listen"]![0]!;
        await using PigeonProcess peer = StartInDeletedDirectory("join", url, "--network", "x", "--link", "direct", "--http", "0", "--json");
        var api = (string)(await peer.EventAsync("ready", within: TestTimeouts.Start))["http"]!;
        // This event marks the fallback of the lone peer, which takes ten seconds even on an idle machine.
        await hub.EventAsync("session-entered", within: TestTimeouts.Mesh);
        using HttpClient http = new();

        Assert.Contains("is not installed", await http.GetStringAsync(new Uri($"{api}/peer")), StringComparison.Ordinal);
        Assert.All([hub, peer], process => Assert.DoesNotContain(
            "anon_inode:inotify", new DirectoryInfo($"/proc/{process.Id}/fd").GetFileSystemInfos().Select(file => file.LinkTarget)));
    }

    [UnixFact("sh")]
    public async Task A_hub_finds_a_certificate_by_a_relative_path_and_ignores_a_malformed_appsettings_file()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=hub", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllTextAsync(Path.Combine(_directory, "hub.pem"), certificate.ExportCertificatePem());
        await File.WriteAllTextAsync(Path.Combine(_directory, "hub.key"), key.ExportPkcs8PrivateKeyPem());
        await File.WriteAllTextAsync(Path.Combine(_directory, "appsettings.json"), "{ not JSON");

        await using var hub = PigeonProcess.StartAfter(
            $"cd '{_directory}' && export Kestrel__Certificates__Default__Path=hub.pem Kestrel__Certificates__Default__KeyPath=hub.key",
            "hub", "--listen", "https://127.0.0.1:0", "--json");
        var url = (string)(await hub.EventAsync("ready", within: TestTimeouts.Start))["listen"]![0]!;

        using SocketsHttpHandler handler = new();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, shown, _, _) => certificate.Equals(shown);
        using HttpClient http = new(handler);
        Assert.Equal("""{"status":"live"}""", await http.GetStringAsync(new Uri($"{url}/health/live")));
    }

    private PigeonProcess StartInDeletedDirectory(params string[] arguments)
    {
        string directory = Directory.CreateDirectory(Path.Combine(_directory, arguments[0])).FullName;
        return PigeonProcess.StartAfter($"cd '{directory}' && rmdir '{directory}'", arguments);
    }
}
