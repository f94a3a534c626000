using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>
/// Handles one client's messages in order, validating them against its id and network, and enforces its rate limit and keep-alive. It is an
/// <c>UntypedActor</c> because, with ten thousand idle sessions in a process, per-actor handler tables would dominate their memory.
/// </summary>
internal sealed class SessionActor : UntypedActor
{
    public static Props Props(HubSession session, HubContext context) => Akka.Actor.Props.Create<SessionActor>(session, context);

    // A server is introduced to every leaf, so a client must not be able to join as one many times a second.
    private const int ServerAnnounceCost = 500;

    // Waiting: the id is not granted yet. Entering: an announce is being processed. In both phases messages are queued, to keep their order.
    private enum Phase
    {
        Waiting,
        Open,
        Entering,
    }

    private readonly HubSession _session;
    private readonly HubContext _context;
    private readonly IActorRef _hub = Context.Parent;
    private readonly List<NetworkName> _announced = new(1);
    private TokenBucket _bucket;
    private FloodDetector _flood;
    private Queue<byte[]>? _held;
    private List<NetworkProtocol.Signal>? _signals;
    private Phase _phase = Phase.Waiting;
    private string? _nonce;
    private Announcement? _entering;
    private NetworkName? _network;
    private NetworkName? _home;
    private IActorRef? _networkActor;
    private bool _isHub;
    private bool _isNative;
    private bool _hasEnded;
    private bool _isLoggedAsOutdated;
    private MonotonicTime? _resumeAt;
    private int _misses;
    private ulong _reported;
    private string _endReason = "disconnected";

    public SessionActor(HubSession session, HubContext context)
    {
        _session = session;
        _context = context;
        _bucket = new TokenBucket(context.Settings.Limits.MessagesPerSecond, context.Settings.Limits.MessageBurst);
    }

    private HubLimits Limits => _context.Settings.Limits;

    // A native peer pings within a minute, which takes the place of the hub's first ping. A shorter keep-alive is meant for a proxy, and stays.
    private bool IsPingingItself => _isNative && _context.Settings is { KeepAliveMisses: > 1, KeepAlive.TotalSeconds: >= 30 };

    private static MonotonicTime Now => Context.System.Scheduler.MonotonicNow;

    private static DateTimeOffset UtcNow => Context.System.Scheduler.Now;

    private static long Timestamp => UtcNow.ToUnixTimeMilliseconds();

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case SessionProtocol.Received received: OnReceived(received.Messages); break;
            case SessionProtocol.Entered entered: OnEntered(entered); break;
            case SessionProtocol.EntryRefused refused: OnEntryRefused(refused); break;
            case SessionProtocol.AdmissionResult result: OnAdmissionResult(result); break;
            case SessionProtocol.Accept: OnAccepted(); break;
            case SessionProtocol.Challenge challenge: OnChallenge(challenge.Nonce); break;
            case SessionProtocol.KeepAlive: OnKeepAlive(); break;
            case SessionProtocol.Resume: OnResume(); break;
            case SessionProtocol.End end: End(end.Code, end.Reason); break;
            case SessionProtocol.Overrun: Drop(Refusal.PendingBytes, 1008, "Reads too slowly"); break;
            case SessionProtocol.TooLarge: Drop(Refusal.MessageBytes, 1009, ""); break;
            case SessionProtocol.TooSlow: Drop(Refusal.MessageTime, 1008, $"Message not complete within {Limits.MessageTime.TotalSeconds} s"); break;
            case SessionProtocol.SocketClosed closed: OnSocketClosed(closed.Reason); break;
            default: Unhandled(message); break;
        }
    }

    protected override void PostStop()
    {
        _session.Finish();
        _session.Socket.Close(1011, "Session ended");
        _hub.Tell(new HubProtocol.Ended(_session, _endReason));
    }

    private void OnAccepted()
    {
        _nonce = null;
        TimeSpan? uptime = Context.System.Scheduler.MonotonicClock - _context.StartedAt;
        _session.Send(HubFrames.Connected(_session.Peer, _context.Description with { UptimeMs = (long?)uptime?.TotalMilliseconds }, Timestamp));
        Open();
    }

    private void OnChallenge(string nonce)
    {
        _nonce = nonce;
        _session.Send(HubFrames.Challenge(nonce, Timestamp));
    }

    private void OnReceived(List<byte[]> messages)
    {
        MonotonicTime now = Now;
        Charge(now, messages.Count);
        var handled = 0;
        foreach (byte[] utf8 in messages)
        {
            if (TryProve(utf8) || TryHandle(utf8, now))
                handled++;
            else
                (_held ??= []).Enqueue(utf8);      // at most limits.inbound-messages: the reader waits beyond
            if (_hasEnded)
                break;
        }

        FlushSignals();
        _session.Handled(handled);
    }

    private void Open()
    {
        _phase = Phase.Open;
        while (_held is not null && _held.TryPeek(out byte[]? utf8) && TryHandle(utf8, Now))
        {
            _held.Dequeue();
            FlushSignals();
            _session.Handled();
        }

        if (_held is { Count: 0 })
            _held = null;
    }

    // Returns false if the message must be queued.
    private bool TryHandle(byte[] utf8, MonotonicTime now)
    {
        if (_phase != Phase.Open)
            return false;
        if (!SignalCodec.TryDecode(utf8, _context.Limits, out SignalMessage? message, out Rejection rejection))
            OnUnreadable(rejection);
        else
            Apply(FrameRules.Evaluate(message, _session.Peer, _network, _announced, _isHub), message, now);
        return true;
    }

    // Sends a batch of signals as one actor message, because sending one costs as much as processing a signal.
    private void FlushSignals()
    {
        if (_signals is not null)
            _networkActor!.Tell(new NetworkProtocol.Relay(_session, _signals));
        _signals = null;
    }

    private void OnUnreadable(Rejection rejection)
    {
        switch (rejection.Reason)
        {
            // Like 1.1.3, do not reply to a message that is not a JSON object.
            case RejectReason.NotUtf8 or RejectReason.NotJson or RejectReason.NotAnObject:
                Refuse(Refusal.Malformed, error: null);
                break;
            case RejectReason.TooDeep:
                Refuse(Refusal.JsonDepth, rejection.Detail);
                break;
            default:
                Refuse(Refusal.InvalidMessage, rejection.Detail);
                break;
        }
    }

    private void Apply(FrameVerdict verdict, SignalMessage message, MonotonicTime now)
    {
        if (verdict.Action != FrameAction.Relay)
            FlushSignals();      // they precede this message, which may leave their network
        switch (verdict.Action)
        {
            case FrameAction.Relay:
                if (TryMakeRelayed(message, out byte[]? signal))
                    (_signals ??= []).Add(new(message.Target!.Value, signal));
                break;
            case FrameAction.Announce:
                Announce(message, now);
                break;
            case FrameAction.Goodbye:
                if (!TryMakeRelayed(message, out byte[]? goodbye))
                    break;
                _hub.Tell(new HubProtocol.Leave(_session, goodbye));
                _network = null;
                _home = null;
                _networkActor = null;
                break;
            case FrameAction.Pong:
                _session.Send(HubFrames.Pong(_network ?? NetworkName.Global, _session.Peer, Timestamp));
                break;
            case FrameAction.IceServers:
                _session.Send(HubFrames.IceServers(_context.IceServersFor(_session, UtcNow), Timestamp));
                break;
            case FrameAction.Refuse:
                Refuse(verdict.Reason, verdict.Error);
                break;
        }
    }

    // Adding sender, network and timestamp makes the message longer, and recipients close a connection that exceeds a limit. So the message is
    // checked again, and its sender gets the error.
    private bool TryMakeRelayed(SignalMessage message, [NotNullWhen(true)] out byte[]? frame)
    {
        frame = HubFrames.Relay(message, _session.Peer, _network!.Value, Timestamp);
        if (frame.Length <= Limits.MessageBytes && message.Extra.IsEmpty)
            return true;
        if (SignalCodec.TryDecode(frame, _context.Limits, out _, out Rejection rejection))
            return true;
        frame = null;
        Refuse(
            rejection.Reason == RejectReason.TooLarge ? Refusal.MessageBytes : Refusal.InvalidMessage,
            $"'{message.Type}' with the hub's fromPeerId, networkName and timestamp: {rejection.Detail}; shorten it");
        return false;
    }

    // An announcement makes the hub send up to two frames per introduction, so it costs more than a message.
    private void Announce(SignalMessage message, MonotonicTime now)
    {
        Charge(now, _context.Settings.Introductions.Sample - 1);
        if (!AnnounceRules.TryAccept(message, _session.Peer, _announced, _context.Settings, _context.Epoch, out _entering, out FrameVerdict refused))
        {
            if (refused.Reason == Refusal.OutdatedVersion && !_isLoggedAsOutdated)
                HubLog.PeerOutdated(Context.GetLogger(), _session.Peer, refused.Error!);
            _isLoggedAsOutdated |= refused.Reason == Refusal.OutdatedVersion;
            Refuse(refused.Reason, refused.Error);
            return;
        }

        if (_entering.Role == MemberRole.Server)
            Charge(now, ServerAnnounceCost);
        _phase = Phase.Entering;
        // The home network needs admission too, because its counts reveal member ids.
        if (_session.Ticket is { } ticket && NetworksToAdmit(_entering) is [_, ..] networks)
            _ = ticket.AdmitAsync(_entering, networks, Self);
        else
            _hub.Tell(new HubProtocol.Enter(_session, _entering));
    }

    private List<NetworkName> NetworksToAdmit(Announcement entering) =>
        [.. new[] { entering.Network, entering.Home ?? entering.Network }.Distinct().Where(name => name != _network && name != _home)];

    private void OnAdmissionResult(SessionProtocol.AdmissionResult result)
    {
        if (result.Verdict.IsAdmitted)
            _hub.Tell(new HubProtocol.Enter(_session, result.Announcement));
        else if (_context.Settings.IsForNewcomers)
            // This hub serves no other network, and the client may know another hub.
            Drop(Refusal.NetworkNotAdmitted, 1008, result.Verdict.Reason);
        else
            OnEntryRefused(new(Refusal.NetworkNotAdmitted, result.Verdict.Reason));
    }

    private void OnEntered(SessionProtocol.Entered entered)
    {
        _network = entered.Network;
        _networkActor = entered.Actor;
        _isHub = _entering is { IsHub: true };
        _isNative = _entering is { IsNative: true };
        _home = _entering?.Home;
        _entering = null;
        if (!_announced.Contains(entered.Network))
            _announced.Add(entered.Network);
        Open();
    }

    private void OnEntryRefused(SessionProtocol.EntryRefused refused)
    {
        _entering = null;
        Refuse(refused.Reason, refused.Detail);
        Open();
    }

    // Returns true if the message was a key proof and has been handled.
    private bool TryProve(byte[] utf8)
    {
        if (_nonce is null || !SignalCodec.TryDecode(utf8, _context.Limits, out SignalMessage? message, out _) || message.Kind != SignalKind.Proof)
            return false;
        if (KeyCheck.Verify(_context.Verifier, message.Data, _nonce, _session.Peer))
            _hub.Tell(new HubProtocol.Proved(_session));
        else
            Refuse(Refusal.BadProof, $"the proof is not signed with the key of id {_session.Peer}; wait, or use another id");
        _nonce = null;      // one attempt: checking a signature costs as much as a thousand relays
        return true;
    }

    private void OnKeepAlive()
    {
        if (_session.Ticket?.HasExpired(UtcNow) == true)
        {
            Drop(Refusal.AdmissionEnded, 1008, "Token has ended");
            return;
        }

        // A paused socket is not read, so its silence is not a missed ping.
        _misses = _session.TakeActivity() || _resumeAt is not null ? 0 : _misses + 1;
        if (_misses > _context.Settings.KeepAliveMisses)
            Drop(Refusal.Unresponsive, 1008, $"No answer to {_context.Settings.KeepAliveMisses} pings");
        else if (_misses > (IsPingingItself ? 1 : 0))
            _session.Socket.Ping();
    }

    private void Charge(MonotonicTime now, int messages)
    {
        TimeSpan own = _bucket.Charge(now, messages), shared = _session.Lease?.Charge(now, messages) ?? TimeSpan.Zero;
        TimeSpan wait = own > shared ? own : shared;
        if (wait <= TimeSpan.Zero || _hasEnded)
            return;
        if (_flood.Record(now, wait) >= _context.Settings.Bans.FloodTime && _context.Settings.Bans.Automatic)
        {
            _hub.Tell(new HubProtocol.Flooded(_session));
            Drop(Refusal.Flood, 1008, "Sends too fast for too long");
            return;
        }

        bool paused = _resumeAt is not null;
        _resumeAt = now + wait;
        if (paused)
            return;
        _session.Pause();
        Refuse(own > TimeSpan.Zero ? Refusal.MessagesPerSecond : Refusal.MessagesPerAddress, error: null);
        ResumeAfter(wait);
    }

    private void OnResume()
    {
        MonotonicTime now = Now;
        if (_resumeAt is { } at && at > now)
        {
            ResumeAfter(at - now);
            return;
        }

        _resumeAt = null;
        _session.Resume();
    }

    // Not IWithTimers: its table would cost memory in every idle session, and few sessions ever pause. At most one Resume is pending, for at most one
    // pause, even if the session has ended.
#pragma warning disable AK1004
    private void ResumeAfter(TimeSpan wait) => Context.System.Scheduler.ScheduleTellOnce(wait, Self, SessionProtocol.Resume.Instance, Self);
#pragma warning restore AK1004

    private void Refuse(Refusal reason, string? error)
    {
        _context.Counters.Refuse(reason);
        ulong bit = 1UL << (int)reason;
        if ((_reported & bit) == 0)
        {
            _reported |= bit;
            Context.System.EventStream.Publish(new ClientRejected(UtcNow, reason, _session.Peer));
        }

        if (error is not null)
            _session.Send(HubFrames.Error(reason, error, _network, Timestamp));
    }

    private void Drop(Refusal reason, int code, string text)
    {
        Refuse(reason, error: null);
        End(code, text);
    }

    private void End(int code, string reason)
    {
        _hasEnded = true;
        _endReason = reason;
        _session.Socket.Close(code, reason);
        Context.Stop(Self);
    }

    private void OnSocketClosed(string reason)
    {
        _endReason = reason;
        Context.Stop(Self);
    }
}
