using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace PeerPigeon.Dashboard.Tests.Host;

/// <summary>A reverse proxy that terminates TLS, with the configuration that the manual gives.</summary>
internal sealed class Nginx(Process process, DirectoryInfo directory, int port) : IAsyncDisposable
{
    public string Url => $"https://127.0.0.1:{port}/p2p/";

    public static async Task<Nginx> StartAsync(string target)
    {
        DirectoryInfo directory = Directory.CreateTempSubdirectory("pigeon-nginx-");
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using X509Certificate2 certificate = new CertificateRequest("CN=127.0.0.1", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await File.WriteAllLinesAsync(Path.Combine(directory.FullName, "tls.pem"), [certificate.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem()]);

        string manual = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/operate/deployment.md"));
        string location = manual.Split("```nginx")[1].Split("```")[0].Replace("http://127.0.0.1:3000", target, StringComparison.Ordinal);
        int port = FreePort();
        await File.WriteAllTextAsync(
            Path.Combine(directory.FullName, "nginx.conf"),
            $$"""
            daemon off; master_process off; pid nginx.pid; events {}
            http {
                access_log off;
                client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
                server { listen 127.0.0.1:{{port}} ssl; ssl_certificate tls.pem; ssl_certificate_key tls.pem; {{location}} }
            }
            """);
        var process = Process.Start("/usr/sbin/nginx", ["-p", directory.FullName, "-c", "nginx.conf", "-e", "stderr"]);

        // It writes this file once it listens.
        await Until.HoldsAsync(() => File.Exists(Path.Combine(directory.FullName, "nginx.pid")), "start of nginx");
        return new Nginx(process, directory, port);
    }

    public async ValueTask DisposeAsync()
    {
        process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
        directory.Delete(recursive: true);
    }

    private static int FreePort()
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
