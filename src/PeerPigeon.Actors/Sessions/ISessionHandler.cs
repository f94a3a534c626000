using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Sessions;

/// <summary>The protocol above one end of a session. It is called on the session's actor.</summary>
internal interface ISessionHandler
{
    /// <summary>Whether it has no work in progress, so that the session may time out.</summary>
    bool IsIdle { get; }

    /// <summary>The size of the messages that wait to be taken. A server's count towards the memory limit of all sessions.</summary>
    long QueuedBytes => 0;

    /// <summary>Whether a leaving peer also waits for what it sends next. Otherwise a flush covers only what is queued.</summary>
    bool ExtendsFlush => false;

    /// <summary>Takes the next message when the window has room. After null, call <see cref="Session.TransmitSoon"/> when there is more.</summary>
    /// <param name="segment">The number of the segment in which the message will begin.</param>
    SessionMessage? TakeNext(long segment);

    /// <summary>Like <see cref="TakeNext"/>, for messages that may wait for all other traffic of this peer.</summary>
    SessionMessage? TakeBulk() => null;

    /// <summary>Receives each message once and in order, with the local time at which it was sent.</summary>
    void OnMessage(SessionMessage message, MonotonicTime sentAt);

    void OnClosed();
}

/// <summary>The protocol above a <see cref="ClientSession"/>.</summary>
internal interface ISessionClient : ISessionHandler
{
    /// <summary>Whether the server is a member. Otherwise the session's timers stop until <see cref="Session.Wake"/> is called.</summary>
    bool IsPresent { get; }

    /// <summary>Whether a silent server should be probed.</summary>
    bool AwaitsReplies { get; }

    /// <summary>All segments up to this one were acknowledged.</summary>
    void OnAcknowledged(long segment);

    /// <summary>The server has accepted the session, or <see cref="ClientSession.Retries"/> has risen.</summary>
    void OnHealthChanged();
}

/// <summary>The protocol above a <see cref="ServerSession"/>.</summary>
internal interface ISessionServer : ISessionHandler
{
    /// <summary>Whether the application has not finished with some of the client's messages.</summary>
    bool HasWork { get; }

    /// <summary>Called at the deadlines that were given to <see cref="Session.IsDue"/>, and possibly earlier.</summary>
    void OnTimer();
}

/// <summary>Decides whether this peer accepts sessions in a network, and what serves them.</summary>
internal interface ISessionAcceptor
{
    /// <summary>The <see cref="MemberProfile.Run"/> of this process, or null if it accepts no sessions.</summary>
    long? Run { get; }

    /// <summary>Passes a tunnel that a client has opened to its listener.</summary>
    /// <exception cref="MeshException">It is refused.</exception>
    Tunnel Accept(ServerSession session, long id, string service);

    ISessionServer Serve(ServerSession session);
}
