using System.Diagnostics.CodeAnalysis;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors;

/// <summary>Replacements for the <c>AddAkka</c> methods of Akka.Hosting that also register <see cref="IPeerPigeonMesh"/>.</summary>
/// <remarks>
/// The class is in the global namespace so that C# prefers these methods to those of Akka.Hosting. The originals run their delegate after the service
/// provider is built, which is too late for <c>WithPeerPigeon</c> to register services.
/// </remarks>
[SuppressMessage("Design", "CA1050", Justification = "no namespace is what it is for")]
[SuppressMessage("Design", "MA0047", Justification = "no namespace is what it is for")]
public static class PeerPigeonAkkaExtensions
{
    /// <summary>Adds an actor system that starts and stops with the host.</summary>
    /// <param name="services">The services of the host.</param>
    /// <param name="actorSystemName">The name of the actor system, which is part of its actor paths.</param>
    /// <param name="builder">Configures settings and actors. It is called once, when the host starts or a mesh is first resolved.</param>
    public static IServiceCollection AddAkka(this IServiceCollection services, string actorSystemName, Action<AkkaConfigurationBuilder> builder) =>
        AkkaHostingExtensions.AddAkka(services, actorSystemName, builder).AddPeerPigeon();

    /// <inheritdoc cref="AddAkka(IServiceCollection, string, Action{AkkaConfigurationBuilder})" />
    public static IServiceCollection AddAkka(
        this IServiceCollection services, string actorSystemName, Action<AkkaConfigurationBuilder, IServiceProvider> builder) =>
        AkkaHostingExtensions.AddAkka(services, actorSystemName, builder).AddPeerPigeon();

    /// <inheritdoc cref="AddAkka(IServiceCollection, string, Action{AkkaConfigurationBuilder})" />
    /// <typeparam name="T">The service that starts and stops the system.</typeparam>
    public static IServiceCollection AddAkka<T>(
        this IServiceCollection services, string actorSystemName, Action<AkkaConfigurationBuilder, IServiceProvider> builder)
        where T : AkkaHostedService =>
        AkkaHostingExtensions.AddAkka<T>(services, actorSystemName, builder).AddPeerPigeon();

    /// <summary>
    /// Forwards actor log events to the logging of the host. PeerPigeon events keep their own categories, ids and names. Other events are logged as
    /// in Akka.Hosting.
    /// </summary>
    public static LoggerConfigBuilder AddLoggerFactory(this LoggerConfigBuilder loggers)
    {
        ArgumentNullException.ThrowIfNull(loggers);
        return loggers.AddLogger<HostLogger>();
    }
}
