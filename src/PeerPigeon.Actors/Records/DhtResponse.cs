using System.Runtime.InteropServices;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>A member's response to a DHT request.</summary>
/// <param name="Originator">The peer to penalize if the response is invalid; null if unknown.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct DhtResponse(RecordMessage Message, PeerId? Originator);
