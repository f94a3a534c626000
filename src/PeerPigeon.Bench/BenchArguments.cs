using PeerPigeon.WebRtc;

namespace PeerPigeon.Bench;

/// <summary>The parsed arguments of <c>pigeon bench</c>.</summary>
/// <param name="Seconds">How long each figure is measured.</param>
/// <param name="Quick">Whether to run one short round, as a smoke test.</param>
/// <param name="Sockets">The only socket type to measure; null for segmented and plain.</param>
/// <param name="Chromium">Whether to measure with Chromium too, where it is found.</param>
/// <param name="Processes">The number of processes in the hub's cluster.</param>
/// <param name="Json">Whether to write JSON Lines.</param>
internal sealed record BenchArguments(double Seconds, bool Quick, DatagramSocketKind? Sockets, bool Chromium, int Processes, bool Json);
