namespace PeerPigeon.WebRtc;

/// <summary>The result of <see cref="SctpAssociation.TrySend"/>.</summary>
internal enum SctpSend
{
    /// <summary>Accepted. The association owns the bytes until they are acknowledged or abandoned.</summary>
    Sent,

    /// <summary>
    /// Rejected: <see cref="SctpOptions.SendLimit"/> or <see cref="SctpOptions.SendMessages"/> is reached; wait for
    /// <see cref="ISctpObserver.OnBufferedLow"/>.
    /// </summary>
    Full,

    /// <summary>Rejected: the association is closed or closing.</summary>
    Closed,

    /// <summary>Rejected: longer than <see cref="SctpOptions.RemoteMaxMessageBytes"/>.</summary>
    TooLarge,
}

/// <summary>The ordering and reliability of a message; the default is ordered and reliable.</summary>
/// <param name="Unordered">Whether it may overtake and be overtaken.</param>
/// <param name="MaxRetransmits">How often it is sent again before it is given up; null never gives up.</param>
/// <param name="LifetimeMilliseconds">How long it may be tried before it is given up; null never gives up.</param>
internal readonly record struct SctpDelivery(bool Unordered = false, int? MaxRetransmits = null, int? LifetimeMilliseconds = null);

/// <summary>The state of an association (RFC 9260 section 4).</summary>
internal enum SctpState
{
    /// <summary>Not started, or ended.</summary>
    Closed,

    /// <summary>INIT sent.</summary>
    CookieWait,

    /// <summary>COOKIE-ECHO sent.</summary>
    CookieEchoed,

    /// <summary>Open both ways.</summary>
    Established,

    /// <summary>Asked to shut down; what is queued goes out first.</summary>
    ShutdownPending,

    /// <summary>SHUTDOWN sent.</summary>
    ShutdownSent,

    /// <summary>The other side shuts down; what is queued here goes out first.</summary>
    ShutdownReceived,

    /// <summary>SHUTDOWN-ACK sent.</summary>
    ShutdownAckSent,
}
