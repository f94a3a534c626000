namespace PeerPigeon.Protocol;

/// <summary>The locations, in an encoded gossip frame, of the fields that are parsed lazily or rewritten.</summary>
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
