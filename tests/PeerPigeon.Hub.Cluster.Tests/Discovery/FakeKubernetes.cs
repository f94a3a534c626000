using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>The part of the API of Kubernetes that lists pods, on loopback, and the files that a pod gets.</summary>
internal sealed class FakeKubernetes : IAsyncDisposable
{
    private const string Token = "token-of-the-service-account";
    private readonly WebApplication _web;
    private readonly X509Certificate2? _certificate;

    private FakeKubernetes(WebApplication web, X509Certificate2? certificate, string account) =>
        (_web, _certificate, Account) = (web, certificate, account);

    public string Account { get; }

    public Uri Server => new(_web.Urls.Single());

    /// <summary>The pods with the label <c>app=pigeon-hub</c>, as the API shows them.</summary>
    public ConcurrentBag<JObject> Pods { get; } = [];

    /// <summary>The <c>metadata</c> of the pod list.</summary>
    public JObject Metadata { get; } = [];

    public bool AllowsLists { get; set; } = true;

    public static JObject Pod(string? ip, string phase = "Running") =>
        new() { ["metadata"] = new JObject { ["name"] = "hub" }, ["status"] = new JObject { ["phase"] = phase, ["podIP"] = ip } };

    public static async Task<FakeKubernetes> StartAsync(bool isSecure = false)
    {
        string account = Directory.CreateTempSubdirectory("pigeon-account-").FullName;
        await File.WriteAllTextAsync(Path.Combine(account, "token"), Token + "\n");
        await File.WriteAllTextAsync(Path.Combine(account, "namespace"), "mesh");
        using TestAuthority authority = new();
        await File.WriteAllTextAsync(Path.Combine(account, "ca.crt"), authority.Certificate.ExportCertificatePem());
        X509Certificate2? certificate = isSecure ? authority.Sign("kube-apiserver", IPAddress.Loopback) : null;

        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, endpoint =>
        {
            if (certificate is not null)
                endpoint.UseHttps(certificate);
        }));
        FakeKubernetes api = new(builder.Build(), certificate, account);
        api._web.MapGet("/api/v1/namespaces/{room}/pods", api.List);
        await api._web.StartAsync();
        return api;
    }

    public async ValueTask DisposeAsync()
    {
        await _web.DisposeAsync();
        _certificate?.Dispose();
        Directory.Delete(Account, recursive: true);
    }

    private IResult List(string room, string labelSelector, HttpRequest request)
    {
        if (request.Headers.Authorization != $"Bearer {Token}")
            return Results.Unauthorized();
        if (!AllowsLists || room != "mesh")
            return Results.StatusCode(StatusCodes.Status403Forbidden);
        JObject answer = new() { ["kind"] = "PodList", ["metadata"] = Metadata, ["items"] = new JArray(labelSelector == "app=pigeon-hub" ? Pods : []) };
        return Results.Text(answer.ToString(), "application/json");
    }
}
