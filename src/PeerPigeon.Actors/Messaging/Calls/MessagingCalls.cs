using System.Runtime.CompilerServices;
using System.Threading.Channels;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Mesh;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Actors.Telemetry;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Messaging.MessagingProtocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>Implements topics and requests for the public API. Values are serialized here, on the caller's thread.</summary>
internal sealed class MessagingCalls
{
    private const int MaxOpenAttempts = 8;

    private readonly MeshCalls _calls;
    private readonly CommandQueue _commands;
    private readonly MeshView _view;
    private readonly Func<bool> _isConnecting;
    private readonly PublishWindow _window;
    private readonly Lock _gate = new();
    private volatile Task _lastDeferred = Task.CompletedTask;
    private volatile Flush? _disconnect;
    private volatile bool _isUsed, _isInLastStep, _hasFlushedFinally;

    public MessagingCalls(MeshCalls calls, MeshView view, Func<bool> isConnecting)
    {
        _calls = calls;
        _commands = new(calls.Tell);
        _view = view;
        _isConnecting = isConnecting;
        _window = new(() => view.Runtime.Budget);
        view.Endpoints.Changed += () => Send(new EndpointsChanged());
    }

    private bool NeedsFlush => (_isUsed || _view.Endpoints.RemotingListener is not null) && !_hasFlushedFinally;

    private bool HasStarted =>
        _calls.Actor.IsCompletedSuccessfully && _lastDeferred.IsCompleted && _view.Managed is not { Admission.IsPending: true };

    public async Task PublishAsync(string topic, object? value, CallOptions options, CancellationToken cancellationToken)
    {
        ApplicableOptions.CheckPublication(options);
        var operation = SendOperation.Publish(topic, _view);
        Publication? unsent = null;
        try
        {
            Publication publication = new(Payload(topic, value, options), _window);
            unsent = publication;
            await SubmitAsync(publication, options, cancellationToken);
            unsent = null;
            if (publication.Released is { } released)
                await WaitAsync(released, publication, cancellationToken);
        }
        catch (Exception error)
        {
            unsent?.Release();
            operation.Fail(error);
            throw;
        }
        finally
        {
            operation.End();
        }
    }

    public IAsyncEnumerable<TopicMessage<T>> Subscribe<T>(string topic, ReceiveOptions options, CancellationToken cancellationToken)
    {
        RequireKey();
        RequireRule(Permission.Subscribe, Payloads.CheckTopic(topic, allowsWildcards: true), options);
        ApplicableOptions.CheckSubscription(options);
        return new SubscriptionReader<T>(_view.Messaging, topic, options, cancellationToken);
    }

    public IAsyncDisposable Register(RequestHandler handler)
    {
        RequireKey();
        RequireRule(Permission.Serve, handler.Pattern, handler.Options);
        ApplicableOptions.CheckHandler(handler);
        _view.Endpoints.Add(handler);
        return handler;
    }

    /// <summary>Registers a handler that also gets publications, unless it belongs to a subscriber, until the host stops.</summary>
    public void RegisterWithPublications(RequestHandler handler)
    {
        Register(handler);
        if (handler.Options.Subscriber is null)
            PublicationPump.Start(_view.Messaging, handler);
    }

    public Task WaitUntilKnownAsync(To members, CancellationToken cancellationToken) =>
        CallAsync(new ConfirmProfile(members, CallOptions.Default.Timeout), CallOptions.Default, cancellationToken).AsTask();

    public Task LearnMembersAsync(To members, CancellationToken cancellationToken) =>
        CallAsync(new ConfirmProfile(members, CallOptions.Default.Timeout) { IsInternal = true }, CallOptions.Default, cancellationToken).AsTask();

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
        ApplicableOptions.CheckRequest(options);
        var operation = SendOperation.Ask(topic, _view);
        try
        {
            bool resumesOnPool = HasStarted && SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default;
            OutgoingCall call = new(to, Payload(topic, request, options), options) { Commands = resumesOnPool ? _commands : null };
            await SubmitAsync(call, options, cancellationToken);
            return await ReadReplyAsync<T>(call, cancellationToken);
        }
        catch (Exception error)
        {
            operation.Fail(error);
            throw;
        }
        finally
        {
            operation.End();
        }
    }

    public async IAsyncEnumerable<MemberReply<T>> AskAllAsync<T>(
        To to, string topic, object? request, CallOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        ApplicableOptions.CheckRequestToAll(options);
        var operation = SendOperation.AskAll(topic, _view);
        try
        {
            // An iterator cannot yield inside a try block that has a catch clause.
            await using IAsyncEnumerator<MemberReply<T>> replies =
                CollectRepliesAsync<T>(to, topic, request, options, cancellationToken).GetAsyncEnumerator(cancellationToken);
            while (await MoveNextAsync(replies))
                yield return replies.Current;
        }
        finally
        {
            operation.End();
        }

        async ValueTask<bool> MoveNextAsync(IAsyncEnumerator<MemberReply<T>> replies)
        {
            try
            {
                return await replies.MoveNextAsync();
            }
            catch (Exception error)
            {
                operation.Fail(error);
                throw;
            }
        }
    }

    private async IAsyncEnumerable<MemberReply<T>> CollectRepliesAsync<T>(
        To to, string topic, object? request, CallOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        TopicPayload payload = Payload(topic, request, options);
        var lookup = new Lookup(to, topic, options.Timeout * 0.75) { IncludesAbsent = options.IncludeAbsent, IsIncremental = true };
        Found found = await CallAsync(lookup, options, cancellationToken);
        UnmanagedRoles.Check(_view.Endpoints.Context?.Mesh, to.RequiredRole);
        var outcomes = Channel.CreateUnbounded<MemberReply<T>>();      // one for each member
        using var abandoned = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        CancellationToken stop = abandoned.Token;
        try
        {
            Task asking = AskFoundAsync();
            while (await outcomes.Reader.WaitToReadAsync(cancellationToken) && outcomes.Reader.TryRead(out MemberReply<T>? reply))
                yield return reply;
            await asking;

            cancellationToken.ThrowIfCancellationRequested();
            foreach (AbsentMember absent in found.Absent)
                yield return new(absent.Id, absent.Name, default!, absent.Error);
        }
        finally
        {
            abandoned.Cancel();
        }

        async Task AskFoundAsync()
        {
            List<Task> calls = [];
            try
            {
                do
                    calls.AddRange(found.Members.Select(member => CollectAsync(member.Id, member.Name, options.Timeout - found.Waited)));
                while (found.Next is { } next && await TryFindMoreAsync(next));
                await Task.WhenAll(calls);
            }
            finally
            {
                outcomes.Writer.Complete();
            }
        }

        // Requests have been sent, so the call as a whole no longer fails. The last result names the members that are missing.
        async Task<bool> TryFindMoreAsync(Lookup next)
        {
            try
            {
                found = await WaitAsync(next.Result, next, stop);
                return true;
            }
            catch (Exception error) when (error is MeshException or OperationCanceledException)
            {
                return false;
            }
        }

        async Task CollectAsync(PeerId id, string? name, TimeSpan timeout)
        {
            OutgoingCall call = new(id, payload, options with { Timeout = timeout }) { Network = lookup.Network };
            try
            {
                Send(call);
                outcomes.Writer.TryWrite(await ReadReplyAsync<T>(call, stop));
            }
            catch (MeshException error) when (error.Code == MeshErrors.NoHandler)
            {
                if (!call.MatchedOnlySummary)
                    outcomes.Writer.TryWrite(new MemberReply<T>(id, name, default!, DirectoryErrors.Withdrawn(error.Code, id, name, topic)));
            }
            catch (Exception error) when (error is MeshException or OperationCanceledException)
            {
                if (error is MeshException failure)
                    outcomes.Writer.TryWrite(new MemberReply<T>(id, name, default!, failure));
            }
        }
    }

    /// <summary>Sends one of the requests of <see cref="ServiceNames.IsBuiltIn"/>.</summary>
    public async Task<Answer> AskBuiltInAsync(To to, string topic, byte[]? body, CallOptions options, CancellationToken cancellationToken) =>
        await CallAsync(new OutgoingCall(to, new TopicPayload(topic, body), options), options, cancellationToken);

    public IAsyncDisposable Register(ServiceListener listener)
    {
        RequireKey();
        if (_view.Status.OriginalNetworkName.IsGlobal)
            throw new MeshException(MeshErrors.Forbidden, $"anyone can join 'global', so it cannot reach '{listener.Service}'; set NetworkName");
        RequireRule(Permission.Serve, listener.Service, listener.Options);
        _view.Endpoints.Add(listener);
        return listener;
    }

    /// <summary>The members that offer a service. A leaf fetches them.</summary>
    public async Task<IEnumerable<(PeerId Id, string? Name)>> FindProvidersAsync(string service, CancellationToken cancellationToken) =>
        (await CallAsync(new Lookup(To.Any, ServiceNames.TopicOf(service), CallOptions.Default.Timeout), CallOptions.Default, cancellationToken))
        .Members;

    // A single member is asked even if it announces no such service, because its announcement may be on its way.
    public async Task<Tunnel> OpenTunnelAsync(To to, string service, CancellationToken cancellationToken)
    {
        Lookup lookup = new(to, to.IsSingle ? null : ServiceNames.TopicOf(service), CallOptions.Default.Timeout);
        PeerId[] candidates = [.. (await CallAsync(lookup, CallOptions.Default, cancellationToken)).Members.Select(member => member.Id)];
        for (var attempt = 1; candidates.Length > 0; attempt++)
        {
            OpenTunnel call = new(to, candidates, service);
            try
            {
                return await CallAsync(call, CallOptions.Default, cancellationToken);
            }
            catch (MeshException) when (candidates.Length > 1 && attempt < MaxOpenAttempts && call.Chosen is not null)
            {
                candidates = Array.FindAll(candidates, candidate => candidate != call.Chosen);
            }
        }

        UnmanagedRoles.Check(_view.Endpoints.Context?.Mesh, to.RequiredRole);
        throw new MeshException(MeshErrors.NoHandler, $"no {to} offers the service '{service}'; check the name, or expose it");
    }

    /// <summary>
    /// The first step of a host's shutdown. It withdraws the handlers and subscription groups, hands their queued work back to the callers, and fails
    /// this peer's calls that only wait for a link. The task completes when the running handlers have finished, and never fails.
    /// </summary>
    /// <param name="giveUp">Ends the wait.</param>
    public async Task DrainAsync(CancellationToken giveUp)
    {
        _view.Endpoints.Drain(isFinal: true);
        // Task.WaitAsync would continue on the thread pool, outside a simulation's scheduler.
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration givenUp = giveUp.UnsafeRegister(_ => done.TrySetResult(), null);
        await using CancellationTokenRegistration ended = _view.Ending.Ended.UnsafeRegister(_ => done.TrySetResult(), null);
        _ = WaitForHandlersAsync();
        await done.Task;

        async Task WaitForHandlersAsync()
        {
            if (_isUsed && _calls.Actor.IsCompletedSuccessfully)
                await RunAsync(new Drain(), giveUp);
            await Task.WhenAll(_view.Endpoints.Current.Endpoints.Select(endpoint => endpoint.DrainAsync()));
            await _view.Endpoints.Running.WhenIdle();
            done.TrySetResult();
        }
    }

    /// <summary>The last step before the mesh disconnects. It also drains, and gives queued messages and running handlers a short time.</summary>
    public Task FlushAsync()
    {
        if (!NeedsFlush)
            return Task.CompletedTask;
        Flush flush = new(extendsOnProgress: false);
        _disconnect = flush;
        return RunAsync(flush, CancellationToken.None);
    }

    /// <summary>Ends the refusal of calls that <see cref="FlushAsync"/> began, so that they work after the next connect.</summary>
    public void OnDisconnected() => _disconnect = null;

    /// <summary>Takes the place of <see cref="FlushAsync"/> when a host stops. It continues for as long as a slow line makes progress.</summary>
    public async Task FlushFinallyAsync(CancellationToken giveUp)
    {
        _isInLastStep = true;
        if ((NeedsFlush || _view.Documents.Snapshot.OnlyInMemory > 0) && _calls.Actor.IsCompletedSuccessfully)
            await RunAsync(new Flush(extendsOnProgress: true), giveUp);
        _hasFlushedFinally = true;
    }

    private async Task RunAsync(ShutdownStep step, CancellationToken giveUp)
    {
        await using CancellationTokenRegistration givenUp = giveUp.UnsafeRegister(_ => step.Done.TrySetResult(), null);
        await using CancellationTokenRegistration ended = _view.Ending.Ended.UnsafeRegister(_ => step.Done.TrySetResult(), null);
        Send(step);
        await step.Done.Task;
    }

    public TopicPayload Payload(string topic, object? value, CallOptions options, bool isDurable = false)
    {
        TopicPayload payload = Payloads.Create(topic, value, _view.Serializer.Or(options.Serializer));
        _view.Runtime.Heap?.Require(payload.Cost);
        _view.Messaging.Tap?.OnSent(topic, value, isDurable);
        return payload.With(MessageMetadata.HeadersOf(options, _view.Status.OriginalNetworkName, isDurable));
    }

    private async Task<PeerId> FindAsync(To member, CancellationToken cancellationToken) =>
        (await CallAsync(new Lookup(member, topic: null, CallOptions.Default.Timeout), CallOptions.Default, cancellationToken)).Members[0].Id;

    private async ValueTask<MemberReply<T>> ReadReplyAsync<T>(OutgoingCall call, CancellationToken cancellationToken)
    {
        using IDisposable? loan = RequestHandler.CurrentTurn?.Lend(call.Payload.Topic);
        try
        {
            Answer answer = await WaitAsync(call.Result, call, cancellationToken);
            call.Commands?.OnStarted(_view.Endpoints.Context!.Now);
            T value = Payloads.Deserialize<T>(answer.Body, _view.Serializer.Or(call.Options.Serializer));
            _view.Messaging.Tap?.OnReply(call.Payload.Topic, value, answer.From);
            return new(answer.From, answer.FromName, value);
        }
        catch (OperationCanceledException)
        {
            Send(new CancelAsk(call));
            throw;
        }
    }

    private async ValueTask<T> CallAsync<T>(NetworkCall<T> call, CallOptions options, CancellationToken cancellationToken)
    {
        await SubmitAsync(call, options, cancellationToken);
        return await WaitAsync(call.Result, call, cancellationToken);
    }

    // A call keeps its own deadline while the host stops, until the mesh has ended.
    private async ValueTask<T> WaitAsync<T>(TaskCompletionSource<T> result, ICall call, CancellationToken cancellationToken)
    {
        using CancellationTokenRegistration cancelled =
            cancellationToken.UnsafeRegister(static (result, token) => ((TaskCompletionSource<T>)result!).TrySetCanceled(token), result);
        using CancellationTokenRegistration ended =
            _view.Ending.Ended.UnsafeRegister(static call => ((ICall)call!).Fail(MeshShutdown.HasEnded()), call);
        return await result.Task;
    }

    // Calls that are made before the start form a chain, so that they keep their order.
    private Task SubmitAsync(INetworkCall call, CallOptions options, CancellationToken cancellationToken)
    {
        RequireKey();
        RequireMembers(call);
        RefuseWhileLeaving(call);
        if (HasStarted && !AwaitsCorrection(call))
        {
            Submit(call, options, cancellationToken);
            return Task.CompletedTask;
        }

        lock (_gate)
        {
            _lastDeferred = SubmitAfterAsync(_lastDeferred, call, options, cancellationToken);
            return _lastDeferred.WaitAsync(cancellationToken);
        }
    }

    private async Task SubmitAfterAsync(Task previous, INetworkCall call, CallOptions options, CancellationToken cancellationToken)
    {
        await previous.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await _calls.WhenStarted();
        if (_view.Managed?.Admission is { IsPending: true } admission)
            await admission.FirstAttempt.Task;
        if (AwaitsCorrection(call))
            await _view.Managed!.FirstComparison.Task;
        Submit(call, options, cancellationToken);
    }

    // The network is fixed here, so a fallback that begins a moment later cannot divert the message to strangers.
    private void Submit(INetworkCall call, CallOptions options, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (_view.Ending.Ended.IsCancellationRequested)
            throw MeshShutdown.HasEnded();
        if (!_view.Status.IsActive && !_isConnecting())
        {
            string remedy = _view.Status.LacksDiscovery ? "set SignalingUrl to the address of a hub, or connect first" : "connect first";
            throw new MeshException(MeshErrors.NotConnected, $"the mesh is disconnected; {remedy}");
        }

        call.Network = CallNetworks.NetworkOf(call, options, _view);
        if (call.Network.IsPrivate && _view.Managed is { } managed && Deny(call, managed) is { } denied)
            throw denied;
        Send(call);
    }

    // A service that ends on a denial would otherwise never run long enough to receive the corrected policy.
    private bool AwaitsCorrection(INetworkCall call) =>
        _view.Managed is { MayBeOutdated: true } managed && Deny(call, managed) is { Code: MeshErrors.Forbidden };

    // Other lookups send nothing, and durable messages need them.
    private void RefuseWhileLeaving(INetworkCall call)
    {
        if (call is not (Publication or OutgoingCall or OpenTunnel or Lookup { IsIncremental: true }))
            return;
        if (_isInLastStep)
            throw MeshShutdown.HasEnded();
        if (_disconnect is { RefusesCalls: true })
            throw new MeshException(MeshErrors.NotConnected, "the mesh is disconnecting; try again when it is connected");
    }

    private static void RequireMembers(INetworkCall call)
    {
        bool selectsSubscribers = call is OutgoingCall { To.IsForSubscribers: true } or Lookup { To.IsForSubscribers: true }
            or ConfirmProfile { Members.IsForSubscribers: true, IsInternal: false };
        if (selectsSubscribers)
            throw new MeshException(MeshErrors.BadContent, "only durable messages go to subscribers; use EnqueueAsync, or select members");
    }

    private static MeshException? Deny(INetworkCall call, ManagedNetwork managed)
    {
        (To to, string? topic) = call switch
        {
            OutgoingCall request => (request.To, request.Payload.Topic),
            Lookup lookup => (lookup.To, lookup.Topic is null ? null : ServiceNames.SubjectOf(lookup.Topic)),
            _ => (To.Any, null),
        };
        RosterAccess access = managed.Access;
        if (topic == ServiceNames.Administration && access.DenyNonAdmin(managed.Self, to.Label) is { } denied)
            return denied;
        topic = ServiceNames.IsBuiltIn(topic) ? null : topic;
        MeshException? own = call is Publication publication ? access.Deny(managed.Self, Permission.Publish, publication.Payload.Topic)
            : topic is null ? null
            : access.Deny(managed.Self, Permission.Call, topic);
        return own is not null || !to.IsSingle || managed.Admission.Error is not null ? own
            : access.FindAll(to) is not [var member] ? access.NotOne(to)
            : topic is null ? null
            : access.Deny(member.Id, Permission.Serve, topic);
    }

    // A policy that this peer has not compared yet may be out of date. Failing on it could end the host before it has received the new one.
    private void RequireRule(Permission permission, string pattern, ReceiveOptions options)
    {
        if (_view.Managed is not { } managed || managed.Access.DenyPattern(permission, pattern, options) is not { } denied)
            return;
        if (managed.HasCompared && !options.InGlobal)
            throw denied;
    }

    private void RequireKey()
    {
        if (!_view.Status.EncryptsDirectMessages)
            throw new MeshException(MeshErrors.KeyMissing, "names, topics and requests need a peer with a key; do not set PeerId or --peer-id");
    }

    private void Send(ICommand command)
    {
        _isUsed = true;
        _commands.Add(command);
    }
}
