using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Options for sending a stream: metadata for the receiver, chunk size, confirmation and rate limit.</summary>
public sealed record StreamOptions
{
    /// <summary>The default options, with no metadata except the size of a seekable source.</summary>
    public static StreamOptions Default { get; } = new();

    /// <summary>A name for the content, of up to 1,024 characters; the stream is then of kind <c>file</c>.</summary>
    public string? FileName { get; init => field = CheckLength(value, nameof(FileName)); }

    /// <summary>The MIME type of the content, of up to 1,024 characters.</summary>
    public string? MimeType { get; init => field = CheckLength(value, nameof(MimeType)); }

    /// <summary>The size in bytes to declare to the receiver. If null, the remaining length of the source is used when it can seek.</summary>
    /// <remarks>A source that ends before this size fails the stream at both ends with <c>stream_aborted</c>.</remarks>
    public long? TotalSize
    {
        get;
        init => field = value is null or (>= 0 and <= JsonNumber.MaxSafeInteger)
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "the size must be from 0 to 2^53 - 1, or null if it is unknown");
    }

    /// <summary>The chunk size in bytes, 16,384 by default. It is clamped to the range that PeerPigeon 1.1.3 accepts, 4,096 to 65,536.</summary>
    /// <remarks>On a slow WebRTC link to a native peer, chunks are split further, so that messages do not wait long behind them.</remarks>
    public int ChunkSize { get; init; } = 16_384;

    /// <summary>
    /// Whether the call waits until the receiver confirms the content's checksum; true by default. If false, the call completes when
    /// the link has accepted all data, and a later failure is only logged.
    /// </summary>
    /// <remarks>Legacy peers and receivers of older versions do not confirm: see <see cref="SentStream.IsConfirmed"/>.</remarks>
    public bool Confirm { get; init; } = true;

    /// <summary>The maximum send rate in bytes per second. If null, only <c>peerpigeon.stream.max-rate</c> applies.</summary>
    public long? BytesPerSecond
    {
        get;
        init => field = value is null or > 0
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "the rate must be at least 1, or null for no limit");
    }

    // A receiver drops a stream that it cannot parse, and so would never answer.
    private static string? CheckLength(string? value, string name) => value?.Length > ProtocolLimits.MaxTextLength
        ? throw new ArgumentException(
            $"{name} has {value.Length} characters, and the limit is {ProtocolLimits.MaxTextLength}; shorten it", nameof(value))
        : value;
}

/// <summary>The progress of an outgoing stream.</summary>
/// <param name="BytesSent">The number of bytes that the link has accepted.</param>
/// <param name="TotalSize">The total size in bytes; null if unknown.</param>
public readonly record struct StreamProgress(long BytesSent, long? TotalSize);

/// <summary>The result of sending a complete stream.</summary>
/// <param name="StreamId">The stream's id on the link.</param>
/// <param name="Bytes">Its length in bytes.</param>
public sealed record SentStream(string StreamId, long Bytes)
{
    /// <summary>
    /// Whether the receiver confirmed it (<see cref="StreamOptions.Confirm"/>). If false, it is only known that the link accepted it.
    /// </summary>
    public bool IsConfirmed { get; init; }

    /// <summary>The SHA-256 that both sides computed, in lower-case hex; null unless it is confirmed.</summary>
    public string? Sha256 { get; init; }
}
