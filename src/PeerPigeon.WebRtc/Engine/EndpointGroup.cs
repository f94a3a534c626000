namespace PeerPigeon.WebRtc;

/// <summary>What the endpoints of one peer share, so that their connections recognize each other's queue and probe at the same times.</summary>
internal sealed class EndpointGroup(TimeProvider time)
{
    /// <summary>The timestamp from which the endpoints count their time.</summary>
    public long Began { get; } = time.GetTimestamp();

    public LineLoad Load { get; } = new();
}
