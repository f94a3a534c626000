using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>
/// Sends DHT messages to other members. Messages to the same member are batched into one frame if the member supports batches.
/// </summary>
/// <remarks>
/// Each frame is signed, and the signature dominates its cost. So messages are delayed while an exchange with the same member is in progress:
/// responses until all requests of its batch are answered, and requests until it has answered the earlier ones (like Nagle's algorithm in TCP, RFC
/// 896). A single message is sent immediately. Requests to a member whose last batch had several requests also wait for the responses of other
/// members, because a record has several holders and the next requests depend on all of them.
/// </remarks>
/// <param name="counters">Count bytes.</param>
/// <param name="clock">Limits the delay, and runs a callback after the messages already in the mailbox.</param>
internal sealed class DhtBatcher(DhtCounters counters, IActorRef router, IActorClock clock)
{
    private const int MaxBytes = 64 * 1024;
    private const int RememberedMembers = 256;
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(20);

    private readonly SortedList<PeerId, PeerBatch> _batches = [];
    private bool _isSendingSoon;
    private bool _isHoldingBack;        // requests that could be sent are waiting for the responses of other members

    /// <summary>Sends a request to a member.</summary>
    public void Ask(PeerId to, RawJson request) => Send(to, request, isResponse: false);

    /// <summary>Sends a response or a one-way notification to a member.</summary>
    public void Tell(PeerId to, RecordMessage message) => Send(to, message.Encode(), message.IsAnswer);

    /// <summary>Sends a member a message in a frame of its own.</summary>
    /// <param name="attempt">0: over the best next hop; greater: over another one, for a retry.</param>
    public void SendUnbatched(PeerId to, RawJson message, int attempt = 0)
    {
        router.Tell(new Unicast(to, UnicastKind.Record, message, attempt));
        counters.CountBytes(message.Utf8.Length);
    }

    /// <summary>Handles the arrival of a frame from a member.</summary>
    /// <param name="requests">The number of requests in the frame that need a response.</param>
    public void OnFrame(PeerId from, int requests)
    {
        if (requests == 0 && !_batches.ContainsKey(from))
            return;
        PeerBatch batch = GetOrAdd(from);
        batch.IsAwaited = false;
        batch.PendingResponses += requests;
        if (batch.Messages.Count > 0 || _isHoldingBack)
            SendSoon();
    }

    private void Send(PeerId to, RawJson message, bool isResponse)
    {
        PeerBatch batch = GetOrAdd(to);
        if (batch.Messages.Count == RecordMessage.MaxEntries || (batch.Messages.Count > 0 && batch.Bytes + message.Utf8.Length > MaxBytes))
            Flush(to, batch);
        batch.Add(message, isResponse);
        if (batch.HasToWait)
            SendAfterMaxDelay();
        else
            SendSoon();
    }

    private void SendAfterMaxDelay()
    {
        if (!clock.IsRunning("flush"))
            clock.Once("flush", MaxDelay, SendAll);
    }

    private void SendSoon()
    {
        if (_isSendingSoon)
            return;
        _isSendingSoon = true;
        clock.Next(() =>
        {
            _isSendingSoon = false;
            bool isAnyResponsePending = IsAnyResponsePending(askedSince: clock.Now - MaxDelay);
            _isHoldingBack = false;
            foreach ((PeerId to, PeerBatch batch) in _batches)
            {
                if (batch.HasToWait)
                    continue;
                if (isAnyResponsePending && batch.IsPipelining)
                    _isHoldingBack = true;
                else
                    Flush(to, batch);
            }

            if (_isHoldingBack)
                SendAfterMaxDelay();
        });
    }

    private bool IsAnyResponsePending(MonotonicTime askedSince)
    {
        foreach ((_, PeerBatch batch) in _batches)
        {
            if (batch.IsAwaited && batch.AskedAt > askedSince)
                return true;
        }

        return false;
    }

    private void SendAll()
    {
        foreach ((PeerId to, PeerBatch batch) in _batches)
        {
            batch.PendingResponses = 0;
            Flush(to, batch);
        }
    }

    private void Flush(PeerId to, PeerBatch batch)
    {
        if (batch.Messages.Count == 0)
            return;
        SendUnbatched(to, batch.Messages is [var single] ? single : new RecordMessage.Batch([.. batch.Messages]).Encode());
        batch.Clear(clock.Now);
    }

    private PeerBatch GetOrAdd(PeerId peer)
    {
        if (_batches.TryGetValue(peer, out PeerBatch? batch))
            return batch;
        if (_batches.Count >= RememberedMembers)
        {
            foreach (PeerId idle in _batches.Where(pair => pair.Value.Messages.Count == 0).Select(pair => pair.Key).ToArray())
                _batches.Remove(idle);
        }

        return _batches[peer] = new();
    }

    private sealed class PeerBatch
    {
        private int _requests;
        private int _lastRequests;

        public List<RawJson> Messages { get; } = [];

        public int Bytes { get; private set; }

        /// <summary>Answers that the member still waits for.</summary>
        public int PendingResponses { get; set; }

        /// <summary>Whether a request was sent to the member and nothing has been received from it since.</summary>
        public bool IsAwaited { get; set; }

        /// <summary>When the last request was sent.</summary>
        public MonotonicTime AskedAt { get; private set; }

        public bool HasToWait => PendingResponses > 0 || IsAwaited;

        /// <summary>Whether requests are queued and the previous batch had more than one.</summary>
        public bool IsPipelining => _requests > 0 && _lastRequests > 1;

        public void Add(RawJson message, bool isResponse)
        {
            Messages.Add(message);
            Bytes += message.Utf8.Length;
            if (isResponse)
                PendingResponses = Math.Max(0, PendingResponses - 1);
            else
                _requests++;
        }

        /// <summary>Resets the batch after it was sent.</summary>
        public void Clear(MonotonicTime now)
        {
            if (_requests > 0)
            {
                IsAwaited = true;
                AskedAt = now;
                _lastRequests = _requests;
                _requests = 0;
            }

            Messages.Clear();
            Bytes = 0;
        }
    }
}
