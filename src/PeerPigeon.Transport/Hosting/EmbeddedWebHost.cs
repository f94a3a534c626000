using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Configuration.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace PeerPigeon.Transport;

/// <summary>
/// Creates the web servers that PeerPigeon runs itself. Unlike a default ASP.NET Core host, they need no working directory, watch no files,
/// leave signals to the program, and refuse connections near the limit of open files.
/// </summary>
internal static class EmbeddedWebHost
{
    /// <summary>Kestrel without routing, logging or configuration.</summary>
    public static WebApplicationBuilder CreateEmptyBuilder()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.WebHost.UseKestrelCore();
        return Embed(builder);
    }

    /// <summary>Kestrel with routing, configured by environment variables and not by an <c>appsettings.json</c>. It has no log providers.</summary>
    public static WebApplicationBuilder CreateSlimBuilder()
    {
        // The builder starts to watch the content root while it is created, so removing its JSON sources afterwards is too late for that.
        WebApplicationBuilder builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory, Args = ["--hostBuilder:reloadConfigOnChange=false"] });
        IList<IConfigurationSource> sources = ((IConfigurationBuilder)builder.Configuration).Sources;
        foreach (JsonConfigurationSource file in sources.OfType<JsonConfigurationSource>().ToArray())
            sources.Remove(file);
        ResolveCertificatePaths(builder.Configuration);
        builder.Logging.ClearProviders();
        return Embed(builder);
    }

    private static WebApplicationBuilder Embed(WebApplicationBuilder builder)
    {
        builder.Services.AddSingleton<IHostLifetime, CallerLifetime>();
        builder.Services.AddSingleton(static services => OpenFileGuard.For(services.GetRequiredService<ILogger<OpenFileGuard>>()));
        // Kestrel prefers the transport that was registered last.
        builder.Services.AddSingleton<SocketTransportFactory>().AddSingleton<IConnectionListenerFactory, GuardedListenerFactory>();
        builder.WebHost.ConfigureKestrel(static kestrel => kestrel.AddServerHeader = false);
        return builder;
    }

    // Kestrel resolves relative paths against the content root, but users mean the directory in which they start the program.
    private static void ResolveCertificatePaths(ConfigurationManager configuration)
    {
        if (WorkingDirectory.Find() is not { } directory)
            return;
        KeyValuePair<string, string?>[] resolved =
        [
            .. configuration.GetSection("Kestrel").AsEnumerable()
                .Where(setting => setting.Key.EndsWith("Path", StringComparison.OrdinalIgnoreCase) && !string.IsNullOrEmpty(setting.Value))
                .Select(setting => KeyValuePair.Create(setting.Key, (string?)Path.Combine(directory, setting.Value!))),
        ];
        configuration.AddInMemoryCollection(resolved);
    }
}
