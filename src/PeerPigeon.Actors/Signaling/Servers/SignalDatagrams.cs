using System.Buffers;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Signaling;

/// <summary>Encrypts a signal into datagrams, and reassembles those of others (docs/internals/protocol.md, "Signals without a hub").</summary>
internal sealed class SignalDatagrams(PeerId self, NetworkCipher cipher)
{
    private const int FragmentBytes = 1024, MaxFragments = 16, MaxIncomplete = 256;

    private static readonly SignalKind[] Kinds = [SignalKind.Ping, SignalKind.Pong, SignalKind.Offer, SignalKind.Answer, SignalKind.IceCandidate];

    private readonly TwoGenerationDictionary<(PeerIdentity From, long Number), ReadOnlyMemory<byte>[]> _incomplete = new(MaxIncomplete);

    /// <param name="to">The only peer that can decrypt them.</param>
    /// <param name="number">Distinguishes its fragments from those of the sender's other signals.</param>
    /// <returns>None if it is of another kind, or too large.</returns>
    public IEnumerable<byte[]> Encode(PeerId to, SignalKind kind, RawJson data, long number)
    {
        int code = Array.IndexOf(Kinds, kind);
        int count = Math.Max(1, (data.Utf8.Length + FragmentBytes - 1) / FragmentBytes);
        for (var index = 0; code >= 0 && count <= MaxFragments && index < count; index++)
        {
            var output = new ArrayBufferWriter<byte>();
            output.WritePeer(self);
            output.WriteNumber(code);
            output.WriteNumber(number);
            output.WriteNumber(index);
            output.WriteNumber(count);
            output.Write(data.Utf8.Span[(index * FragmentBytes)..Math.Min((index + 1) * FragmentBytes, data.Utf8.Length)]);
            yield return cipher.Seal(output.WrittenSpan, AssociatedData(to));
        }
    }

    /// <returns>Null unless the datagram is genuine, and completes a signal.</returns>
    public SignalMessage? Decode(byte[] datagram)
    {
        if (!cipher.TryOpen(datagram, AssociatedData(self), out byte[]? opened))
            return null;
        var fields = new BinaryFieldReader(opened);
        PeerId from = fields.ReadPeer();
        SignalKind kind = Kinds[fields.ReadNumber(Kinds.Length - 1)];
        long number = fields.ReadNumber();
        long index = fields.ReadNumber(MaxFragments);
        long count = fields.ReadNumber(MaxFragments);
        if (fields.HasFailed || index >= count)
            return null;
        if (kind is SignalKind.Ping or SignalKind.Pong)
            return SignalMessage.Create(kind) with { From = from };
        if (!_incomplete.TryGetValue((from, number), out ReadOnlyMemory<byte>[]? fragments) || fragments.Length != count)
        {
            fragments = new ReadOnlyMemory<byte>[count];
            _incomplete.Set((from, number), fragments);
        }

        if (!fragments[index].IsEmpty)
            return null;
        fragments[index] = fields.Remaining;
        return !Array.Exists(fragments, fragment => fragment.IsEmpty)
            && RawJson.TryParse(fragments.SelectMany(fragment => fragment.ToArray()).ToArray(), ProtocolLimits.Default, out RawJson data, out _)
                ? SignalMessage.Create(kind, data) with { From = from }
                : null;
    }

    private static string AssociatedData(PeerIdentity to) => $"datagram\n{to}";
}
