using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

public static partial class PeerPigeonServices
{
    /// <summary>Adds a handler for the publications, requests and durable messages on a topic. Each message gets its own service scope.</summary>
    /// <remarks>
    /// The handler is in place before the mesh connects, and finishes before the host stops its services. A durable message is acknowledged when
    /// the handler has returned and its scope is disposed. An exception is logged; it fails a request, and a durable message is delivered again.
    /// The host does not start if it lacks the mesh, or a service that the handler needs.
    /// </remarks>
    /// <param name="services">The services of the host.</param>
    /// <param name="pattern">A topic or a pattern, in which <c>*</c> matches one token and a final <c>&gt;</c> matches one or more.</param>
    /// <param name="handler">
    /// Takes a <see cref="TopicMessage{T}"/>, and optionally a <see cref="CancellationToken"/> and services, also keyed ones. It may return a task.
    /// Its result is the reply to a request; without one, the reply is null. With an <c>IReadOnlyList&lt;TopicMessage&lt;T&gt;&gt;</c> instead, it
    /// gets the batches of <see cref="IPeerPigeonMesh.HandleBatch"/>, each in one scope.
    /// </param>
    /// <exception cref="ArgumentException">The pattern is invalid or already has a handler, or the signature is not supported, as
    /// <c>async void</c> and F#'s <c>Async</c> are not.</exception>
    /// <example>
    /// <code>
    /// builder.Services.AddMeshHandler("greet", (TopicMessage&lt;string&gt; name) => $"Hello {name.Value}");
    /// builder.Services.AddMeshHandler("telemetry.*", (TopicMessage&lt;Reading&gt; reading, ILogger&lt;Reading&gt; log) =>
    ///     log.LogInformation("{Topic}: {Celsius}", reading.Topic, reading.Value.Celsius));
    /// </code>
    /// </example>
    public static IServiceCollection AddMeshHandler(this IServiceCollection services, string pattern, Delegate handler) =>
        services.AddMeshHandler(pattern, ReceiveOptions.Default, handler);

    /// <summary>Adds a handler with options, such as a group or a concurrency limit.</summary>
    /// <inheritdoc cref="AddMeshHandler(IServiceCollection, string, Delegate)" />
    public static IServiceCollection AddMeshHandler(this IServiceCollection services, string pattern, ReceiveOptions options, Delegate handler) =>
        services.AddMeshHandler(MeshRegistry.DefaultName, pattern, options, handler);

    /// <summary>Adds a handler with options. This order of arguments suits a method group.</summary>
    /// <inheritdoc cref="AddMeshHandler(IServiceCollection, string, Delegate)" path="/*[not(self::example)]" />
    public static IServiceCollection AddMeshHandler(this IServiceCollection services, string pattern, Delegate handler, ReceiveOptions options) =>
        services.AddMeshHandler(pattern, options, handler);

    /// <summary>Adds a handler to the mesh that <c>WithPeerPigeon</c> registers under <paramref name="meshName"/>.</summary>
    /// <inheritdoc cref="AddMeshHandler(IServiceCollection, string, Delegate)" />
    public static IServiceCollection AddMeshHandler(
        this IServiceCollection services, string meshName, string pattern, ReceiveOptions options, Delegate handler)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(meshName);
        ArgumentNullException.ThrowIfNull(pattern);
        ArgumentNullException.ThrowIfNull(options);
        ArgumentNullException.ThrowIfNull(handler);
        if (Topics.ValidateInput(pattern, allowsWildcards: true) is { } error)
            throw new ArgumentException(error, nameof(pattern));
        if (services.Where(service => !service.IsKeyedService).Select(service => service.ImplementationInstance).OfType<HandlerRegistration>()
            .Any(other => other.MeshName == meshName && Topics.Comparer.Equals(other.Pattern, pattern) && !options.MayShareTopicWith(other.Options)))
        {
            throw new ArgumentException($"'{pattern}' already has a handler; do the work of both in one, or use another pattern", nameof(pattern));
        }

        HandlerRegistration registration = new(meshName, pattern, options, new HandlerDelegate(pattern, handler));
        services.AddOptions<StartupCheck>().Configure<IServiceProvider>((_, provider) => registration.Validate(provider)).ValidateOnStart();
        return services.AddSingleton(registration);
    }

    private sealed class StartupCheck;
}
