using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace PeerPigeon.WebRtc;

/// <summary>A self-signed certificate (ECDSA, P-256) and its key. Each endpoint has its own, so it does not link two endpoints.</summary>
internal sealed class DtlsCertificate : IDisposable
{
    private DtlsCertificate(byte[] der, ECDsa key)
    {
        Der = der;
        Key = key;
        Fingerprint = DtlsFingerprint.Sha256Of(der);
    }

    /// <summary>SHA-256 of the certificate, for <c>a=fingerprint</c>.</summary>
    public DtlsFingerprint Fingerprint { get; }

    public byte[] Der { get; }

    public ECDsa Key { get; }

    /// <param name="now">The certificate is valid from a day before to a year after; WebRTC peers check only the fingerprint.</param>
    public static DtlsCertificate Create(DateTimeOffset now)
    {
        var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var name = new X500DistinguishedName($"CN={RandomNumberGenerator.GetHexString(16, lowercase: true)}");
        // CreateSelfSigned would attach the private key, which on macOS needs a temporary keychain on disk.
        using X509Certificate2 certificate = new CertificateRequest(name, key, HashAlgorithmName.SHA256).Create(
            name, X509SignatureGenerator.CreateForECDsa(key), now.AddDays(-1), now.AddYears(1), RandomNumberGenerator.GetBytes(8));
        return new(certificate.RawData, key);
    }

    /// <summary>Frees the key. A <see cref="DtlsContext"/> keeps its own copy.</summary>
    public void Dispose() => Key.Dispose();
}
