namespace PeerPigeon.WebRtc;

/// <summary>Carries the datagrams of connections over another transport, unreliably. Members are thread-safe and never block.</summary>
internal interface IPacketRelay
{
    /// <summary>Opens our end of a channel. The other side opens the end <c><paramref name="key"/> ^ 1</c>.</summary>
    IRelayChannel Open(UInt128 key, IRelayReceiver receiver);
}

/// <summary>One end of a relayed channel.</summary>
internal interface IRelayChannel : IDisposable
{
    /// <summary>Sends, or drops, consecutive datagrams of <paramref name="segment"/> bytes each; the last may be shorter.</summary>
    void Send(ReadOnlySpan<byte> datagrams, int segment);

    /// <summary>The channel may be needed, so the transport under it must be checked or reopened. Otherwise an unused one is left silent.</summary>
    /// <param name="isUrgent">Whether the path in use is failing.</param>
    void Prepare(bool isUrgent);
}

/// <summary>Receives from one end of a relayed channel. Called on any thread; must not block.</summary>
internal interface IRelayReceiver
{
    /// <summary>The relay has become usable, for the first time or again.</summary>
    void OnReady();

    /// <summary>Datagrams arrived, laid out as for <see cref="IRelayChannel.Send"/>. The receiver owns the bytes.</summary>
    void OnDatagrams(Memory<byte> datagrams, int segment);
}
