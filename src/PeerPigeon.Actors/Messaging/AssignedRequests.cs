using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The requests that were assigned to one member, until it replies, and the record of its handlers.</summary>
internal sealed class AssignedRequests(NetworkContext network, MemberQueue member)
{
    private const int MaxHealthRecords = 256;

    private readonly LinkedList<PendingRequest> _unsent = [];
    private readonly Dictionary<long, PendingRequest> _sent = [];
    private readonly Queue<long> _cancellations = [];
    private Dictionary<string, InstanceHealth>? _health;
    private MonotonicTime? _backloggedSince;

    /// <summary>The number of this peer's requests that the member has not answered.</summary>
    public int Load => _unsent.Count + _sent.Count;

    /// <summary>The id of the last request that was assigned to the member.</summary>
    public long LastRequest { get; private set; }

    public bool HasUnsent => _unsent.Count > 0;

    public bool AwaitsReplies => _sent.Count > 0;

    /// <summary>The record of the handler that serves a topic.</summary>
    public InstanceHealth HealthOf(string topic)
    {
        _health ??= new(StringComparer.Ordinal);
        if (_health.TryGetValue(topic, out InstanceHealth? health))
            return health;
        string pattern = member.Profile.Handlers.FirstOrDefault(handler => Topics.Matches(handler.Pattern, topic))?.Pattern ?? topic;
        if (_health.Count >= MaxHealthRecords)
            _health.Clear();
        return _health.TryGetValue(pattern, out health) ? health : _health[pattern] = new();
    }

    public void Add(PendingRequest request)
    {
        _unsent.AddLast(request.Node);
        LastRequest = request.Id;
        member.Transmit();
    }

    /// <summary>Withdraws a request. If it was sent and is unanswered, the member is asked to cancel it.</summary>
    public void Withdraw(PendingRequest request)
    {
        if (request.Node.List is not null)
            _unsent.Remove(request.Node);
        if (!_sent.Remove(request.Id))
            return;
        _cancellations.Enqueue(request.Id);
        member.Transmit();
    }

    /// <summary>Whether the reply to a request can still arrive. It cannot once the session that carried the request has closed.</summary>
    public bool Awaits(PendingRequest request) =>
        request.Node.List is not null ? member.IsPresent : (member.IsPresent || member.AwaitsLaterRun) && _sent.ContainsKey(request.Id);

    public SessionMessage.Cancel? TakeCancellation() => _cancellations.TryDequeue(out long id) ? new(id) : null;

    public SessionMessage.Request? Take()
    {
        if (_unsent.Count == 0)
            _backloggedSince = null;
        while (_unsent.First?.Value is { } request)
        {
            _unsent.RemoveFirst();
            if (IsTooLate(request))
            {
                request.Owner.OnLineBusy(request);
                continue;
            }

            (PeerId, long?) process = (member.Id, member.Session?.ServerRun);
            if ((!request.SentTo.IsEmpty && request.SentTo.Contains(process)) || !request.Call.TrySend())
            {
                network.WakeAt(network.Now);        // the next review finds that no member awaits it
                continue;
            }

            _sent.Add(request.Id, request);
            request.IsSent = true;
            request.SentTo = request.SentTo.Push(process);
            return new(request.Id, request.Deadline - network.Now, request.Call.Payload);
        }

        return null;
    }

    public void OnReply(SessionMessage.Reply reply)
    {
        if (_sent.Remove(reply.Id, out PendingRequest? request))
            request.Owner.OnReply(request, reply);
    }

    public void OnSessionLost()
    {
        _sent.Clear();
        _cancellations.Clear();
    }

    // While requests queue for a line that is working, sending each just before its deadline would let none of them succeed.
    private bool IsTooLate(PendingRequest request)
    {
        if (_unsent.Count == 0 || !member.IsHealthy)
        {
            _backloggedSince = null;
            return false;
        }

        MonotonicTime now = network.Now;
        TimeSpan margin = request.Call.Options.Timeout / 4;
        _backloggedSince ??= now;
        return now - _backloggedSince > margin && request.Deadline - now < margin;
    }
}
