using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Serves one client's session: delivers its publications, runs its requests and queues the replies.</summary>
internal sealed class IncomingMessages(NetworkContext network, LocalEndpoints endpoints, ServerSession session) : ISessionServer
{
    private const int ReplyOverhead = 64;

    private readonly Dictionary<long, (CancellationTokenSource Cancellation, TimeSpan Deadline)> _running = [];
    private readonly Queue<SessionMessage.Reply> _replies = [];

    public bool IsIdle => _running.Count == 0;

    public long QueuedBytes { get; private set; }

    public void OnHandled(SessionMessage.Reply reply)
    {
        if (!_running.Remove(reply.Id))
            return;
        network.Context.Count(MessagingEvent.Served);
        Reply(reply);
    }

    public void OnTimer()
    {
        foreach (long id in _running.Where(request => session.IsDue(request.Value.Deadline)).Select(request => request.Key).ToArray())
            Cancel(id);
    }

    public SessionMessage? TakeNext(long segment)
    {
        if (_replies.TryDequeue(out SessionMessage.Reply? reply))
            QueuedBytes -= reply.Body.Length + ReplyOverhead;
        return reply;
    }

    public void OnMessage(SessionMessage message, TimeSpan sentAt)
    {
        switch (message)
        {
            case SessionMessage.Publish m: endpoints.Deliver(m, session.Peer, session.ClientName, sentAt); break;
            case SessionMessage.Skipped m: endpoints.OnSkipped(m, MemberLabel.Of(session.Peer, session.ClientName)); break;
            case SessionMessage.Request m: OnRequest(m, sentAt + (m.Timeout < CallOptions.MaxTimeout ? m.Timeout : CallOptions.MaxTimeout)); break;
            case SessionMessage.Cancel m: Cancel(m.Id); break;
        }
    }

    public void OnClosed() => Array.ForEach([.. _running.Keys], Cancel);

    private void OnRequest(SessionMessage.Request request, TimeSpan deadline)
    {
        if (session.IsDue(deadline) || _running.ContainsKey(request.Id))
            return;
        if (endpoints.FindHandler(request.Payload.Topic) is not { } handler)
        {
            Reply(new(request.Id, ReplyStatus.NoHandler));
        }
        else if (QueuedBytes > network.Context.Settings.BacklogBytes)
        {
            Reply(new(request.Id, ReplyStatus.Busy));
        }
        else
        {
            var cancellation = new CancellationTokenSource();
            _running.Add(request.Id, (cancellation, deadline));
            Delivery delivery = new(request.Payload, session.Peer, session.ClientName, network.Name, network.Context);
            _ = ReportAsync(request.Id, handler.RunAsync(delivery, deadline, cancellation.Token));
        }
    }

    private async Task ReportAsync(long id, Task<SessionMessage.Reply> reply) =>
        network.Actor.Tell(new MessagingProtocol.Handled(this, await reply with { Id = id }), ActorRefs.NoSender);

    private void Reply(SessionMessage.Reply reply)
    {
        _replies.Enqueue(reply);
        QueuedBytes += reply.Body.Length + ReplyOverhead;
        session.OnReplied();
    }

    // Cancelling runs the application's callbacks, which must not block the actor or throw into it.
    private void Cancel(long id)
    {
        if (_running.Remove(id, out (CancellationTokenSource Cancellation, TimeSpan) request))
            _ = Task.Factory.StartNew(request.Cancellation.Cancel, CancellationToken.None, TaskCreationOptions.None, TaskScheduler.Current);
    }
}
