namespace PeerPigeon.WebRtc;

/// <summary>The result of sending a message on a data channel.</summary>
public enum DataSend
{
    /// <summary>Accepted: it is sent in order, unless the connection closes.</summary>
    Sent,

    /// <summary>
    /// Rejected: it would exceed <see cref="RtcOptions.SendLimit"/>. Retry after <see cref="IPeerConnectionObserver.OnBufferedLow"/>.
    /// </summary>
    Full,

    /// <summary>Rejected: the channel is closed or not open yet.</summary>
    Closed,

    /// <summary>Rejected: larger than the remote peer accepts (<see cref="DataChannel.MaxMessageBytes"/>).</summary>
    TooLarge,
}
