namespace PeerPigeon.WebRtc;

/// <summary>The basic STUN server of RFC 8489 §12: answers a Binding request with the address that it came from.</summary>
internal static class StunResponder
{
    /// <summary>Bytes that a buffer for the response must have. A response is at most 2.2 times as long as its request.</summary>
    public const int MaxResponseBytes = Stun.HeaderBytes + 24 + 8;

    /// <summary>Writes the response to a datagram.</summary>
    /// <returns>Its length; 0 if the datagram is not a Binding request that this server understands.</returns>
    public static int Respond(ReadOnlySpan<byte> datagram, UdpAddress from, Span<byte> response)
    {
        if (!StunReader.TryParse(datagram, out StunReader request) || request.Class != StunClass.Request || request.Method != StunMethod.Binding
            || request.FindUnknown(stackalloc ushort[1]) > 0)
            return 0;
        var writer = new StunWriter(response, StunMethod.Binding, StunClass.Success, request.Transaction);
        writer.XorAddress(StunAttribute.XorMappedAddress, from);
        if (request.HasFingerprint)
            writer.Fingerprint();
        return writer.Length;
    }
}
