using System.Buffers.Binary;
using PeerPigeon.Actors.Common;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Links;

/// <summary>Splits a large text frame into binary frames, so that other frames can pass between them, and reassembles it.</summary>
/// <remarks>Only datagrams are split, one at a time on a link. An incomplete one is dropped, and its protocol repeats it.</remarks>
/// <param name="counters">Counts the headers, and what is dropped.</param>
internal sealed class FrameFragments(MeshCounters counters)
{
    public const int HeaderBytes = 10;

    // Neither JSON nor a session packet begins with it. The frame's number, its length and the fragment's offset follow.
    private const byte Marker = 16;

    // The link's receive window counts only the last fragment of a frame, so the frames that wait to be handled need a limit of their own.
    private const long MaxUnreleasedBytes = 4 << 20;

    private byte[]? _frame;
    private byte _number;
    private int _received;
    private long _unreleased;

    public static bool IsFragment(ReadOnlySpan<byte> frame) => frame is [Marker, ..] && frame.Length > HeaderBytes;

    public static byte[] Encode(byte number, ReadOnlySpan<byte> frame, int offset, int length)
    {
        var fragment = new byte[HeaderBytes + length];
        fragment[0] = Marker;
        fragment[1] = number;
        BinaryPrimitives.WriteInt32BigEndian(fragment.AsSpan(2), frame.Length);
        BinaryPrimitives.WriteInt32BigEndian(fragment.AsSpan(6), offset);
        frame.Slice(offset, length).CopyTo(fragment.AsSpan(HeaderBytes));
        return fragment;
    }

    /// <summary>Takes a fragment, and returns the text frame that it completes, if any.</summary>
    public InboundFrame? Take(InboundFrame fragment, int maxFrameBytes)
    {
        counters.Traffic.CountReceived(TrafficPurpose.Upkeep, HeaderBytes);
        if (!TryAppend(fragment.Payload.Span, maxFrameBytes) || _frame is not { } frame || _received < frame.Length)
        {
            fragment.Release();
            return null;
        }

        _frame = null;
        Interlocked.Add(ref _unreleased, frame.Length);
        return new(frame, isBinary: false, new Owner(this, fragment));
    }

    /// <summary>Returns the text frame that a packed frame stands for, or null. It counts against the same limit as reassembled frames.</summary>
    public InboundFrame? Unpack(InboundFrame packed, int maxFrameBytes)
    {
        if (Volatile.Read(ref _unreleased) > MaxUnreleasedBytes || PackedFrames.TryUnpack(packed.Payload, maxFrameBytes) is not { } text)
        {
            counters.Drop(DropReason.InvalidContent);
            packed.Release();
            return null;
        }

        Interlocked.Add(ref _unreleased, text.Length);
        return new(text, isBinary: false, new Owner(this, packed));
    }

    public void Clear() => _frame = null;

    private bool TryAppend(ReadOnlySpan<byte> fragment, int maxFrameBytes)
    {
        int length = BinaryPrimitives.ReadInt32BigEndian(fragment[2..]);
        int offset = BinaryPrimitives.ReadInt32BigEndian(fragment[6..]);
        ReadOnlySpan<byte> bytes = fragment[HeaderBytes..];
        bool hasValidLength = length >= bytes.Length && length <= maxFrameBytes;
        if (offset == 0 && hasValidLength && Volatile.Read(ref _unreleased) <= MaxUnreleasedBytes)
        {
            _frame = GC.AllocateUninitializedArray<byte>(length);
            _number = fragment[1];
            _received = 0;
        }

        bool isNextFragment = fragment[1] == _number && offset == _received;
        if (_frame?.Length != length || !isNextFragment || bytes.Length > length - offset)
        {
            counters.Drop(DropReason.InvalidContent);
            return false;
        }

        bytes.CopyTo(_frame.AsSpan(offset));
        _received += bytes.Length;
        return true;
    }

    private sealed class Owner(FrameFragments fragments, InboundFrame last) : IFrameOwner
    {
        public void OnReleased(InboundFrame frame)
        {
            Interlocked.Add(ref fragments._unreleased, -frame.Payload.Length);
            last.Release();
        }
    }
}
