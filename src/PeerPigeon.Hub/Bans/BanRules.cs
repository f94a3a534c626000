using PeerPigeon.Hocon;

namespace PeerPigeon.Hub;

/// <summary>The ban settings in <c>peerpigeon.hub.bans</c>; <c>reference.conf</c> explains each value.</summary>
internal sealed record BanRules
{
    /// <summary>Whether flooding clients are banned automatically.</summary>
    public bool Automatic { get; init; } = true;

    /// <summary>How long a ban lasts.</summary>
    public TimeSpan Duration { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long a client must exceed a rate limit continuously to count as flooding.</summary>
    public TimeSpan FloodTime { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The number of banned ids at one address that triggers a ban of the whole address.</summary>
    public int IdsPerAddress { get; init; } = 20;

    /// <summary>The maximum number of active bans.</summary>
    public int Most { get; init; } = 10_000;

    internal static BanRules From(HoconSettings bans) => new()
    {
        Automatic = bans.GetBoolean("automatic"),
        Duration = Read.Time(bans, "duration"),
        FloodTime = Read.Time(bans, "flood-time"),
        IdsPerAddress = Read.Count(bans, "ids-per-address", 1),
        Most = Read.Count(bans, "most", 1),
    };
}
