using System.Collections.Concurrent;
using System.Xml.Linq;
using Microsoft.AspNetCore.Components.Server;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.Repositories;
using Microsoft.AspNetCore.DataProtection.XmlEncryption;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Dashboard;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Hosting;

/// <summary>Registers the dashboard's services in a web host of this program.</summary>
internal static class DashboardSetup
{
    // Disconnected Blazor circuits that are retained so that their pages can reconnect.
    private const int MaxRetainedCircuits = 8;
    private static readonly TimeSpan CircuitRetention = TimeSpan.FromMinutes(1);

    /// <summary>Adds the dashboard. It writes nothing to disk; its data protection keys are kept in memory.</summary>
    public static void AddDashboard(this IServiceCollection services, Action<DashboardOptions> configure)
    {
        services.AddPeerPigeonDashboard(configure);
        services.AddSingleton(new LoopbackAccess());
        services.AddDataProtection();
        services.Configure<KeyManagementOptions>(options =>
        {
            // Given no place for its keys, ASP.NET Core makes one in the home directory.
            options.XmlRepository = new KeysInMemory();
            options.XmlEncryptor = new NullXmlEncryptor();
        });
        services.Configure<CircuitOptions>(options =>
        {
            options.DisconnectedCircuitMaxRetained = MaxRetainedCircuits;
            options.DisconnectedCircuitRetentionPeriod = CircuitRetention;
        });
    }

    private sealed class KeysInMemory : IXmlRepository
    {
        private readonly ConcurrentQueue<XElement> _keys = [];

        public IReadOnlyCollection<XElement> GetAllElements() => [.. _keys];

        public void StoreElement(XElement element, string friendlyName) => _keys.Enqueue(element);
    }
}
