namespace PeerPigeon.Transport;

/// <summary>A link whose remote may change the session while it is open: a browser that starts or stops media.</summary>
internal interface IRenegotiable
{
    /// <summary>Takes another offer; media is declined, the channel stays as it is.</summary>
    /// <param name="sdp">The remote's new description.</param>
    /// <param name="answered">Gets the SDP of the answer, from any thread and never from within this call; in the order of the offers.</param>
    /// <returns>Null on success. Otherwise the reason for refusing the offer, and the connection is unchanged.</returns>
    string? Renegotiate(string sdp, Action<string> answered);
}
