namespace PeerPigeon.Actors;

/// <summary>The bytes that a mesh has sent and received since it started, by purpose.</summary>
/// <remarks>
/// It counts the frames of all links, open or closed, and the messages of the hub connection. Packet headers, link handshakes, and the transport's
/// own acknowledgements, retransmissions and keepalives are not included.
/// </remarks>
/// <param name="Own">Messages, requests, records, documents and streams that this peer originates or is a recipient of.</param>
/// <param name="Forwarding">Frames that this peer carries for others, including the onward copies of a broadcast.</param>
/// <param name="Upkeep">Membership, beacons, searches, frame ids, acknowledgements, comparisons and signalling.</param>
public readonly record struct MeshTraffic(TrafficBytes Own, TrafficBytes Forwarding, TrafficBytes Upkeep);

/// <summary>The byte counts of one purpose in <see cref="MeshTraffic"/>.</summary>
/// <param name="Sent">Bytes sent.</param>
/// <param name="Received">Bytes received.</param>
public readonly record struct TrafficBytes(long Sent, long Received);
