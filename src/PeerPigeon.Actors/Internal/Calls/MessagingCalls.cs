using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MessagingProtocol;

namespace PeerPigeon.Actors;

/// <summary>Implements topics and requests for the public API. Values are serialized here, on the caller's thread.</summary>
internal sealed class MessagingCalls
{
    private readonly MeshCalls _calls;
    private readonly MeshView _view;
    private readonly Func<bool> _isConnecting;
    private readonly PublishWindow _window = new();
    private volatile bool _isUsed;

    public MessagingCalls(MeshCalls calls, MeshView view, Func<bool> isConnecting)
    {
        (_calls, _view, _isConnecting) = (calls, view, isConnecting);
        view.Endpoints.Changed += () => Send(new EndpointsChanged());
    }

    public async Task PublishAsync(string topic, object? value, CallOptions options, CancellationToken cancellationToken)
    {
        using Activity? span = MeshActivities.StartSender("peerpigeon.topic.publish", ActivityKind.Producer, topic, _view);
        TopicPayload payload = Payloads.Create(topic, value, options.Serializer ?? _view.Serializer);
        NetworkName network = await ChooseNetworkAsync(options, cancellationToken);
        var publication = new Publication(network, payload, _window);
        if (publication.Released is { } released)
            await CallAsync(publication, released, cancellationToken);
        else
            Send(publication);
    }

    public IAsyncEnumerable<TopicMessage<T>> Subscribe<T>(string topic, ReceiveOptions options, CancellationToken cancellationToken)
    {
        RequireKey();
        return new SubscriptionReader<T>(_view, Payloads.CheckTopic(topic, allowsWildcards: true), options, cancellationToken);
    }

    public IAsyncDisposable Register(RequestHandler handler)
    {
        RequireKey();
        _view.Endpoints.Add(handler);
        return handler;
    }

    public async Task<PeerId> ResolveAsync(To member, CancellationToken cancellationToken) =>
        member.MemberId ?? await FindAsync(member, cancellationToken);

    /// <summary>Makes a leaf fetch a member's announcement, which has its keys. Other peers have received it already.</summary>
    public async Task LearnAsync(PeerId member, CancellationToken cancellationToken)
    {
        if (_view.Status.NodeType != NodeType.Leaf)
            return;
        try
        {
            await FindAsync(member, cancellationToken);
        }
        catch (MeshException)
        {
            // The caller may know the key from elsewhere, and otherwise reports that it is missing.
        }
    }

    public async Task<MemberReply<T>> AskAsync<T>(To to, string topic, object? request, CallOptions options, CancellationToken cancellationToken)
    {
        using Activity? span = MeshActivities.StartSender("peerpigeon.ask", ActivityKind.Client, topic, _view);
        try
        {
            TopicPayload payload = Payloads.Create(topic, request, options.Serializer ?? _view.Serializer);
            return await AskAsync<T>(new(await ChooseNetworkAsync(options, cancellationToken), to, payload, options), cancellationToken);
        }
        catch (Exception error) when (span is not null)
        {
            MeshActivities.SetError(span, error);
            throw;
        }
    }

    public async IAsyncEnumerable<MemberReply<T>> AskAllAsync<T>(
        To to, string topic, object? request, CallOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using Activity? span = MeshActivities.StartSender("peerpigeon.ask", ActivityKind.Client, topic, _view);
        TopicPayload payload = Payloads.Create(topic, request, options.Serializer ?? _view.Serializer);
        var lookup = new Lookup(await ChooseNetworkAsync(options, cancellationToken), to, topic, options.Timeout * 0.75);
        Found found = await CallAsync(lookup, lookup.Result, cancellationToken);
        options = options with { Timeout = options.Timeout - found.Waited };
        var outcomes = Channel.CreateUnbounded<MemberReply<T>?>();      // one for each member
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        try
        {
            foreach ((PeerId id, string? name) in found.Members)
                _ = CollectAsync(id, name);
            for (var i = 0; i < found.Members.Length; i++)
            {
                // An announced pattern can be wider than the member's handlers, or out of date.
                if (await outcomes.Reader.ReadAsync(cancellationToken) is { } reply && reply.Error?.Code != MeshErrors.NoHandler)
                    yield return reply;
            }

            cancellationToken.ThrowIfCancellationRequested();
        }
        finally
        {
            abandoned.Cancel();
        }

        async Task CollectAsync(PeerId id, string? name)
        {
            try
            {
                outcomes.Writer.TryWrite(await AskAsync<T>(new(lookup.Network, id, payload, options), abandoned.Token));
            }
            catch (Exception error) when (error is MeshException or OperationCanceledException)
            {
                outcomes.Writer.TryWrite(error is MeshException failure ? new(id, name, default!, failure) : null);
            }
        }
    }

    public async Task<Tunnel> OpenTunnelAsync(PeerId member, string protocol)
    {
        NetworkName home = await ChooseNetworkAsync(CallOptions.Default, CancellationToken.None);
        var lookup = new Lookup(home, member, Topic: null, CallOptions.Default.Timeout);
        await CallAsync(lookup, lookup.Result, CancellationToken.None);
        var open = new OpenTunnel(home, member, protocol);
        return await CallAsync(open, open.Result, CancellationToken.None);
    }

    /// <summary>Gives queued messages and running handlers a short time to finish before the mesh disconnects.</summary>
    public async Task FlushAsync()
    {
        if (!_isUsed && _view.Endpoints.Listener is null)
            return;
        var flush = new Flush();
        using CancellationTokenRegistration ended = _view.Ending.Ended.UnsafeRegister(_ => flush.Done.TrySetResult(), null);
        Send(flush);
        await flush.Done.Task;
    }

    private async Task<PeerId> FindAsync(To member, CancellationToken cancellationToken)
    {
        var lookup = new Lookup(await ChooseNetworkAsync(CallOptions.Default, cancellationToken), member, Topic: null, CallOptions.Default.Timeout);
        return (await CallAsync(lookup, lookup.Result, cancellationToken)).Members[0].Id;
    }

    private async Task<MemberReply<T>> AskAsync<T>(Ask ask, CancellationToken cancellationToken)
    {
        try
        {
            Answer answer = await CallAsync(ask, ask.Result, cancellationToken);
            return new(answer.From, answer.FromName, Payloads.Deserialize<T>(answer.Body, ask.Options.Serializer ?? _view.Serializer));
        }
        catch (OperationCanceledException)
        {
            Send(new CancelAsk(ask));
            throw;
        }
    }

    private async ValueTask<T> CallAsync<T>(ICall call, TaskCompletionSource<T> result, CancellationToken cancellationToken)
    {
        using MeshShutdown.CallScope scope = _view.Ending.CreateScope(waitsForPeer: false, cancellationToken);
        using CancellationTokenRegistration ended = scope.Token.UnsafeRegister(
            _ => _ = cancellationToken.IsCancellationRequested
                ? result.TrySetCanceled(cancellationToken)
                : result.TrySetException(MeshCalls.HasEnded()),
            null);
        Send(call);
        return await result.Task;
    }

    // The network is fixed here, so a fallback that begins a moment later cannot divert the message to strangers.
    private async ValueTask<NetworkName> ChooseNetworkAsync(CallOptions options, CancellationToken cancellationToken)
    {
        RequireKey();
        cancellationToken.ThrowIfCancellationRequested();
        if (_view.Ending.Ended.IsCancellationRequested)
            throw MeshCalls.HasEnded();
        await _calls.Actor.WaitAsync(cancellationToken);
        MeshStatus status = _view.Status;
        if (!status.IsActive && !_isConnecting())
            throw new MeshException(MeshErrors.NotConnected, "the mesh is disconnected; connect first");
        return !status.IsInFallbackMode || options.InGlobal ? status.NetworkName : throw new MeshException(
            MeshErrors.HomeAway,
            $"the peer is in 'global' because '{status.OriginalNetworkName}' is empty; try again after it has returned, or enqueue the message");
    }

    private void RequireKey()
    {
        if (!_view.Status.EncryptsDirectMessages)
            throw new MeshException(MeshErrors.KeyMissing, "names, topics and requests need a peer with a key; do not set PeerId or --peer-id");
    }

    private void Send(ICommand command)
    {
        _isUsed = true;
        _calls.Tell(command);
    }
}
