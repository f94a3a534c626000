using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors;

/// <summary>The settings under <c>peerpigeon.stream</c>.</summary>
/// <param name="Incoming">Streams that one neighbour may send at once.</param>
/// <param name="Outgoing">Streams that may be sent to one neighbour at once.</param>
/// <param name="MaxBytes">The maximum size of an incoming stream, in bytes.</param>
/// <param name="ReadTimeout">How long the application may leave a stream unread.</param>
internal sealed record StreamSettings(int Incoming, int Outgoing, long MaxBytes, TimeSpan ReadTimeout)
{
    /// <summary>How long a stream waits for a new link, or for an acknowledgement.</summary>
    internal TimeSpan ResumeTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Bytes a second of all outgoing streams; 0: no limit.</summary>
    internal long MaxRate { get; init; }

    /// <summary>Links only for streams, in each direction.</summary>
    internal int Links { get; init; } = 16;

    /// <summary>How long such a link stays open without a stream.</summary>
    internal TimeSpan LinkIdle { get; init; } = TimeSpan.FromSeconds(30);

    internal static StreamSettings Read(SettingsReader read) => new(
        read.Count("stream.incoming", 0, 1024),
        read.Count("stream.outgoing", 0, 1024),
        read.Size("stream.max-bytes", 1, 1L << 50),
        read.Time("stream.patience"))
    {
        ResumeTimeout = read.Time("stream.resume-timeout"),
        MaxRate = read.Size("stream.max-rate", 0, 1L << 40),
        Links = read.Count("stream.links", 0, 1024),
        LinkIdle = read.Time("stream.link-idle"),
    };
}
