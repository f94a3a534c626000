using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Messaging;

/// <summary>The settings under <c>peerpigeon.messaging</c>, as documented in <c>reference.conf</c>.</summary>
internal sealed record MessagingSettings(
    long BacklogBytes, TimeSpan BacklogAge, long ReceiveBytes, int PendingRequests, int Sessions, int Links, TimeSpan LinkIdle)
{
    /// <summary>The smallest limit of a buffer, which still holds the largest message.</summary>
    public const long MinBytes = 2 * Protocol.TopicPayload.MaxBytes;

    public bool Compresses { get; init; } = true;

    /// <summary>The limit of running handlers in all meshes of a host; 0 if there is none.</summary>
    public int HostHandlers { get; init; }

    public static MessagingSettings Default => field ??= SettingsReader.Of(MeshSettings.Reference).Parse(Read);

    public static MessagingSettings Read(SettingsReader read) => new(
        read.Size("messaging.backlog-bytes", MinBytes, 1L << 40),
        read.Time("messaging.backlog-age"),
        read.Size("messaging.receive-bytes", MinBytes, 1L << 40),
        read.Count("messaging.pending-requests", 1, 1_000_000),
        read.Count("messaging.sessions", 1, 1_000_000),
        read.Count("messaging.links", 0, 100_000),
        read.Time("messaging.link-idle"))
    {
        Compresses = read.Switch("messaging.compression"),
        HostHandlers = read.Count("messaging.host-handlers", 0, 1_000_000),
    };
}
