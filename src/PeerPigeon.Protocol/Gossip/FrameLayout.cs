namespace PeerPigeon.Protocol;

/// <summary>Where the parts of an encoded gossip frame stand that are read late or re-written.</summary>
internal struct FrameLayout
{
    public JsonSlice Id;
    public JsonSlice Ttl;
    public JsonSlice Path;
    public JsonSlice Signature;
    public JsonSlice Message;
    public JsonSlice Bridge;
    public JsonSlice Salt;
    public JsonSlice Sequence;
}
