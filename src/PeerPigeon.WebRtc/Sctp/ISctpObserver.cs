namespace PeerPigeon.WebRtc;

/// <summary>Receives the events of an SCTP association, synchronously from within its methods. It may call back into the association.</summary>
internal interface ISctpObserver
{
    /// <summary>The association is established.</summary>
    void OnEstablished();

    /// <summary>
    /// A complete message, in a new array of exact size that the observer owns. Call <see cref="SctpAssociation.Release"/> when it is consumed.
    /// </summary>
    void OnMessage(ushort stream, uint ppid, ReadOnlyMemory<byte> message);

    /// <summary>The peer has reset one of its outgoing streams.</summary>
    void OnIncomingReset(ushort stream);

    /// <summary>A reset that <see cref="SctpAssociation.ResetStream"/> asked for is done.</summary>
    void OnOutgoingReset(ushort stream);

    /// <summary>Buffered bytes fell to <see cref="SctpOptions.BufferedLow"/> after they were above it.</summary>
    void OnBufferedLow();

    /// <summary>The association has ended. Called once.</summary>
    /// <param name="failure">The failure reason; null after a graceful or local close.</param>
    void OnClosed(string? failure);
}
