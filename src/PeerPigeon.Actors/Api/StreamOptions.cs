namespace PeerPigeon.Actors;

/// <summary>Options for sending a stream: metadata for the receiver, chunk size, confirmation and rate limit.</summary>
public sealed record StreamOptions
{
    /// <summary>The default options, with no metadata except the size of a seekable source.</summary>
    public static StreamOptions Default { get; } = new();

    /// <summary>A name for the content; the stream is then of kind <c>file</c>.</summary>
    public string? FileName { get; init; }

    /// <summary>The MIME type of the content.</summary>
    public string? MimeType { get; init; }

    /// <summary>The size in bytes to declare to the receiver. If null, the remaining length of the source is used when it can seek.</summary>
    public long? TotalSize { get; init; }

    /// <summary>The chunk size in bytes, 16,384 by default. It is clamped to the range that PeerPigeon 1.1.3 accepts, 4,096 to 65,536.</summary>
    /// <remarks>On a slow WebRTC link to a native peer, chunks are split further, so that messages do not wait long behind them.</remarks>
    public int ChunkSize { get; init; } = 16_384;

    /// <summary>
    /// Whether the call waits until the receiver confirms the content's checksum. By default it completes when the link has accepted all data.
    /// </summary>
    /// <remarks>Receivers of older versions do not confirm: see <see cref="SentStream.IsConfirmed"/>.</remarks>
    public bool Confirm { get; init; }

    /// <summary>The maximum send rate in bytes per second. If null, only <c>peerpigeon.stream.max-rate</c> applies.</summary>
    public long? BytesPerSecond
    {
        get;
        init => field = value is null or > 0
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "the rate must be at least 1, or null for no limit");
    }
}

/// <summary>The progress of an outgoing stream.</summary>
/// <param name="BytesSent">The number of bytes that the link has accepted.</param>
/// <param name="TotalSize">The total size in bytes; null if unknown.</param>
public readonly record struct StreamProgress(long BytesSent, long? TotalSize);

/// <summary>The result of sending a complete stream.</summary>
/// <param name="StreamId">The stream's id on the link.</param>
/// <param name="Bytes">Its length in bytes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SentStream(string StreamId, long Bytes)
{
    /// <summary>
    /// Whether the receiver confirmed it (<see cref="StreamOptions.Confirm"/>). If false, it is only known that the link accepted it.
    /// </summary>
    public bool IsConfirmed { get; init; }

    /// <summary>The SHA-256 that both sides computed, in lower-case hex; null unless it is confirmed.</summary>
    public string? Sha256 { get; init; }
}
