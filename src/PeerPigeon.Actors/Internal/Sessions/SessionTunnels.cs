using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>The tunnels of one session. The client opens them, and either end closes them.</summary>
internal sealed class SessionTunnels(Session session, IActorRef actor)
{
    private const int MaxTunnels = 16, MaxControlMessages = 1024;
    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(15);

    private readonly List<Tunnel> _open = [];
    private readonly SortedDictionary<long, (TaskCompletionSource<Tunnel> Result, TimeSpan Deadline)> _opening = [];
    private readonly Queue<SessionMessage> _control = [];
    private long _lastId;
    private int _turn;

    public bool IsEmpty => _open.Count + _opening.Count == 0;

    public void Open(string protocol, TaskCompletionSource<Tunnel> result)
    {
        _opening[++_lastId] = (result, session.Now + OpenTimeout);
        session.WakeAt(session.Now + OpenTimeout);
        Send(new SessionMessage.TunnelOpen(_lastId, protocol));
    }

    /// <summary>On the server: accepts a tunnel by repeating its opening, or refuses it by closing it.</summary>
    public void Accept(SessionMessage.TunnelOpen open, TunnelListener? listener)
    {
        var tunnel = new Tunnel(session, open.Id, actor);
        bool isAccepted = _open.Count < MaxTunnels && Find(open.Id) is null && listener?.Protocol == open.Protocol && listener.TryAccept(tunnel);
        if (isAccepted)
            _open.Add(tunnel);
        Send(isAccepted ? open : new SessionMessage.TunnelClose(open.Id));
    }

    /// <returns>False if the message is not about a tunnel that this end knows.</returns>
    public bool TryHandle(SessionMessage message)
    {
        switch (message)
        {
            case SessionMessage.TunnelData m when Find(m.Id) is { } tunnel:
                if (!tunnel.Deliver(m.Bytes))
                    End(m.Id, notifies: true);
                return true;
            case SessionMessage.TunnelOpen m when _opening.Remove(m.Id, out (TaskCompletionSource<Tunnel> Result, TimeSpan) opening):
                _open.Add(new(session, m.Id, actor));
                if (!opening.Result.TrySetResult(_open[^1]))
                    End(m.Id, notifies: true);
                return true;
            case SessionMessage.TunnelClose m:
                End(m.Id, notifies: false, "it does not accept this peer");
                return true;
            default:
                return false;
        }
    }

    public SessionMessage? TakeNext()
    {
        if (_control.TryDequeue(out SessionMessage? control))
            return control;
        for (var i = 0; i < _open.Count; i++)
        {
            if (_open[_turn = (_turn + 1) % _open.Count].TakeNext() is not { } message)
                continue;
            if (message is SessionMessage.TunnelClose close)
                End(close.Id, notifies: false);
            return message;
        }

        return null;
    }

    public void ExpireOpenings()
    {
        while (_opening.Count > 0 && _opening.First() is var (id, opening) && session.IsDue(opening.Deadline))
            End(id, notifies: true, $"it did not answer within {OpenTimeout.TotalSeconds} s");
    }

    public void FinishAll() => _open.ForEach(tunnel => tunnel.Close());

    public void CloseAll(bool notifies)
    {
        foreach (long id in _open.Select(tunnel => tunnel.Id).Concat(_opening.Keys).ToArray())
            End(id, notifies);
    }

    private Tunnel? Find(long id) => _open.Find(tunnel => tunnel.Id == id);

    private void Send(SessionMessage message)
    {
        _control.Enqueue(message);
        if (_control.Count > MaxControlMessages)
            session.Close();
        else
            session.TransmitSoon();
    }

    private void End(long id, bool notifies, string reason = "the session has ended")
    {
        if (_opening.Remove(id, out (TaskCompletionSource<Tunnel> Result, TimeSpan) opening))
            opening.Result.TrySetException(new MeshException(MeshErrors.PeerUnreachable, $"cannot connect to member {session.Peer}: {reason}"));
        if (Find(id) is { } tunnel)
        {
            _open.Remove(tunnel);
            tunnel.Close();
            tunnel.Deliver(null);
        }

        if (notifies)
            Send(new SessionMessage.TunnelClose(id));
    }
}
