using System.Text;

namespace PeerPigeon.Simulation;

/// <summary>Checks that no legacy peer is sent a frame whose type or subtype only native peers understand.</summary>
internal sealed class NothingForeign(SimulatedWorld world, Findings findings) : Checker(world, findings)
{
    public override void LinkSent(in ObservedFrame observed)
    {
        if (observed.Receiver is not LegacyPeer || observed.IsBinary)
            return;
        ReadOnlySpan<byte> bytes = observed.Payload.Span;
        if (Starts(bytes, "\"type\":\"pigeon"u8) || Starts(bytes, "\"subtype\":\"pigeon-"u8))
            Report(
                $"foreign {observed.Sender.Id} {observed.Receiver.Id}",
                $"{observed.Sender.Id} sends the 1.1.3 peer {observed.Receiver.Id} an unsupported frame: {Encoding.UTF8.GetString(bytes[..Math.Min(bytes.Length, 200)])}");
    }

    // Native peers write type and subtype at the start of a frame. The content after that is arbitrary.
    private static bool Starts(ReadOnlySpan<byte> frame, ReadOnlySpan<byte> member) => frame[..Math.Min(frame.Length, 120)].IndexOf(member) >= 0;
}
