using PeerPigeon.WebRtc;

namespace PeerPigeon.Bench;

/// <summary>What <c>bench</c> was asked for.</summary>
/// <param name="Seconds">How long each figure is measured.</param>
/// <param name="Quick">One short round: it shows that everything works.</param>
/// <param name="Sockets">One kind of sockets only; null for segmented and plain.</param>
/// <param name="Chromium">Whether to measure with Chromium too, where it is found.</param>
/// <param name="Processes">Of how many processes a hub is.</param>
/// <param name="Json">JSON Lines.</param>
internal sealed record BenchArguments(double Seconds, bool Quick, DatagramSocketKind? Sockets, bool Chromium, int Processes, bool Json);
