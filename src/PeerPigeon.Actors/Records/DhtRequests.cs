using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Tracks requests to other members and retries unanswered ones over other next hops. Only the addressee can answer a request.</summary>
/// <remarks>
/// Each request has a random number. The concurrency window adapts to how many requests are answered in time. Further requests are queued; the limits
/// on lookups and transfers bound that queue.
/// </remarks>
internal sealed class DhtRequests : IDhtWork
{
    private readonly DhtSettings _settings;
    private readonly DhtCounters _counters;
    private readonly DhtBatcher _batcher;
    private readonly IActorRef? _membership;
    private readonly Random _random;
    private readonly IActorClock _clock;
    private readonly DhtTicks _ticks;
    private readonly RequestWindow _window;
    private readonly Dictionary<long, Request> _sent = [];
    private readonly List<Request> _waiting = [];
    private readonly List<(MonotonicTime Due, Request Request)> _deferred = [];      // requests that a member answered with Busy
    private readonly Dictionary<PeerIdentity, MonotonicTime> _unreachable = [];
    private int _inTime;        // sent requests that have not timed out yet

    /// <summary>Creates an empty request table.</summary>
    /// <param name="batcher">Sends the requests.</param>
    /// <param name="membership">Is notified of unresponsive members; may be null.</param>
    /// <param name="random">Generates request numbers.</param>
    /// <param name="ticks">Triggers timeout checks.</param>
    public DhtRequests(MeshContext mesh, DhtBatcher batcher, IActorRef? membership, Random random, IActorClock clock, DhtTicks ticks)
    {
        _settings = mesh.Settings.Dht;
        _counters = mesh.Counters.Dht;
        _batcher = batcher;
        _membership = membership;
        _random = random;
        _clock = clock;
        _ticks = ticks;
        _window = new(_settings.Requests, _settings.RequestTimeout);
    }

    public bool IsWaiting => _sent.Count > 0 || _deferred.Count > 0;

    /// <summary>Sends a request to a member, or queues it until the window has room.</summary>
    /// <param name="request">Creates the request from its number.</param>
    /// <param name="answered">Receives the response.</param>
    /// <param name="failed">Called when no response will arrive.</param>
    /// <param name="slowed">Called when the first attempt times out.</param>
    /// <param name="isObsolete">Whether the request is no longer needed; checked just before sending.</param>
    public void Ask(
        PeerId to, Func<long, RecordMessage> request, Action<DhtResponse> answered, Action failed, Action? slowed = null,
            Func<bool>? isObsolete = null)
    {
        _waiting.Add(new Request(to, request, answered, failed, slowed, isObsolete) { Until = _clock.Now + _settings.LookupTimeout });
        if (_inTime >= _window.Size)
            _counters.CountDeferred();
        SendWaiting();
        _ticks.Start();
    }

    /// <summary>Whether this response matches a pending request to that member.</summary>
    public bool Awaits(RecordMessage answer, PeerId from) => _sent.TryGetValue(answer.Request, out Request? request) && request.To.SameBytes(from);

    /// <summary>Handles the response to a pending request.</summary>
    public void OnAnswer(DhtResponse answer)
    {
        if (!_sent.Remove(answer.Message.Request, out Request? request))
            return;
        _unreachable.Remove(request.To);
        bool isInTime = request.Tries == 1;
        _inTime -= isInTime ? 1 : 0;
        if (answer.Message is RecordMessage.Busy busy)
            Defer(request, busy);
        else
        {
            if (isInTime)
                _window.Answered();
            request.Answered(answer);
        }

        SendWaiting();
    }

    /// <summary>False if the peer recently left a request unanswered.</summary>
    public bool IsReachable(PeerId peer) => !_unreachable.TryGetValue(peer, out MonotonicTime until) || until <= _clock.Now;

    /// <summary>Resends pending requests to a member over another path, because they may have been lost with its link.</summary>
    public void OnLinkLost(PeerId peer)
    {
        foreach ((_, Request request) in Sent(request => request.Tries == 1 && request.To.SameBytes(peer)))
            _batcher.SendUnbatched(peer, request.Content);
    }

    public void Check(MonotonicTime now)
    {
        foreach ((long number, Request request) in Sent(request => request.Due <= now))
        {
            if (request.Tries == 1)
            {
                _inTime--;
                _window.Late(now);
            }

            if (request.Tries < _settings.Tries)
                Retry(request, now);
            else
                GiveUp(number, request, now);
        }

        ResumeDeferred(now);
        SendWaiting();
        foreach (PeerIdentity peer in _unreachable.Where(pair => pair.Value <= now).Select(pair => pair.Key).ToArray())
            _unreachable.Remove(peer);
    }

    // Ordered by request number, to keep seeded runs deterministic.
    private KeyValuePair<long, Request>[] Sent(Predicate<Request> predicate) =>
        [.. _sent.Where(pair => predicate(pair.Value)).OrderBy(pair => pair.Key)];

    // The member is busy but alive, so it is not suspected; the window shrinks instead.
    private void Defer(Request request, RecordMessage.Busy busy)
    {
        MonotonicTime now = _clock.Now;
        _window.Late(now);
        _deferred.Add((now + TimeSpan.FromMilliseconds(Math.Min(busy.After, _settings.LookupTimeout.TotalMilliseconds)), request));
    }

    private void ResumeDeferred(MonotonicTime now)
    {
        Request[] due = [.. _deferred.Where(deferred => deferred.Due <= now).Select(deferred => deferred.Request)];
        _deferred.RemoveAll(deferred => deferred.Due <= now);
        _waiting.AddRange(due.Where(request => now < request.Until));
        foreach (Request late in due.Where(request => now >= request.Until))
            late.Failed();
    }

    private void SendWaiting()
    {
        var taken = 0;
        while (_inTime < _window.Size && taken < _waiting.Count)
        {
            Request request = _waiting[taken++];
            if (request.IsObsolete?.Invoke() != true)
                Begin(request);
        }

        _waiting.RemoveRange(0, taken);
    }

    private void Begin(Request request)
    {
        long number;
        do
            number = _random.NextInt64(1, 1L << 53);
        while (_sent.ContainsKey(number));

        request.Content = request.Make(number).Encode();
        request.Tries = 1;
        request.Due = _clock.Now + _settings.RequestTimeout;
        _sent.Add(number, request);
        _inTime++;
        _batcher.Ask(request.To, request.Content);
    }

    private void Retry(Request request, MonotonicTime now)
    {
        _batcher.SendUnbatched(request.To, request.Content, attempt: request.Tries);
        request.Due = now + _settings.RequestTimeout;
        bool isFirstRetry = request.Tries == 1;
        request.Tries++;
        if (isFirstRetry)
            request.Slowed?.Invoke();
    }

    private void GiveUp(long number, Request request, MonotonicTime now)
    {
        PeerId unresponsive = request.To;
        _sent.Remove(number);
        if (IsReachable(unresponsive))
            _membership?.Tell(new MembersProtocol.Doubt(unresponsive));     // once for all of its unanswered requests
        _unreachable[unresponsive] = now + _settings.Unreachable;
        request.Failed();

        // Fail the requests still queued for this member, which would delay the others.
        Request[] obsolete = [.. _waiting.Where(waiting => waiting.To == unresponsive)];
        _waiting.RemoveAll(waiting => waiting.To == unresponsive);
        foreach (Request waiting in obsolete)
            waiting.Failed();
    }

    private sealed record Request(
        PeerId To, Func<long, RecordMessage> Make, Action<DhtResponse> Answered, Action Failed, Action? Slowed, Func<bool>? IsObsolete)
    {
        public RawJson Content { get; set; }

        public int Tries { get; set; }

        /// <summary>The overall deadline, however often the request is deferred.</summary>
        public MonotonicTime Until { get; init; }

        public MonotonicTime Due { get; set; }
    }
}
