using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Akka.Configuration;

namespace PeerPigeon.Hub.Cluster;

/// <summary>Loads <see cref="ClusterCertificates"/> from two files, and again when they change.</summary>
internal sealed class CertificateFiles
{
    private readonly string _certificatePath;
    private readonly string _authorityPath;
    private byte[] _certificateBytes = [];
    private byte[] _authorityBytes = [];
    private volatile ClusterCertificates? _current;

    /// <exception cref="ConfigurationException">A file cannot be used.</exception>
    public CertificateFiles(string certificatePath, string authorityPath, DateTimeOffset now)
    {
        _certificatePath = Path.GetFullPath(certificatePath);
        _authorityPath = Path.GetFullPath(authorityPath);
        Reload(now);
    }

    /// <summary>The last valid content of the files. Any thread may read it.</summary>
    public ClusterCertificates Current => _current!;

    private string CertificateName => $"the cluster certificate in '{_certificatePath}'";

    private string AuthorityName => $"the cluster authority in '{_authorityPath}'";

    /// <summary>Reads both files. Calls must not overlap.</summary>
    /// <returns>Whether <see cref="Current"/> has changed.</returns>
    /// <exception cref="ConfigurationException">A file cannot be used, or the certificate has expired. <see cref="Current"/> stays.</exception>
    public bool Reload(DateTimeOffset now)
    {
        // Contents, not timestamps: Kubernetes replaces the files of a secret by switching a symbolic link.
        byte[] certificate = Read(_certificatePath, CertificateName), authority = Read(_authorityPath, AuthorityName);
        bool hasChanged = _current is null || !certificate.SequenceEqual(_certificateBytes) || !authority.SequenceEqual(_authorityBytes);
        ClusterCertificates loaded = hasChanged ? new(ParseCertificate(certificate), ParseAuthorities(authority)) : Current;
        loaded.CheckOwn(CertificateName, now);
        _certificateBytes = certificate;
        _authorityBytes = authority;
        _current = loaded;
        return hasChanged;
    }

    private static byte[] Read(string path, string name)
    {
        try
        {
            return File.ReadAllBytes(path);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw Refuse(name, failed, "check its permissions");
        }
    }

    private X509Certificate2 ParseCertificate(byte[] file)
    {
        try
        {
            string pem = Decode(file);
            using var inMemory = X509Certificate2.CreateFromPem(pem, pem);
            // TLS on Windows cannot use a key that exists only in memory.
            return X509CertificateLoader.LoadPkcs12(inMemory.Export(X509ContentType.Pkcs12), password: null);
        }
        catch (Exception failed) when (failed is CryptographicException or ArgumentException)
        {
            throw Refuse(CertificateName, failed, "give a PEM file with a certificate and its key");
        }
    }

    private X509Certificate2Collection ParseAuthorities(byte[] file)
    {
        try
        {
            X509Certificate2Collection authorities = [];
            authorities.ImportFromPem(Decode(file));
            if (authorities.Count == 0)
                authorities.Add(X509CertificateLoader.LoadCertificate(file));      // DER
            return authorities;
        }
        catch (CryptographicException failed)
        {
            throw Refuse(AuthorityName, failed, "give a PEM file with one or more certificates");
        }
    }

    // Editors and shells on Windows write a byte order mark, and some write UTF-16.
    private static string Decode(byte[] file)
    {
        using StreamReader reader = new(new MemoryStream(file), Encoding.UTF8);
        return reader.ReadToEnd();
    }

    private static ConfigurationException Refuse(string name, Exception failed, string remedy) =>
        new($"{name} cannot be used: {failed.Message.TrimEnd('.')}; {remedy}", failed);
}
