using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Requests to other members. A silent one is asked again over other first links, and nobody else can answer for it.</summary>
/// <remarks>
/// Each request has a number drawn by chance. So many are under way at once as are answered in time; the others wait, at most as many as all
/// look-ups and transfers together may make.
/// </remarks>
internal sealed class DhtRequests : IDhtWork
{
    private readonly DhtSettings _settings;
    private readonly DhtCounters _counters;
    private readonly DhtMail _mail;
    private readonly IActorRef? _membership;
    private readonly Random _random;
    private readonly IActorClock _clock;
    private readonly DhtTicks _ticks;
    private readonly RequestWindow _window;
    private readonly Dictionary<long, Request> _sent = [];
    private readonly List<Request> _waiting = [];
    private readonly List<(DateTimeOffset Due, Request Request)> _putOff = [];      // to members that are busy
    private readonly Dictionary<PeerIdentity, DateTimeOffset> _unreachable = [];
    private int _inTime;        // of those that were sent, the ones that nobody is late with

    /// <summary>Nothing is asked.</summary>
    /// <param name="mesh">Who asks.</param>
    /// <param name="mail">Sends them.</param>
    /// <param name="membership">Hears who does not answer; null: there is none.</param>
    /// <param name="random">Draws their numbers.</param>
    /// <param name="clock">The time.</param>
    /// <param name="ticks">When somebody is late.</param>
    public DhtRequests(MeshContext mesh, DhtMail mail, IActorRef? membership, Random random, IActorClock clock, DhtTicks ticks)
    {
        (_settings, _counters) = (mesh.Settings.Dht, mesh.Counters.Dht);
        (_mail, _membership, _random, _clock, _ticks) = (mail, membership, random, clock, ticks);
        _window = new(_settings.Requests, _settings.RequestTimeout);
    }

    public bool IsWaiting => _sent.Count > 0 || _putOff.Count > 0;

    /// <summary>Asks a member, now or when fewer requests are under way.</summary>
    /// <param name="to">The member.</param>
    /// <param name="request">Makes the request with its number.</param>
    /// <param name="answered">Gets the answer.</param>
    /// <param name="failed">There will be none.</param>
    /// <param name="slowed">It takes longer than it should.</param>
    /// <param name="isVain">Whether nobody wants to know any more, when its turn comes.</param>
    public void Ask(
        PeerId to, Func<long, RecordMessage> request, Action<DhtAnswer> answered, Action failed, Action? slowed = null, Func<bool>? isVain = null)
    {
        _waiting.Add(new(to, request, answered, failed, slowed, isVain) { Until = _clock.Now + _settings.LookupTimeout });
        if (_inTime >= _window.Size)
            _counters.CountPutOff();
        SendWaiting();
        _ticks.Start();
    }

    /// <summary>Whether a member was asked this and has not answered yet.</summary>
    public bool Awaits(RecordMessage answer, PeerId from) => _sent.TryGetValue(answer.Request, out Request? request) && request.To.SameBytes(from);

    /// <summary>An answer that is awaited came.</summary>
    public void OnAnswer(DhtAnswer answer)
    {
        if (!_sent.Remove(answer.Message.Request, out Request? request))
            return;
        _unreachable.Remove(request.To);
        bool isInTime = request.Tries == 1;
        _inTime -= isInTime ? 1 : 0;
        if (answer.Message is RecordMessage.Busy busy)
            PutOff(request, busy);
        else
        {
            if (isInTime)
                _window.Answered();
            request.Answered(answer);
        }

        SendWaiting();
    }

    /// <summary>False: it left a request unanswered a while ago.</summary>
    public bool IsReachable(PeerId peer) => !_unreachable.TryGetValue(peer, out DateTimeOffset until) || until <= _clock.Now;

    /// <summary>The link to a member ended, and what was under way there may be lost: the member is asked again, another way.</summary>
    public void OnLinkLost(PeerId peer)
    {
        foreach ((_, Request request) in Sent(request => request.Tries == 1 && request.To.SameBytes(peer)))
            _mail.SendAlone(peer, request.Content);
    }

    public void Check(DateTimeOffset now)
    {
        foreach ((long number, Request request) in Sent(request => request.Due <= now))
        {
            if (request.Tries == 1)
            {
                _inTime--;
                _window.Late(now);
            }

            if (request.Tries < _settings.Tries)
                Repeat(request, now);
            else
                GiveUp(number, request, now);
        }

        ResumePutOff(now);
        SendWaiting();
        foreach (PeerIdentity peer in _unreachable.Where(pair => pair.Value <= now).Select(pair => pair.Key).ToArray())
            _unreachable.Remove(peer);
    }

    // In the order of their numbers, so that a seed decides what happens first.
    private KeyValuePair<long, Request>[] Sent(Predicate<Request> isMeant) => [.. _sent.Where(pair => isMeant(pair.Value)).OrderBy(pair => pair.Key)];

    // It is there, so it is not taken for gone; and it gets less to do.
    private void PutOff(Request request, RecordMessage.Busy busy)
    {
        DateTimeOffset now = _clock.Now;
        _window.Late(now);
        _putOff.Add((now + TimeSpan.FromMilliseconds(Math.Min(busy.After, _settings.LookupTimeout.TotalMilliseconds)), request));
    }

    private void ResumePutOff(DateTimeOffset now)
    {
        Request[] due = [.. _putOff.Where(put => put.Due <= now).Select(put => put.Request)];
        _putOff.RemoveAll(put => put.Due <= now);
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
            if (request.IsVain?.Invoke() != true)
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

        (request.Content, request.Tries, request.Due) = (request.Make(number).Encode(), 1, _clock.Now + _settings.RequestTimeout);
        _sent.Add(number, request);
        _inTime++;
        _mail.Ask(request.To, request.Content);
    }

    private void Repeat(Request request, DateTimeOffset now)
    {
        _mail.SendAlone(request.To, request.Content, attempt: request.Tries);
        request.Due = now + _settings.RequestTimeout;
        if (request.Tries++ == 1)
            request.Slowed?.Invoke();
    }

    private void GiveUp(long number, Request request, DateTimeOffset now)
    {
        PeerId silent = request.To;
        _sent.Remove(number);
        if (IsReachable(silent))
            _membership?.Tell(new MembersProtocol.Doubt(silent));     // once for all requests that it leaves unanswered
        _unreachable[silent] = now + _settings.Unreachable;
        request.Failed();

        // What still waits to be sent to it would keep others waiting.
        Request[] vain = [.. _waiting.Where(waiting => waiting.To == silent)];
        _waiting.RemoveAll(waiting => waiting.To == silent);
        foreach (Request waiting in vain)
            waiting.Failed();
    }

    private sealed class Request(
        PeerId to, Func<long, RecordMessage> make, Action<DhtAnswer> answered, Action failed, Action? slowed, Func<bool>? isVain)
    {
        public PeerId To => to;

        public Func<long, RecordMessage> Make => make;

        public Action<DhtAnswer> Answered => answered;

        public Action Failed => failed;

        public Action? Slowed => slowed;

        public Func<bool>? IsVain => isVain;

        public RawJson Content { get; set; }

        public int Tries { get; set; }

        /// <summary>When nobody waits for it any more, however often it was put off.</summary>
        public DateTimeOffset Until { get; init; }

        public DateTimeOffset Due { get; set; }
    }
}
