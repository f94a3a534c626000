using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>Signs certificates for processes of a hub.</summary>
public sealed class TestAuthority : IDisposable
{
    private static readonly DateTimeOffset From = DateTimeOffset.UtcNow.AddDays(-1), Until = From.AddDays(30);

    public TestAuthority(string subject = "CN=authority")
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new(subject, key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: true, false, 0, critical: true));
        Certificate = request.CreateSelfSigned(From, Until);
    }

    public X509Certificate2 Certificate { get; }

    /// <param name="name">Whose certificate it is.</param>
    /// <param name="address">Where it is reached, for clients that check that.</param>
    /// <param name="from">When it becomes valid; yesterday by default.</param>
    /// <param name="until">When it expires; with the authority by default.</param>
    /// <param name="isForClients">Whether it allows client authentication as well as server authentication.</param>
    public X509Certificate2 Sign(
        string name, IPAddress? address = null, DateTimeOffset? from = null, DateTimeOffset? until = null, bool isForClients = true)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        CertificateRequest request = new($"CN={name}", key, HashAlgorithmName.SHA256);
        OidCollection usages = [new("1.3.6.1.5.5.7.3.1")];
        if (isForClients)
            usages.Add(new("1.3.6.1.5.5.7.3.2"));
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(usages, critical: false));
        if (address is not null)
        {
            SubjectAlternativeNameBuilder names = new();
            names.AddIpAddress(address);
            request.CertificateExtensions.Add(names.Build());
        }

        using X509Certificate2 signed = request.Create(Certificate, from ?? From, until ?? Until, RandomNumberGenerator.GetBytes(8));
        using X509Certificate2 whole = signed.CopyWithPrivateKey(key);
        return X509CertificateLoader.LoadPkcs12(whole.Export(X509ContentType.Pkcs12), password: null, X509KeyStorageFlags.Exportable);
    }

    /// <summary>The options with a new certificate of this authority.</summary>
    public HubClusterOptions Secure(HubClusterOptions cluster) => cluster with { Certificate = Sign("process"), Authority = Certificate };

    public void Dispose() => Certificate.Dispose();
}
