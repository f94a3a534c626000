using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace PeerPigeon.Lab;

/// <summary>Creates a throwaway certificate authority and a certificate for each hub, as PEM files in the lab's temporary directory.</summary>
internal sealed class LabCertificates
{
    private const string ServerAuthentication = "1.3.6.1.5.5.7.3.1", ClientAuthentication = "1.3.6.1.5.5.7.3.2";

    private readonly string _directory;

    /// <param name="directory">Where to write them.</param>
    /// <param name="hubs">Names and addresses.</param>
    public LabCertificates(string directory, IEnumerable<(string Name, string Address)> hubs)
    {
        _directory = directory;
        DateTimeOffset from = DateTimeOffset.UtcNow.AddHours(-1);
        DateTimeOffset to = DateTimeOffset.UtcNow.AddDays(7);
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new("CN=pigeon lab", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, critical: true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign, critical: true));
        using X509Certificate2 authority = request.CreateSelfSigned(from, to);
        File.WriteAllText(Authority, authority.ExportCertificatePem());
        foreach ((string name, string address) in hubs)
            File.WriteAllText(Of(name), Issue(authority, name, IPAddress.Parse(address), from, to));
    }

    /// <summary>The file with the authority's certificate.</summary>
    public string Authority => Path.Combine(_directory, "authority.pem");

    /// <summary>The file with a hub's certificate and key.</summary>
    public string Of(string hub) => Path.Combine(_directory, $"{hub}.pem");

    private static string Issue(X509Certificate2 authority, string name, IPAddress address, DateTimeOffset from, DateTimeOffset to)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new($"CN={name}", key, HashAlgorithmName.SHA256);
        SubjectAlternativeNameBuilder names = new();
        names.AddDnsName(name);
        names.AddIpAddress(address);
        request.CertificateExtensions.Add(names.Build());
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new(ServerAuthentication), new(ClientAuthentication)], critical: false));
        using X509Certificate2 made = request.Create(authority, from, to, RandomNumberGenerator.GetBytes(16));
        return $"{made.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
    }
}
