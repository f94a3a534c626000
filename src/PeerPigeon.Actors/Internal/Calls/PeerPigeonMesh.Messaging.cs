using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

public sealed partial class PeerPigeonMesh
{
    /// <summary>Opens a tunnel to a member of the home network that listens for the protocol.</summary>
    internal Task<Tunnel> OpenTunnelAsync(PeerId member, string protocol) => _messaging.OpenTunnelAsync(member, protocol);

    /// <summary>The part of a host's shutdown that needs no real timers, for simulated peers.</summary>
    internal Task DrainHandlersAsync(CancellationToken giveUp) => _messaging.DrainAsync(giveUp);

    /// <inheritdoc cref="MessagingCalls.FlushFinallyAsync" />
    internal Task FlushFinallyAsync(CancellationToken giveUp) => _messaging.FlushFinallyAsync(giveUp);

    IReadOnlyList<MeshMember> IPeerPigeonMesh.FindMembers(To filter) => _view.FindMembers(filter);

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
        return _messaging.Register(new RequestHandler<TRequest, TReply>(_view, topic, options ?? ReceiveOptions.Default, handler));
    }

    Task<MemberReply<TReply>> IPeerPigeonMesh.AskOneAsync<TReply>(
        To to, string topic, object? request, CallOptions? options, CancellationToken cancellationToken) =>
        _messaging.AskAsync<TReply>(to, topic, request, options ?? CallOptions.Default, cancellationToken);

    IAsyncEnumerable<MemberReply<TReply>> IPeerPigeonMesh.AskAllAsync<TReply>(
        To to, string topic, object? request, CallOptions options, CancellationToken cancellationToken) =>
        _messaging.AskAllAsync<TReply>(to, topic, request, options ?? CallOptions.Default, cancellationToken);
}
