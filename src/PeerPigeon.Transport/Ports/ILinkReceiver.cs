namespace PeerPigeon.Transport;

/// <summary>Receives a link's frames. Calls are sequential, in order and on the link's thread; an implementation must not block.</summary>
internal interface ILinkReceiver
{
    /// <summary>A frame arrived. The receiver owns it from now on and releases it once it is done with it.</summary>
    void OnFrame(InboundFrame frame);

    /// <summary>The link was closed by either side. Called exactly once, after the last <see cref="OnFrame"/>.</summary>
    /// <param name="reason">For logs; the text may come from the remote peer.</param>
    void OnClosed(string reason);
}

/// <summary>Implemented by links, to be notified when a received frame is released.</summary>
internal interface IFrameOwner
{
    /// <summary>Called once per frame, from any thread.</summary>
    void OnReleased(InboundFrame frame);
}

/// <summary>
/// A received frame. The link stops reading while the unreleased bytes exceed its receive window, so the component that finally delivers, forwards or
/// drops the frame must release it.
/// </summary>
/// <remarks>The payload stays valid and unchanged after release, so slices of it may be kept; release is about flow, not memory.</remarks>
internal sealed class InboundFrame
{
    private IFrameOwner? _owner;

    /// <summary>Creates a frame; called by link implementations.</summary>
    /// <param name="payload">The bytes, which must not be modified afterwards.</param>
    /// <param name="isBinary">False for text.</param>
    /// <param name="owner">The link that counts unreleased bytes; null if there is no flow control.</param>
    public InboundFrame(ReadOnlyMemory<byte> payload, bool isBinary, IFrameOwner? owner)
    {
        Payload = payload;
        IsBinary = isBinary;
        _owner = owner;
    }

    /// <summary>The payload. Text is known to be well-formed UTF-8 only on links that validate it.</summary>
    public ReadOnlyMemory<byte> Payload { get; }

    /// <summary>False for text.</summary>
    public bool IsBinary { get; }

    /// <summary>Returns the frame's bytes to the receive window. It is thread-safe and idempotent.</summary>
    public void Release() => Interlocked.Exchange(ref _owner, null)?.OnReleased(this);
}
