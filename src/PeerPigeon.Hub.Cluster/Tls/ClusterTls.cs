using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.IO;
using Akka.Remote.Transport.DotNetty;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Mutual TLS between the processes of a hub.</summary>
internal sealed class ClusterTls
{
    private readonly Func<ClusterCertificates> _certificates;
    private readonly CertificateFiles? _files;
    private readonly bool _reloads;

    private ClusterTls(Func<ClusterCertificates> certificates, CertificateFiles? files)
    {
        _certificates = certificates;
        _files = files;
        DotNettySslSetup? reloading = files is null ? null : CreateReloadingSetup();
        _reloads = reloading is not null;
        Setup = reloading ?? new(
            certificates().Own, suppressValidation: false, requireMutualAuthentication: true, validateCertificateHostname: false, Validate);
    }

    /// <summary>The TLS setup for Akka.Remote.</summary>
    public DotNettySslSetup Setup { get; }

    private static DateTimeOffset Now => TimeProvider.System.GetUtcNow();

    /// <summary>The TLS that the options ask for; null if they ask for none.</summary>
    /// <exception cref="ConfigurationException">The options are incomplete, or the other processes would refuse the certificate.</exception>
    public static ClusterTls? From(HubClusterOptions options)
    {
        switch (options.Certificate, options.Authority, options.CertificateFile, options.AuthorityFile)
        {
            case (null, null, null, null):
                return null;
            case ({ } certificate, { } authority, null, null):
                ClusterCertificates given = new(certificate, [authority]);
                given.CheckOwn("the cluster certificate", Now);
                return new(() => given, files: null);
            case (null, null, { } certificateFile, { } authorityFile):
                CertificateFiles files = new(certificateFile, authorityFile, Now);
                return new(() => files.Current, files);
            default:
                throw new ConfigurationException(
                    "a clustered hub needs a certificate and the authority that signed it, or neither: set Certificate and Authority, or "
                    + "CertificateFile and AuthorityFile");
        }
    }

    /// <summary>Starts to reload the files, if the certificate came from files.</summary>
    public void StartReloading(ActorSystem system, TimeSpan interval)
    {
        if (_reloads)
            system.ActorOf(CertificateReloadActor.Props(_files!, interval), "peerpigeon-hub-certificates");
        else if (_files is not null)
            HubLog.CertificateNotReloadable(Logging.GetLogger(system, typeof(ClusterTls)), _files.Current.Own.Subject);
    }

    // A certificate source accepts only certificates for both server and client authentication. Others work as a fixed certificate.
    private DotNettySslSetup? CreateReloadingSetup()
    {
        var setup = DotNettySslSetup.FromSource(
            TlsCertificateSource.FromCallback(() => _certificates().Own), suppressValidation: false, requireMutualAuthentication: true,
            validateCertificateHostname: false, Validate);
        try
        {
            _ = setup.Certificate;
            return setup;
        }
        catch (InvalidOperationException)
        {
            return null;
        }
    }

    private bool Validate(X509Certificate2? certificate, X509Chain? chain, string remote, SslPolicyErrors errors, ILoggingAdapter log)
    {
        if (certificate is null)
            return false;
        string? problem = _certificates().FindProblem(certificate, Now);
        if (problem is not null)
            HubLog.CertificateRefused(log, remote, certificate.Subject, problem);
        return problem is null;
    }
}
