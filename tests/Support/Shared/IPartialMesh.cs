using PeerPigeon.Actors;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Tests;

/// <summary>The calls that a fake mesh need not have.</summary>
internal interface IPartialMesh : IPeerPigeonMesh
{
    Task<MeshBackup> IPeerPigeonMesh.BackUpAsync(Stream destination, CancellationToken cancellationToken) => throw new NotSupportedException();

    Task<IReadOnlyList<PeerId>> IPeerPigeonMesh.ForgetMembersAsync(To members, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task<MeshMembers.Pong> IPeerPigeonMesh.PingAsync(To member, CancellationToken cancellationToken) => throw new NotSupportedException();

    IMeshStorage IPeerPigeonMesh.Storage => throw new NotSupportedException();

    void IPeerPigeonMesh.AddGroupKey(GroupKey key) => throw new NotSupportedException();

    MeshRoster IPeerPigeonMesh.Roster => throw new NotSupportedException();

    IMeshQueue IPeerPigeonMesh.Queue => throw new NotSupportedException();

    Task<EnqueuedMessage> IPeerPigeonMesh.EnqueueAsync<T>(
         To to, string topic, T value, TimeSpan expiresIn, CallOptions? options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task<IReadOnlyList<EnqueuedMessage>> IPeerPigeonMesh.EnqueueBatchAsync(
        IEnumerable<MeshPubSub.Enqueue> messages, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task<EnqueuedMessage> IPeerPigeonMesh.EnqueueAllAsync<T>(
         To to, string topic, T value, TimeSpan expiresIn, CallOptions? options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task IPeerPigeonMesh.WaitForReceiptAsync(string messageId, CancellationToken cancellationToken) => throw new NotSupportedException();

    Task<PeerId> IPeerPigeonMesh.ResolveAsync(To member, CancellationToken cancellationToken) => throw new NotSupportedException();

    Task IPeerPigeonMesh.PublishAsync<T>(string topic, T value, CallOptions options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    IAsyncEnumerable<TopicMessage<T>> IPeerPigeonMesh.SubscribeAsync<T>(string topic, ReceiveOptions options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    Task IPeerPigeonMesh.WaitUntilKnownAsync(To members, CancellationToken cancellationToken) => throw new NotSupportedException();

    IAsyncDisposable IPeerPigeonMesh.Handle<TRequest, TReply>(
         string topic, Func<TRequest, TopicMessage<TRequest>, CancellationToken, Task<TReply>> handler, ReceiveOptions? options) =>
        throw new NotSupportedException();

    IAsyncDisposable IPeerPigeonMesh.HandleBatch<T>(
         string topic, Func<IReadOnlyList<TopicMessage<T>>, CancellationToken, Task> handler, ReceiveOptions? options) =>
        throw new NotSupportedException();

    Task<MemberReply<TReply>> IPeerPigeonMesh.AskOneAsync<TReply>(
         To to, string topic, object? request, CallOptions? options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    IAsyncEnumerable<MemberReply<TReply>> IPeerPigeonMesh.AskAllAsync<TReply>(
         To to, string topic, object? request, CallOptions options, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    IAsyncDisposable IPeerPigeonMesh.Accept(string service, Func<ServiceStream, MeshMember, CancellationToken, Task> handler) =>
        throw new NotSupportedException();

    Task<ServiceStream> IPeerPigeonMesh.OpenAsync(To to, string service, CancellationToken cancellationToken) => throw new NotSupportedException();
}
