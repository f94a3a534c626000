using System.Security.Cryptography.X509Certificates;
using PeerPigeon.Hocon;
using PeerPigeon.Lab;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Lab;

public sealed class LabHubsTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("pigeon-hubs-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Peers_get_the_URLs_of_all_started_hubs_in_file_order()
    {
        LabPeer peer = new("ada", NetworkName.Global, IsStrict: false, 3, "direct", KeepsState: false);
        LabPlan plan = new("lab", "", HoconValue.Parse(""), [peer], []) { Hubs = [new("one"), new("two")] };
        LabHubs hubs = new(plan, machines: null, _directory);
        Assert.StartsWith("the hub was never started", Assert.Throws<LabException>(() => hubs.UrlsFor(peer)).Message, StringComparison.Ordinal);

        hubs.SetUrl(plan.Hubs[1], "http://127.0.0.1:3002");
        hubs.SetUrl(plan.Hubs[0], "http://127.0.0.1:3001");

        Assert.Equal(["http://127.0.0.1:3001", "http://127.0.0.1:3002"], hubs.UrlsFor(peer));
        Assert.Equal(["hub", "--listen", "http://127.0.0.1:3001"], hubs.Arguments(plan.Hubs[0]));
    }

    [Fact]
    public void Each_clustered_hub_has_a_key_and_a_certificate_from_the_lab_CA()
    {
        LabCertificates certificates = new(_directory, [("hub-1", "10.0.0.1"), ("hub-2", "10.0.0.2")]);

        using X509Certificate2 authority = X509CertificateLoader.LoadCertificateFromFile(certificates.Authority);
        foreach (string hub in new[] { "hub-1", "hub-2" })
        {
            using var own = X509Certificate2.CreateFromPemFile(certificates.Of(hub));
            using X509Chain chain = new();
            chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
            chain.ChainPolicy.CustomTrustStore.Add(authority);
            chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
            Assert.True(chain.Build(own), string.Join("; ", chain.ChainStatus.Select(status => status.StatusInformation)));
            Assert.True(own.HasPrivateKey);
            Assert.True(own.MatchesHostname(hub));
        }
    }
}
