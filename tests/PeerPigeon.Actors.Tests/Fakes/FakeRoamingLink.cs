using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>A link whose path a test controls.</summary>
internal sealed class FakeRoamingLink(FakeLink link) : ILink, IRoamingLink
{
    public bool IsRecovering { get; set; }

    public bool IsRelayed { get; set; }

    public int PathChanges { get; set; }

    public TimeSpan? RoundTrip { get; set; }

    public TimeSpan QueueDelay { get; set; }

    public long FrameProgress { get; set; }

    public PeerId Local => link.Local;

    public PeerId Remote => link.Remote;

    public NetworkName Network => link.Network;

    public string Kind => link.Kind;

    public bool IsProven => link.IsProven;

    public long PendingBytes => link.PendingBytes;

    public long BytesIn => link.BytesIn;

    public long BytesOut => link.BytesOut;

    public void OnCandidates(RawJson data) => throw new NotSupportedException();

    public void Start(ILinkReceiver receiver) => link.Start(receiver);

    public SendOutcome TrySend(LinkFrame frame) => link.TrySend(frame);

    public void Close(string reason) => link.Close(reason);
}
