using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>
/// The provenance of a bridged message: the <c>bridge</c> field of a frame that a bridge republished. Legacy peers forward it unchanged.
/// </summary>
/// <remarks>
/// <code>"bridge":{"message":ID,"origin":PEER,"network":NAME,"proven":BOOL,"bridges":[PEER,…],"grant":TEXT}</code>
/// The frame's signature covers this field. All its values are claims by the last bridge.
/// </remarks>
/// <param name="Message">The id of the original frame. It is the same in every copy that any bridge makes.</param>
/// <param name="Origin">The peer that originally sent the message.</param>
/// <param name="Network">The network in which it was originally sent.</param>
/// <param name="Proven">Whether the first bridge saw the origin's valid signature.</param>
/// <param name="Bridges">The bridges it passed, in order, each by its id in the destination network. The last is the frame's origin.</param>
/// <param name="Grant">The grant of the frame's network, as <see cref="BridgeGrant"/> writes it.</param>
internal sealed record BridgeTrail(FrameId Message, PeerId Origin, NetworkName Network, bool Proven, ImmutableArray<PeerId> Bridges, string Grant)
{
    /// <summary>The maximum number of bridges that a message may pass. A longer trail is rejected.</summary>
    public const int MostBridges = 8;

    private static readonly JsonFieldNames Names = new("message", "origin", "network", "proven", "bridges", "grant");

    /// <summary>Parses the value of the <c>bridge</c> field.</summary>
    public static bool TryRead(RawJson value, [NotNullWhen(true)] out BridgeTrail? trail, out Rejection rejection)
    {
        trail = null;
        if (value.Kind != RawJsonKind.Object)
        {
            rejection = new(RejectReason.WrongType, $"bridge is a JSON {value.Kind}, not an object");
            return false;
        }

        var fields = new JsonFieldReader(value, Names, stackalloc JsonSlice[Names.Count]);
        if (!FrameId.TryParse(Encoding.UTF8.GetBytes(fields.Text("message", FrameId.TextLength)), out FrameId message))
            fields.Refuse(RejectReason.BadValue, $"message must be {FrameId.TextLength} lower-case hexadecimal characters");
        PeerId origin = fields.Peer("origin");
        NetworkName? network = fields.OptionalNetwork("network");
        if (network is null)
            fields.Refuse(RejectReason.MissingMember, "network is missing");
        bool proven = fields.IsTrue("proven");
        ImmutableArray<PeerId> bridges = fields.Peers("bridges", MostBridges);
        if (bridges.IsEmpty)
            fields.Refuse(RejectReason.MissingMember, "bridges is missing or empty");
        string grant = fields.Text("grant", BridgeGrant.MaxLength);
        if (!fields.Done(out rejection))
            return false;
        trail = new(message, origin, network!.Value, proven, bridges, grant);
        return true;
    }

    /// <summary>Writes the field and returns the location of its value.</summary>
    internal JsonSlice Write(ref JsonOutput output)
    {
        output.Name("bridge"u8);
        int start = output.Written.Length;
        output.Open('{');
        output.Text("message"u8, Message.ToString());
        output.Peer("origin"u8, Origin);
        output.Text("network"u8, Network.WireName);
        output.Boolean("proven"u8, Proven);
        output.Peers("bridges"u8, Bridges);
        output.Text("grant"u8, Grant);
        output.Close('}');
        return new(start, output.Written.Length - start, RawJsonKind.Object, Escaped: false);
    }
}
