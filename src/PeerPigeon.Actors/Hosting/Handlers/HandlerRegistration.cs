using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Actors.Rooms;

namespace PeerPigeon.Actors.Hosting;

/// <summary>One call of <c>AddMeshHandler</c>, which is a service of the host, or of a room's <c>AddHandler</c>.</summary>
internal sealed record HandlerRegistration(string MeshName, string Pattern, ReceiveOptions Options, HandlerDelegate Handler)
{
    private static readonly IServiceProvider NoServices = new ServiceCollection().BuildServiceProvider();

    /// <summary>Adds the handlers of a mesh that is about to start, so that its first announcement has them.</summary>
    public static void AttachAll(IServiceProvider services, string meshName, PeerPigeonMesh mesh)
    {
        foreach (HandlerRegistration registration in services.GetServices<HandlerRegistration>().Where(one => one.MeshName == meshName))
            registration.Attach(services, mesh);
    }

    /// <exception cref="InvalidOperationException">A service that the handler needs is missing.</exception>
    public void Attach(IServiceProvider? services, PeerPigeonMesh mesh)
    {
        services ??= NoServices;
        RequireServices(services);
        if (Handler.Room is not null)
            RefuseDefaultMesh(services);
        Type handler = (Handler.TakesBatch ? typeof(ScopedBatchHandler<>) : typeof(ScopedHandler<>)).MakeGenericType(Handler.ValueType);
        object[] arguments = [mesh.View, this, services.GetRequiredService<IServiceScopeFactory>()];
        mesh.AddHandler((RequestHandler)Activator.CreateInstance(
            handler, BindingFlags.Instance | BindingFlags.Public | BindingFlags.DoNotWrapExceptions, binder: null, arguments, culture: null)!);
    }

    /// <exception cref="InvalidOperationException">The host lacks the mesh, or a service that the handler needs.</exception>
    public void Validate(IServiceProvider services)
    {
        MeshRegistry meshes = services.GetService<MeshRegistry>() ?? new();
        if (!meshes.Options.ContainsKey(MeshName))
        {
            string reason = MeshName.Length == 0
                ? "needs the default mesh, which this host does not have; call AddPeerPigeon(options), or pass the name of a mesh to AddMeshHandler"
                : $"needs the mesh '{MeshName}', which this host does not have; call WithPeerPigeon(\"{MeshName}\", …) inside AddAkka";
            throw Fault($"{reason}. For a room, call AddHandler in the set-up callback of OpenAsync");
        }

        RequireServices(services);
    }

    private void RequireServices(IServiceProvider services)
    {
        MeshRegistry meshes = services.GetService<MeshRegistry>() ?? new();
        if (Handler.RequiredServices.FirstOrDefault(parameter => !IsRegistered(parameter)) is { } missing)
        {
            throw Fault($"has the parameter '{missing.Name}', but no service {missing.Type}"
                + $"{(missing.Key is null ? "" : $" with the key '{missing.Key}'")} is registered; register it, or remove the parameter");
        }

        // A third-party container may be unable to tell. IPeerPigeonMesh is registered for every key.
        bool IsRegistered(HandlerDelegate.Parameter parameter) =>
            parameter.Type == typeof(IPeerPigeonMesh) ? meshes.Options.ContainsKey(parameter.Key?.ToString() ?? MeshRegistry.DefaultName)
            : parameter.Type == typeof(MeshHandle) && parameter.Key is null ? HasOwnHandle(services)
            : parameter.Key is null ? services.GetService<IServiceProviderIsService>()?.IsService(parameter.Type) != false
            : services.GetService<IServiceProviderIsKeyedService>()?.IsKeyedService(parameter.Type, parameter.Key) != false;
    }

    private void RefuseDefaultMesh(IServiceProvider services)
    {
        foreach (HandlerDelegate.Parameter parameter in Handler.RequiredServices)
        {
            if (services.GetService<ScopedMesh>()?.FindRefusal(parameter.Type, parameter.Key) is { } refusal)
                throw Fault(refusal);
        }
    }

    // The scope of a declared mesh's handler has no room, so only the application's own registration can supply a handle.
    private static bool HasOwnHandle(IServiceProvider services)
    {
        using IServiceScope scope = services.CreateScope();
        return scope.ServiceProvider.GetService<MeshHandle>() is not null;
    }

    private InvalidOperationException Fault(string reason) => new($"the handler of '{Pattern}' {reason}");

    /// <summary>Calls the application in a new service scope.</summary>
    /// <remarks>The reply is serialized inside the scope, because it may be a lazy query on a scoped service.</remarks>
    private async ValueTask<ReadOnlyMemory<byte>> CallAsync(
        MeshView view, IServiceScopeFactory scopes, object input, Func<object?, ReadOnlyMemory<byte>> toReply, CancellationToken cancel)
    {
        // A run whose caller has given up no longer counts, but it still uses the host's services.
        WorkCounter running = view.Endpoints.Running;
        running.Enter();
        try
        {
            await using AsyncServiceScope scope = scopes.CreateAsyncScope();
            if (Handler.Room is { } room)
                scope.ServiceProvider.GetService<CurrentRoom>()?.Select(room.Name, room);
            return toReply(await Handler.InvokeAsync(input, scope.ServiceProvider, cancel));
        }
        finally
        {
            running.Exit();
        }
    }

    private sealed class ScopedHandler<T>(MeshView view, HandlerRegistration registration, IServiceScopeFactory scopes)
        : RequestHandler<T>(view.Messaging, registration.Pattern, registration.Options with { AcceptsPublications = true })
    {
        protected override ValueTask<ReadOnlyMemory<byte>> CallAsync(TopicMessage<T> message, CancellationToken cancel) =>
            registration.CallAsync(view, scopes, message, result => ReplyTo(message, result), cancel);
    }

    private sealed class ScopedBatchHandler<T>(MeshView view, HandlerRegistration registration, IServiceScopeFactory scopes)
        : BatchHandler<T>(view.Messaging, registration.Pattern, registration.Options with { AcceptsPublications = true })
    {
        protected override ValueTask<ReadOnlyMemory<byte>> CallBatchAsync(IReadOnlyList<TopicMessage<T>> messages, CancellationToken cancel) =>
            registration.CallAsync(view, scopes, messages, result => ReplyTo(messages[0], result), cancel);
    }
}
