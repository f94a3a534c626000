using System.Net;
using Akka.Configuration;

namespace PeerPigeon.Hub.Cluster;

/// <summary>The address of the Kubernetes API server, and the service account to call it with.</summary>
/// <param name="Account">The folder with the files of a service account: <c>token</c>, <c>namespace</c> and <c>ca.crt</c>.</param>
internal sealed record KubernetesAccess(Uri Server, string Account)
{
    private const string AccountOfPod = "/var/run/secrets/kubernetes.io/serviceaccount";

    /// <summary>The in-cluster configuration that Kubernetes gives each pod.</summary>
    /// <param name="environment">Reads an environment variable.</param>
    /// <exception cref="ConfigurationException">This process does not run in a pod.</exception>
    public static KubernetesAccess OfPod(Func<string, string?> environment)
    {
        string? host = environment("KUBERNETES_SERVICE_HOST"), port = environment("KUBERNETES_SERVICE_PORT");
        if (string.IsNullOrEmpty(host) || !ushort.TryParse(port, out ushort number))
        {
            throw new ConfigurationException(
                "this process is not in a Kubernetes pod, because KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set: use DNS "
                + "discovery or list the members");
        }

        return new(new UriBuilder(Uri.UriSchemeHttps, host, number).Uri, AccountOfPod);
    }

    /// <summary>Whether it is safe to send the token, which requires HTTPS or a loopback address.</summary>
    public bool IsSafe =>
        Server.Scheme == Uri.UriSchemeHttps || (IPAddress.TryParse(Server.Host, out IPAddress? address) && IPAddress.IsLoopback(address));
}
