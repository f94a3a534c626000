using PeerPigeon.Actors.Links;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

public sealed class FrameFragmentsTests
{
    private readonly FrameFragments _fragments = new(new());

    [Fact]
    public void Fragment_has_the_documented_bytes() =>
        Assert.Equal([16, 7, 0, 0, 0, 6, 0, 0, 0, 2, (byte)'c', (byte)'d'], FrameFragments.Encode(7, "abcdef"u8, offset: 2, length: 2));

    [Fact]
    public void Frame_is_reassembled_although_a_fragment_arrives_twice()
    {
        Assert.Null(Take(1, 0));
        Assert.Null(Take(1, 2));
        Assert.Null(Take(1, 2));

        Assert.Equal("abcdef"u8, Take(1, 4)!.Payload.Span);
    }

    [Fact]
    public void Fragments_of_different_frames_or_with_a_gap_are_not_joined()
    {
        Assert.All([Take(1, 0), Take(1, 4), Take(2, 2), Take(2, 4)], Assert.Null);
        Assert.NotNull(Take(3, 0) ?? Take(3, 2) ?? Take(3, 4));
    }

    [Fact]
    public void Frame_above_the_size_limit_is_dropped() => Assert.Null(Take(1, 0, limit: 5) ?? Take(1, 2, limit: 5) ?? Take(1, 4, limit: 5));

    [Fact]
    public void Frames_that_wait_to_be_handled_are_bounded()
    {
        var frame = new byte[1 << 20];

        InboundFrame[] waiting = [.. Enumerable.Range(0, 20).Select(_ => TakeWhole()).OfType<InboundFrame>()];

        Assert.Equal(5, waiting.Length);
        waiting[0].Release();
        Assert.NotNull(TakeWhole());

        InboundFrame? TakeWhole() =>
            _fragments.Take(new(FrameFragments.Encode(0, frame, 0, frame.Length), isBinary: true, owner: null), frame.Length);
    }

    private InboundFrame? Take(byte number, int offset, int limit = 6) =>
        _fragments.Take(new(FrameFragments.Encode(number, "abcdef"u8, offset, length: 2), isBinary: true, owner: null), limit);
}
