namespace PeerPigeon.WebRtc;

/// <summary>Receives the events of a <see cref="PeerSession"/>, synchronously from within its methods.</summary>
internal interface IPeerSessionObserver
{
    /// <summary>Channels can be opened.</summary>
    void OnReady(long now);

    /// <summary>The remote peer opens a channel; returns the object that represents it.</summary>
    DataChannel OnChannelOffered(string label, string protocol);

    /// <summary>A channel is open both ways.</summary>
    void OnChannelOpen(DataChannel channel);

    /// <summary>A message arrived; the observer owns its bytes.</summary>
    void OnMessage(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary);

    /// <summary>A channel is closed both ways.</summary>
    void OnChannelClosed(DataChannel channel);

    /// <summary>The session closed. Called once.</summary>
    void OnClosed(string reason);
}
