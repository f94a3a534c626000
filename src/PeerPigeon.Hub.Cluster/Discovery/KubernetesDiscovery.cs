using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Akka.Configuration;
using Akka.Discovery;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Cluster;

/// <summary>
/// Discovers the processes of a hub through the Kubernetes API. Each pod in this pod's namespace that matches a label selector is one process. The
/// service account needs permission to <c>list</c> <c>pods</c> there.
/// </summary>
/// <remarks>This needs only one HTTP request, so it avoids the 27 MB client library that Akka.Discovery.KubernetesApi depends on.</remarks>
public sealed class KubernetesDiscovery : ServiceDiscovery
{
    private const int MaxPods = 500;
    private const int MaxBytes = 64 << 20;      // pods with many containers and annotations have some 100 kB

    private readonly KubernetesAccess _access;

    /// <summary>Creates a discovery that uses the service account of this pod.</summary>
    /// <exception cref="ConfigurationException">This process does not run in a pod.</exception>
    public KubernetesDiscovery()
        : this(KubernetesAccess.OfPod(Environment.GetEnvironmentVariable))
    {
    }

    /// <summary>Creates a discovery with an explicit API server and service account.</summary>
    /// <param name="server">The address of the API: https, or http on this machine.</param>
    /// <param name="account">The folder with the files of a service account: <c>token</c>, <c>namespace</c>, and with https <c>ca.crt</c>.</param>
    /// <exception cref="ConfigurationException">The address is neither HTTPS nor loopback, which would expose the token.</exception>
    public KubernetesDiscovery(Uri server, string account)
        : this(new KubernetesAccess(server, account))
    {
    }

    private KubernetesDiscovery(KubernetesAccess access) => _access = access.IsSafe
        ? access
        : throw new ConfigurationException($"the Kubernetes API is at {access.Server}, where others could read the token: use https");

    /// <inheritdoc />
    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        ArgumentNullException.ThrowIfNull(lookup);
        using CancellationTokenSource timeout = new(resolveTimeout);
        try
        {
            return new(lookup.ServiceName, await ListAsync(lookup.ServiceName, timeout.Token));
        }
        catch (OperationCanceledException late) when (timeout.IsCancellationRequested)
        {
            throw new TimeoutException($"{_access.Server} has not answered within {resolveTimeout.TotalSeconds:0} s", late);
        }
    }

    private async Task<List<ResolvedTarget>> ListAsync(string selector, CancellationToken stop)
    {
        // Kubernetes rotates these files, so read them for each request.
        string token = await ReadAsync("token", stop), podNamespace = await ReadAsync("namespace", stop);
        using HttpClient client = new(Handler()) { MaxResponseContentBufferSize = MaxBytes };
        using HttpRequestMessage request = new(
            HttpMethod.Get,
            new Uri(_access.Server, $"/api/v1/namespaces/{Uri.EscapeDataString(podNamespace)}/pods?limit={MaxPods}&labelSelector={Uri.EscapeDataString(selector)}"));
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        using HttpResponseMessage answer = await client.SendAsync(request, stop);
        if (answer.StatusCode is HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden)
        {
            throw new HttpRequestException(
                $"{_access.Server} answered {(int)answer.StatusCode}: grant this pod's service account permission to list pods in namespace '{podNamespace}'");
        }

        if (!answer.IsSuccessStatusCode)
            throw new HttpRequestException($"{_access.Server} answered {(int)answer.StatusCode} to the query for pods with labels '{selector}'");
        using JsonDocument pods = await JsonDocument.ParseAsync(await answer.Content.ReadAsStreamAsync(stop), cancellationToken: stop);
        return Read(pods.RootElement, selector);
    }

    private static List<ResolvedTarget> Read(JsonElement list, string selector)
    {
        if (list.TryGetProperty("metadata", out JsonElement about) && about.TryGetProperty("continue", out JsonElement rest)
            && rest.GetString() is { Length: > 0 })
            throw new InvalidDataException($"more than {MaxPods} pods have the labels '{selector}': choose labels that only the hub's pods have");
        return [.. list.GetProperty("items").EnumerateArray()
            .Select(AddressOf).OfType<IPAddress>().Select(static ip => new ResolvedTarget(ip.ToString(), port: null, ip))];
    }

    // Readiness is ignored, because a hub's pods become ready only by finding each other.
    private static IPAddress? AddressOf(JsonElement pod) =>
        pod.TryGetProperty("status", out JsonElement status)
        && (!status.TryGetProperty("phase", out JsonElement phase) || phase.GetString() is not ("Succeeded" or "Failed"))
        && status.TryGetProperty("podIP", out JsonElement ip) && IPAddress.TryParse(ip.GetString(), out IPAddress? address)
            ? address
            : null;

    private async Task<string> ReadAsync(string file, CancellationToken stop) =>
        (await File.ReadAllTextAsync(Path.Combine(_access.Account, file), stop)).Trim();

    private SocketsHttpHandler Handler()
    {
        SocketsHttpHandler handler = OutboundHttp.CreateHandler(proxy: null);
        if (_access.Server.Scheme != Uri.UriSchemeHttps)
            return handler;
        X509Certificate2Collection authorities = [];
        authorities.ImportFromPemFile(Path.Combine(_access.Account, "ca.crt"));
        X509ChainPolicy policy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = X509RevocationMode.NoCheck };
        policy.CustomTrustStore.AddRange(authorities);
        handler.SslOptions = new SslClientAuthenticationOptions { CertificateChainPolicy = policy };
        return handler;
    }
}
