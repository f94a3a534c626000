namespace PeerPigeon.Actors;

/// <summary>What the receiver is told about a stream, and how it is cut.</summary>
public sealed record StreamOptions
{
    /// <summary>Nothing told but what the source itself knows.</summary>
    public static StreamOptions Default { get; } = new();

    /// <summary>A name for the content; the stream is then of kind <c>file</c>.</summary>
    public string? FileName { get; init; }

    /// <summary>What is in it.</summary>
    public string? MimeType { get; init; }

    /// <summary>Bytes that will come; null: what is left of the source, if it can seek.</summary>
    public long? TotalSize { get; init; }

    /// <summary>Bytes in one chunk, default 16,384; brought into 4,096 to 65,536, which is what 1.1.3 takes.</summary>
    public int ChunkSize { get; init; } = 16_384;

    /// <summary>Whether the call waits until the receiver confirms the content by its checksum. Default: until the link has taken it.</summary>
    /// <remarks>A receiver of an older version confirms nothing: see <see cref="SentStream.IsConfirmed"/>.</remarks>
    public bool Confirm { get; init; }

    /// <summary>Bytes a second that the stream sends at most; null: no limit but <c>peerpigeon.stream.max-rate</c>.</summary>
    public long? BytesPerSecond
    {
        get;
        init => field = value is null or > 0 ? value : throw new ArgumentOutOfRangeException(nameof(value), value, "a rate is at least 1; null is none");
    }
}

/// <summary>How far a stream is.</summary>
/// <param name="BytesSent">Bytes that the link took.</param>
/// <param name="TotalSize">Of so many; null if nobody knows.</param>
public readonly record struct StreamProgress(long BytesSent, long? TotalSize);

/// <summary>A stream that was sent whole.</summary>
/// <param name="StreamId">Its name on the link.</param>
/// <param name="Bytes">Its length.</param>
public sealed record SentStream(string StreamId, long Bytes)
{
    /// <summary>Whether the receiver confirmed it (<see cref="StreamOptions.Confirm"/>). Otherwise only the link has taken it.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>The SHA-256 that both sides computed, in lower-case hex; null unless it is confirmed.</summary>
    public string? Sha256 { get; init; }
}
