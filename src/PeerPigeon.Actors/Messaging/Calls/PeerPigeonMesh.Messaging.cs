using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

public sealed partial class PeerPigeonMesh
{
    /// <summary>Opens a stream to the Akka.Remote of a member of the home network.</summary>
    internal async Task<ServiceStream> OpenRemotingAsync(PeerId member) =>
        new(await _messaging.OpenTunnelAsync(member, ServiceNames.Remoting, CancellationToken.None), _view.Overlay);

    /// <inheritdoc cref="Messaging.MessagingCalls.FindProvidersAsync" />
    internal Task<IEnumerable<(PeerId Id, string? Name)>> FindProvidersAsync(string service, CancellationToken cancellationToken) =>
        _messaging.FindProvidersAsync(service, cancellationToken);

    /// <inheritdoc cref="Messaging.MessagingCalls.FlushFinallyAsync" />
    internal Task FlushFinallyAsync(CancellationToken giveUp) => _messaging.FlushFinallyAsync(giveUp);

    /// <inheritdoc cref="Messaging.MessagingCalls.RegisterWithPublications" />
    internal void AddHandler(RequestHandler handler) => _messaging.RegisterWithPublications(handler);

    IReadOnlyList<MeshMember> IPeerPigeonMesh.FindMembers(To filter) => _view.Overlay.FindMembers(filter);

    Task<PeerId> IPeerPigeonMesh.ResolveAsync(To member, CancellationToken cancellationToken) => _messaging.ResolveAsync(member, cancellationToken);

    Task IPeerPigeonMesh.PublishAsync<T>(string topic, T value, CallOptions options, CancellationToken cancellationToken) =>
        _messaging.PublishAsync(topic, value, options ?? CallOptions.Default, cancellationToken);

    IAsyncEnumerable<TopicMessage<T>> IPeerPigeonMesh.SubscribeAsync<T>(string topic, ReceiveOptions options, CancellationToken cancellationToken) =>
        _messaging.Subscribe<T>(topic, options ?? ReceiveOptions.Default, cancellationToken);

    Task IPeerPigeonMesh.WaitUntilKnownAsync(To members, CancellationToken cancellationToken) =>
        _messaging.WaitUntilKnownAsync(members, cancellationToken);

    IAsyncDisposable IPeerPigeonMesh.Handle<TRequest, TReply>(
        string topic, Func<TRequest, TopicMessage<TRequest>, CancellationToken, Task<TReply>> handler, ReceiveOptions? options)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return _messaging.Register(new RequestHandler<TRequest, TReply>(_view.Messaging, topic, options ?? ReceiveOptions.Default, handler));
    }

    IAsyncDisposable IPeerPigeonMesh.HandleBatch<T>(
        string topic, Func<IReadOnlyList<TopicMessage<T>>, CancellationToken, Task> handler, ReceiveOptions? options)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return _messaging.Register(new DelegateBatchHandler<T>(_view.Messaging, topic, options ?? ReceiveOptions.Default, handler));
    }

    IAsyncDisposable IPeerPigeonMesh.Accept(string service, Func<ServiceStream, MeshMember, CancellationToken, Task> handler)
    {
        ArgumentNullException.ThrowIfNull(handler);
        return _messaging.Register(new ServiceListener(_view.Messaging, service, handler));
    }

    async Task<ServiceStream> IPeerPigeonMesh.OpenAsync(To to, string service, CancellationToken cancellationToken) =>
        new(await _messaging.OpenTunnelAsync(to, ServiceNames.Check(service), cancellationToken), _view.Overlay);

    Task<MemberReply<TReply>> IPeerPigeonMesh.AskOneAsync<TReply>(
        To to, string topic, object? request, CallOptions? options, CancellationToken cancellationToken) =>
        _messaging.AskAsync<TReply>(to, topic, request, options ?? CallOptions.Default, cancellationToken);

    IAsyncEnumerable<MemberReply<TReply>> IPeerPigeonMesh.AskAllAsync<TReply>(
        To to, string topic, object? request, CallOptions options, CancellationToken cancellationToken) =>
        _messaging.AskAllAsync<TReply>(to, topic, request, options ?? CallOptions.Default, cancellationToken);
}
