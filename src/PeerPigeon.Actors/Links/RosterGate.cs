using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Managed;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>In a managed network, holds a new link back until its <see cref="RosterExchange"/> is complete, and closes it when that fails.</summary>
/// <remarks>The handshake lasts until then, so an earlier link stays in use, and the network actor sees only links to members.</remarks>
internal sealed class RosterGate
{
    // The largest batch takes half of this on a line of 32 kbit/s.
    private static readonly TimeSpan StallTimeout = TimeSpan.FromMinutes(1);

    private readonly MeshContext _mesh;
    private readonly ManagedNetwork _network;
    private readonly RemoteEnd _remote;
    private readonly LinkHandshakes _handshakes;
    private readonly LinkOutput _output;
    private readonly IActorClock _clock;
    private readonly Action<LinkCallbacks.Opened> _open;
    private readonly Action<LinkEnding> _end;
    private (LinkCallbacks.Opened Opened, RosterExchange Exchange)? _pending;
    private RosterExchange? _exchange;
    private bool _isOverdue;
    private int _unconfirmed;

    public RosterGate(
        MeshContext mesh, ManagedNetwork network, RemoteEnd remote, LinkHandshakes handshakes, LinkOutput output, IActorClock clock,
        Action<LinkCallbacks.Opened> open, Action<LinkEnding> end)
    {
        _mesh = mesh;
        _network = network;
        _remote = remote;
        _handshakes = handshakes;
        _output = output;
        _clock = clock;
        _open = open;
        _end = end;
        handshakes.Stopped += () => Close("handshake was abandoned");
        output.ControlShed += () => clock.Next(() => End("roster changes may have been dropped from its queue"));
    }

    /// <summary>Whether a roster is on its way that needs longer than a handshake may take. No new offer should interrupt it.</summary>
    public bool IsTransferring => _pending?.Exchange.IsTransferring == true;

    public void Begin(LinkCallbacks.Opened opened)
    {
        RosterExchange exchange = new(_network, _remote.Id, message => Send(opened.Link, message));
        _pending = (opened, exchange);
        _isOverdue = false;
        if (opened.Link.IsSealed)
            exchange.Start();
        else
            _handshakes.Abandon(MeshErrors.KeyMissing);
        WatchProgress();
    }

    /// <summary>Lets a transfer outlast its handshake's timeout. The link then closes, and the next one opens quickly.</summary>
    public bool TryOutlast(string reason) => _isOverdue = reason == Core.LinkReasons.Timeout && IsTransferring;

    /// <summary>Whether the link of this attempt is the one that is held back.</summary>
    public bool IsHolding(int attempt) => _pending?.Opened.Attempt == attempt;

    /// <summary>Handles a frame of the link that is held back.</summary>
    public void Take(InboundFrame inbound)
    {
        _mesh.Counters.Traffic.CountReceived(TrafficPurpose.Upkeep, inbound.Payload.Length);
        _ = DataFrameCodec.TryDecode(inbound.Payload, ProtocolLimits.Default, out DataFrame? frame, out _);
        switch (frame?.Control)
        {
            case LinkControl.Roster roster: _pending!.Value.Exchange.Receive(RosterMessage.Read(roster.Content)); break;
            case LinkControl.Goodbye { Reason: RosterExchange.NotAMember }: _handshakes.Abandon(RosterSignals.NotAdmitted); break;
            default: _handshakes.Abandon("refused"); break;
        }

        inbound.Release();
        WatchProgress();
        Update();
    }

    /// <summary>Handles a message on the open link.</summary>
    public void Receive(LinkControl.Roster roster)
    {
        _exchange?.Receive(RosterMessage.Read(roster.Content));
        Update();
    }

    /// <summary>Sends new statements and keys, or closes the link to a former member. The actor calls it before it handles any message.</summary>
    public void Update()
    {
        if (_remote.Link is null)
            _exchange = null;
        _exchange?.Update();
        if (_exchange?.Failure is { } failure)
            End(failure);
        AwaitConfirmation();
        if (_pending is not var (opened, exchange))
            return;
        exchange.Update();
        if (exchange.Failure is not null || (exchange.IsComplete && _isOverdue))
        {
            string reason = exchange.Failure ?? "the roster has been transferred";
            Close(reason);
            _handshakes.Abandon(reason);
        }
        else if (exchange.IsComplete)
        {
            _clock.Cancel(this);
            _pending = null;
            _exchange = exchange;
            _open(opened);
            _network.OnCompared();
        }
    }

    // A lost removal would go unnoticed until the next change. The next link begins with a comparison.
    private void AwaitConfirmation()
    {
        int before = _unconfirmed;
        _unconfirmed = _exchange?.Unconfirmed ?? 0;
        if (_unconfirmed == 0 && before > 0)
            _clock.Cancel(_network);
        else if (_unconfirmed < before || (_unconfirmed > 0 && before == 0))
            _clock.Once(_network, StallTimeout, () => End("it has not confirmed a change of the roster"));
    }

    private void WatchProgress()
    {
        if (_pending is not null)
            _clock.Once(this, StallTimeout, () => _handshakes.Abandon(Core.LinkReasons.Timeout));
    }

    private void Send(ILink link, RosterMessage message)
    {
        LinkControl.Roster frame = new(message.ToJson());
        if (link != _remote.Link)
            Write(link, frame);
        else if (message is RosterMessage.Removed)
            _output.SendLast(frame.Encode());
        else
            _output.SendControl(frame);
    }

    private void Write(ILink link, LinkControl frame)
    {
        byte[] utf8 = frame.Encode();
        if (link.TrySend(new LinkFrame(utf8, IsBinary: false)) == SendOutcome.Sent)
            _mesh.Counters.Traffic.CountSent(TrafficPurpose.Upkeep, utf8.Length);
        else
            link.Close("the roster could not be sent");
    }

    private void Close(string reason)
    {
        if (_pending is not var (opened, _))
            return;
        _pending = null;
        _clock.Cancel(this);
        Write(opened.Link, new LinkControl.Goodbye(reason));
        opened.Link.Close(reason);
    }

    private void End(string reason)
    {
        _exchange = null;
        if (_remote.Link is null)
            return;
        _output.SendGoodbye(reason);
        _end(new LinkEnding(reason, OnPurpose: true));
    }
}
