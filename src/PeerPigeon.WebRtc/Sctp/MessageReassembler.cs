namespace PeerPigeon.WebRtc;

/// <summary>
/// Reassembles messages from in-sequence DATA chunks. The fragments of a message have consecutive TSNs, so one buffer serves all streams.
/// </summary>
internal sealed class MessageReassembler(SctpOptions options, AssociationContext context, ReceiveWindow window, IncomingStreams streams)
{
    private byte[] _buffer = [];
    private ReceivedChunk _begin;
    private int _length;
    private bool _hasBegun;
    private int _usualLength;

    /// <summary>The bytes of the message that has begun.</summary>
    public int Length => _length;

    /// <summary>Takes the next chunk in sequence.</summary>
    /// <param name="owned">The same bytes as an array, if it may be handed over without a copy.</param>
    public void Take(in ReceivedChunk chunk, ReadOnlySpan<byte> payload, byte[]? owned)
    {
        if (chunk.Begins)
            Drop();
        if (chunk.Begins && chunk.Ends)
        {
            if (IsTooLong(payload.Length))
                return;
            streams.Take(chunk, owned ?? Copy(payload));
            return;
        }

        if (chunk.Begins)
        {
            _hasBegun = true;
            _begin = chunk;
        }
        else if (!_hasBegun || chunk.Stream != _begin.Stream || chunk.Ssn != _begin.Ssn || chunk.Unordered != _begin.Unordered)
        {
            Drop();
            return;
        }

        if (IsTooLong((long)_length + payload.Length))
            return;
        Append(payload);
        if (chunk.Ends)
            streams.Take(_begin, Finish());
    }

    /// <summary>Ends the association if a message of <paramref name="bytes"/> is longer than allowed.</summary>
    public bool IsTooLong(long bytes)
    {
        if (bytes <= options.MaxMessageBytes)
            return false;
        Refuse();
        return true;
    }

    /// <summary>Forgets the message that has begun.</summary>
    public void Drop()
    {
        window.Free(_length);
        _length = 0;
        _hasBegun = false;
    }

    /// <summary>Gives memory back while no message has begun.</summary>
    public void Trim()
    {
        if (!_hasBegun)
            _buffer = [];
    }

    // Messages of one channel tend to have the same length, and a buffer of exactly that length is delivered without another copy.
    private void Append(ReadOnlySpan<byte> payload)
    {
        int needed = _length + payload.Length;
        if (needed > _buffer.Length)
        {
            int grown = _length == 0 ? Math.Max(needed, _usualLength) : Math.Min(options.MaxMessageBytes, Math.Max(needed, 2 * _buffer.Length));
            byte[] buffer = GC.AllocateUninitializedArray<byte>(grown);
            _buffer.AsSpan(0, _length).CopyTo(buffer);
            _buffer = buffer;
        }

        payload.CopyTo(_buffer.AsSpan(_length));
        _length = needed;
        window.Hold(payload.Length);
    }

    // Separate from the length check, which runs for every message and must stay small enough to be inlined.
    private void Refuse() => context.AbortForViolation($"a message exceeds max-message-size {options.MaxMessageBytes}");

    private byte[] Finish()
    {
        byte[] message = _buffer;
        if (_length == message.Length)
            _buffer = [];
        else
            message = Copy(message.AsSpan(0, _length));
        _usualLength = _length;
        Drop();
        return message;
    }

    private static byte[] Copy(ReadOnlySpan<byte> bytes)
    {
        byte[] copy = GC.AllocateUninitializedArray<byte>(bytes.Length);
        bytes.CopyTo(copy);
        return copy;
    }
}
