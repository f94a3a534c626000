using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Processes.Tests;

/// <summary>The options of <c>pigeon hub</c> for STUN, TURN and the relay.</summary>
[Collection(ProcessCollection.Name)]
[Trait("Category", "Long")]
public sealed class HubTraversalTests : IDisposable
{
    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("pigeon-traversal-");

    public void Dispose() => _files.Delete(recursive: true);

    [Fact]
    public async Task STUN_and_the_relay_are_on_by_default_on_the_listen_address()
    {
        await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0");

        JObject ready = await hub.EventAsync("ready");
        Assert.Equal(new Uri((string)ready["listen"]![0]!).Authority, (string?)Assert.Single(ready["stun"]!));
        Assert.True((bool)ready["relay"]!);
    }

    [Fact]
    public async Task STUN_and_the_relay_can_be_turned_off()
    {
        await using PigeonProcess hub = await PigeonProcess.ReadyAsync("hub", "--listen", "http://127.0.0.1:0", "--no-stun", "--no-relay");

        JObject ready = await hub.EventAsync("ready");
        Assert.Empty(ready["stun"]!);
        Assert.False((bool)ready["relay"]!);
    }

    [CoturnFact(linuxNeed: "SSL_CERT_FILE")]
    public async Task Coturn_accepts_the_credentials_of_the_hub_over_TLS_from_a_peer_that_trusts_its_certificate()
    {
        using X509Certificate2 certificate = SelfSigned.Create();
        using RSA key = certificate.GetRSAPrivateKey()!;
        string pem = Write("cert.pem", certificate.ExportCertificatePem());
        using Coturn turn = Coturn.WithTls(pem, Write("key.pem", key.ExportPkcs8PrivateKeyPem()), "--use-auth-secret", "--static-auth-secret=s3cret");
        await using PigeonProcess hub = await PigeonProcess.ReadyAsync(
            "hub", "--listen", "http://127.0.0.1:0", "--ice-server", $"turns:{IPAddress.Loopback}:{turn.Address.Port}", "--turn-anonymous",
            "--turn-secret-file", Write("secret", "\uFEFFs3cret\r\n"));
        string url = (string)(await hub.EventAsync("ready"))["listen"]![0]!;

        Assert.Contains("allocated a relay", await TurnFindingAsync(url, [("SSL_CERT_FILE", pem)]), StringComparison.Ordinal);
        Assert.Contains("no TLS connection", await TurnFindingAsync(url, []), StringComparison.Ordinal);
    }

    private static async Task<string> TurnFindingAsync(string hub, IReadOnlyList<(string, string)> environment)
    {
        await using PigeonProcess doctor = PigeonProcess.Start(environment, "doctor", hub, "--json");
        await doctor.ExitAsync(TestTimeouts.End);
        return (string)doctor.Events.Single(line => (string?)line["check"] == "ice")["message"]!;
    }

    private string Write(string name, string text)
    {
        string path = Path.Combine(_files.FullName, name);
        File.WriteAllText(path, text);
        return path;
    }
}
