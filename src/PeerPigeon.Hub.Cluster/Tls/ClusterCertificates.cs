using System.Globalization;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The certificate of this process, and the authorities that the hub trusts. The system's trust store is not used.</summary>
/// <param name="Own">The certificate with its private key.</param>
/// <param name="Authorities">One, or several while the authority is being replaced.</param>
internal sealed record ClusterCertificates(X509Certificate2 Own, X509Certificate2Collection Authorities)
{
    /// <summary>Checks this process's certificate as the other processes will.</summary>
    /// <param name="name">What to call it in the error.</param>
    /// <exception cref="ConfigurationException">They would refuse it.</exception>
    public void CheckOwn(string name, DateTimeOffset now)
    {
        if ((Own.HasPrivateKey ? FindProblem(Own, now) : "has no private key; load it with its key") is { } problem)
            throw new ConfigurationException($"{name} ({Own.Subject}) {problem}");
    }

    /// <summary>Why a certificate is refused, with the remedy; null if it is accepted.</summary>
    public string? FindProblem(X509Certificate2 certificate, DateTimeOffset now)
    {
        using X509Chain chain = new()
        {
            ChainPolicy =
            {
                TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck,
                VerificationTime = now.UtcDateTime, VerificationTimeIgnored = false,
            },
        };
        chain.ChainPolicy.CustomTrustStore.AddRange(Authorities);
        if (chain.Build(certificate))
            return null;
        if (now.UtcDateTime > certificate.NotAfter.ToUniversalTime())
            return $"expired at {Format(certificate.NotAfter)}; renew it";
        if (now.UtcDateTime < certificate.NotBefore.ToUniversalTime())
            return $"is not valid before {Format(certificate.NotBefore)}; check the clock of this machine";
        return chain.ChainStatus.All(static status => status.Status == X509ChainStatusFlags.NotTimeValid)
            ? $"was signed by an authority ({certificate.Issuer}) that has expired or is not valid yet; replace the authority and the certificate"
            : $"was signed by {certificate.Issuer}, which is not a trusted authority of this hub "
                + $"({string.Join(", ", chain.ChainStatus.Select(static status => status.Status))}); "
                + "use a certificate of a trusted authority, or trust that one too";
    }

    private static string Format(DateTime time) => time.ToUniversalTime().ToString("u", CultureInfo.InvariantCulture);
}
