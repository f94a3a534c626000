using PeerPigeon.Hocon;

namespace PeerPigeon.Hub;

/// <summary>Who is refused for a while, and how long: <c>peerpigeon.hub.bans</c>; <c>reference.conf</c> says what each value does.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BanRules
{
    /// <summary>Whether floods are banned.</summary>
    public bool Automatic { get; init; } = true;

    /// <summary>How long a ban lasts.</summary>
    public TimeSpan Duration { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>How long somebody is over a limit without a respite until it is a flood.</summary>
    public TimeSpan FloodTime { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Banned ids of one address at which the address itself is banned.</summary>
    public int IdsPerAddress { get; init; } = 20;

    /// <summary>Bans at once.</summary>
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
