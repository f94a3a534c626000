using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.AspNetCore;

/// <summary>Runs HTTP/1.1, HTTP/2 and WebSockets over the byte streams of the host's mesh (docs/build/streams.md).</summary>
public static class PeerPigeonHttpExtensions
{
    /// <summary>
    /// The authentication scheme that <see cref="ListenOnMesh"/> adds. Its identity has the calling member's proven id as its name identifier, and in
    /// a managed network also its name and roles. It authenticates only in private and managed networks.
    /// </summary>
    public const string AuthenticationScheme = "PeerPigeon";

    /// <summary>Makes Kestrel serve the members of the home network.</summary>
    /// <param name="builder">The web host.</param>
    /// <param name="service">The name that members connect to.</param>
    /// <remarks>
    /// The <see cref="AuthenticationScheme"/> is the default, which sets a request's <c>User</c>, only if the host has no other. Like Kestrel's
    /// other <c>Listen</c> methods, this replaces the URLs of <c>--urls</c>; add TCP endpoints with <c>ConfigureKestrel</c>.
    /// In an open network, no caller is authenticated, and the proven id is <c>http.Features.Get&lt;ServiceStream&gt;()?.Member.PeerId</c>.
    /// <c>RemoteIpAddress</c> is derived from the caller's id, in <c>fd00::/8</c>. If the application has an HTTPS port, a member's request counts as
    /// HTTPS. Redirects and cookies are then translated back to <c>http://</c>, but links in a body are not.
    /// </remarks>
    /// <exception cref="MeshException">The name is invalid.</exception>
    public static IWebHostBuilder ListenOnMesh(this IWebHostBuilder builder, string service)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ServiceNames.Check(service);
        return builder.ConfigureServices(services =>
        {
            services.TryAddEnumerable(ServiceDescriptor.Singleton<IConnectionListenerFactory, MeshListenerFactory>());
            services.TryAddEnumerable(ServiceDescriptor.Singleton<IStartupFilter, SecureMeshRequests>());
            MeshAuthentication.Register(services);

            // Without TLS, one endpoint of Kestrel cannot serve both versions.
            services.Configure<KestrelServerOptions>(kestrel =>
            {
                kestrel.Listen(new MeshEndPoint(service, isHttp2: false), listen => listen.Protocols = HttpProtocols.Http1);
                kestrel.Listen(new MeshEndPoint(service, isHttp2: true), listen => listen.Protocols = HttpProtocols.Http2);
            });
        });
    }

    /// <summary>Makes an <see cref="HttpClient"/> connect to a service of members instead of the internet.</summary>
    /// <remarks>
    /// The client always uses the default mesh, also when it is called for a room. A URL's host matches a name, ignoring case. Unless you set
    /// <c>MaxConnectionsPerServer</c>, the connections to a host are limited to half of <c>services.streams-per-member</c>. For HTTP/2, request
    /// version 2.0 with the policy <c>RequestVersionExact</c>.
    /// </remarks>
    /// <param name="builder">The client.</param>
    /// <param name="service">The name that was given to <see cref="ListenOnMesh"/> or <c>--expose</c>.</param>
    /// <param name="to">The members among which connections are balanced. If null, the host of each URL is a member's name or id.</param>
    /// <exception cref="MeshException">The name is invalid.</exception>
    public static IHttpClientBuilder UseMesh(this IHttpClientBuilder builder, string service, To? to = null)
    {
        ServiceNames.Check(service);
        return builder.UseSocketsHttpHandler((handler, services) =>
            new MeshDialer(services.GetRequiredKeyedService<IPeerPigeonMesh>(MeshRegistry.DefaultName), service, to).Configure(handler));
    }
}
