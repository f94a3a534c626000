using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.AspNetCore;

/// <summary>Options for the gateway for web pages.</summary>
public sealed record PeerPigeonPagesOptions
{
    /// <summary>The declared mesh that a page joins if it names no room; empty for the default mesh.</summary>
    public string Mesh { get; init; } = MeshRegistry.DefaultName;

    /// <summary>The origins, besides the gateway's own, whose pages may connect, such as <c>https://app.example.com</c>.</summary>
    public IReadOnlyList<string> AllowedOrigins { get; init => field = [.. value.Select(PageOrigins.Normalize)]; } = [];

    /// <summary>
    /// How many calls a page may make each second, with bursts of ten times that. Each 4 KiB of a value count as another call. The default is 100.
    /// </summary>
    public int MaxCallsPerSecond { get; init => field = InRange(value, 1_000_000, nameof(MaxCallsPerSecond)); } = 100;

    /// <summary>The largest value that a page may publish or send in a request, as JSON, up to 1 MiB. The default is 256 KiB.</summary>
    public int MaxValueBytes { get; init => field = InRange(value, TopicPayload.MaxBytes, nameof(MaxValueBytes)); } = 256 * 1024;

    /// <summary>How many pages one user may have in a room at one replica. It does not apply to pages without a user. The default is 100.</summary>
    public int MaxPagesPerUser { get; init => field = InRange(value, 1_000_000, nameof(MaxPagesPerUser)); } = 100;

    private static int InRange(int value, int max, string name) =>
        value >= 1 && value <= max ? value : throw new ArgumentOutOfRangeException(nameof(value), value, $"{name} must be from 1 to {max}");
}
