using System.Security.Cryptography.X509Certificates;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>The two PEM files of one process.</summary>
internal sealed class CertificateFolder : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("pigeon-certificates-").FullName;

    public CertificateFolder(X509Certificate2 own, params TestAuthority[] trusted)
    {
        WriteCertificate(own);
        WriteAuthorities(trusted);
    }

    public string CertificateFile => Path.Combine(_folder, "node.pem");

    public string AuthorityFile => Path.Combine(_folder, "ca.pem");

    public HubClusterOptions Secure(HubClusterOptions cluster) =>
        cluster with { CertificateFile = CertificateFile, AuthorityFile = AuthorityFile, ReloadEvery = TimeSpan.FromMilliseconds(100) };

    public void WriteCertificate(X509Certificate2 own) =>
        Replace(CertificateFile, $"{own.ExportCertificatePem()}\n{own.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem()}");

    public void WriteAuthorities(params TestAuthority[] trusted) =>
        Replace(AuthorityFile, string.Join('\n', trusted.Select(authority => authority.Certificate.ExportCertificatePem())));

    public static void Replace(string path, string text)
    {
        File.WriteAllText($"{path}.new", text);
        File.Move($"{path}.new", path, overwrite: true);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
