using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Sends DHT messages to other members. Messages to the same member are batched into one frame if the member supports batches.
/// </summary>
/// <remarks>
/// Each frame is signed, and the signature dominates its cost. So messages are delayed while an exchange with the same member is in progress:
/// responses until all requests of its batch are answered, and requests until it has answered the earlier ones (like Nagle's algorithm in TCP, RFC
/// 896). A single message is sent immediately. Requests to a member whose last batch had several requests also wait for the responses of other
/// members, because a record has several holders and the next requests depend on all of them.
/// </remarks>
/// <param name="members">Provides the capabilities of each member.</param>
/// <param name="counters">Count bytes.</param>
/// <param name="router">Sends the frames.</param>
/// <param name="clock">Limits the delay, and runs a callback after the messages already in the mailbox.</param>
internal sealed class DhtMail(DhtMembers members, DhtCounters counters, IActorRef router, IActorClock clock)
{
    private const int MostBytes = 64 * 1024;
    private const int RememberedMembers = 256;
    private static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(20);

    private readonly SortedList<PeerId, Post> _posts = [];
    private bool _isSendingSoon;
    private bool _isHoldingBack;        // requests that could be sent are waiting for the responses of other members

    /// <summary>Sends a request to a member.</summary>
    public void Ask(PeerId to, RawJson request) => Send(to, request, isAnswer: false);

    /// <summary>Sends a response or a one-way notification to a member.</summary>
    public void Tell(PeerId to, RecordMessage message) => Send(to, message.Encode(), message.IsAnswer);

    /// <summary>Sends a member a message in a frame of its own.</summary>
    /// <param name="to">The member.</param>
    /// <param name="message">The message.</param>
    /// <param name="attempt">0: over the best next hop; greater: over another one, for a retry.</param>
    public void SendAlone(PeerId to, RawJson message, int attempt = 0)
    {
        router.Tell(new NetworkRouterProtocol.SendRouted(to, Subtypes.Dht, message, attempt));
        counters.CountBytes(message.Utf8.Length);
    }

    /// <summary>Handles the arrival of a frame from a member.</summary>
    /// <param name="from">The member.</param>
    /// <param name="requests">The number of requests in the frame that need a response.</param>
    public void OnFrame(PeerId from, int requests)
    {
        if (requests == 0 && !_posts.ContainsKey(from))
            return;
        Post post = GetOrAdd(from);
        post.IsAwaited = false;
        post.Owed += requests;
        if (post.Messages.Count > 0 || _isHoldingBack)
            SendSoon();
    }

    private void Send(PeerId to, RawJson message, bool isAnswer)
    {
        if (!members.Takes(to, Capabilities.DhtBatches))
        {
            SendAlone(to, message);
            return;
        }

        Post post = GetOrAdd(to);
        if (post.Messages.Count == RecordMessage.MaxEntries || (post.Messages.Count > 0 && post.Bytes + message.Utf8.Length > MostBytes))
            Flush(to, post);
        post.Add(message, isAnswer);
        if (post.HasToWait)
            SendInTime();
        else
            SendSoon();
    }

    private void SendInTime()
    {
        if (!clock.IsRunning("mail"))
            clock.Once("mail", LongestWait, SendAll);
    }

    private void SendSoon()
    {
        if (_isSendingSoon)
            return;
        _isSendingSoon = true;
        clock.Next(() =>
        {
            _isSendingSoon = false;
            bool isAnybodyAwaited = IsAnybodyAwaited(askedSince: clock.Now - LongestWait);
            _isHoldingBack = false;
            foreach ((PeerId to, Post post) in _posts)
            {
                if (post.HasToWait)
                    continue;
                if (isAnybodyAwaited && post.IsAskedMuch)
                    _isHoldingBack = true;
                else
                    Flush(to, post);
            }

            if (_isHoldingBack)
                SendInTime();
        });
    }

    private bool IsAnybodyAwaited(DateTimeOffset askedSince)
    {
        foreach ((_, Post post) in _posts)
        {
            if (post.IsAwaited && post.AskedAt > askedSince)
                return true;
        }

        return false;
    }

    private void SendAll()
    {
        foreach ((PeerId to, Post post) in _posts)
        {
            post.Owed = 0;
            Flush(to, post);
        }
    }

    private void Flush(PeerId to, Post post)
    {
        if (post.Messages.Count == 0)
            return;
        SendAlone(to, post.Messages is [var single] ? single : new RecordMessage.Batch([.. post.Messages]).Encode());
        post.Clear(clock.Now);
    }

    private Post GetOrAdd(PeerId peer)
    {
        if (_posts.TryGetValue(peer, out Post? post))
            return post;
        if (_posts.Count >= RememberedMembers)
        {
            foreach (PeerId idle in _posts.Where(pair => pair.Value.Messages.Count == 0).Select(pair => pair.Key).ToArray())
                _posts.Remove(idle);
        }

        return _posts[peer] = new();
    }

    private sealed class Post
    {
        private int _requests;
        private int _lastRequests;

        public List<RawJson> Messages { get; } = [];

        public int Bytes { get; private set; }

        /// <summary>Answers that the member still waits for.</summary>
        public int Owed { get; set; }

        /// <summary>Whether a request was sent to the member and nothing has been received from it since.</summary>
        public bool IsAwaited { get; set; }

        /// <summary>When the last request was sent.</summary>
        public DateTimeOffset AskedAt { get; private set; }

        public bool HasToWait => Owed > 0 || IsAwaited;

        /// <summary>Whether requests are queued and the previous batch had more than one.</summary>
        public bool IsAskedMuch => _requests > 0 && _lastRequests > 1;

        public void Add(RawJson message, bool isAnswer)
        {
            Messages.Add(message);
            Bytes += message.Utf8.Length;
            if (isAnswer)
                Owed = Math.Max(0, Owed - 1);
            else
                _requests++;
        }

        /// <summary>Resets the batch after it was sent.</summary>
        public void Clear(DateTimeOffset now)
        {
            if (_requests > 0)
                (IsAwaited, AskedAt, _lastRequests, _requests) = (true, now, _requests, 0);
            Messages.Clear();
            Bytes = 0;
        }
    }
}
