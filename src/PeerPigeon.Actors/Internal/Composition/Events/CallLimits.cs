using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>How long a call may hold up a stopping host. These limits apply in addition to the call's own deadline.</summary>
/// <param name="WithoutLink">How long it may wait while no link is open.</param>
/// <param name="WithoutProgress">How long it may wait without progress once the request handlers have finished; null for no limit.</param>
internal sealed record CallLimits(TimeSpan WithoutLink, TimeSpan? WithoutProgress = null)
{
    public static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(1), StallTimeout = TimeSpan.FromSeconds(5);

    /// <summary>A message, which cannot be sent without a link.</summary>
    public static readonly CallLimits NeedsLink = new(TimeSpan.Zero);

    /// <summary>A call that this peer may be able to complete by itself.</summary>
    public static readonly CallLimits MayNeedLink = new(GracePeriod);

    /// <summary>A wait for other members that can last for minutes, or for ever.</summary>
    public static readonly CallLimits OpenEnded = new(GracePeriod, StallTimeout);

    /// <summary>Whether the call has made progress since the previous check.</summary>
    public Func<bool>? HasAdvanced { get; init; }

    /// <summary>The limits of a stream, which may continue for as long as a counter of its progress changes.</summary>
    public static CallLimits OfStream(Func<long> progress)
    {
        long seen = 0;
        return OpenEnded with { HasAdvanced = () => seen != (seen = progress()) };
    }

    /// <returns>Null for local work, and for a call that needs no limit beside its own deadline.</returns>
    public static CallLimits? Of(MeshProtocol.ICommand command, MeshView view) => command switch
    {
        MeshProtocol.SendBroadcast { Options.Track: not null } or MeshProtocol.SendStream => OpenEnded,
        MeshProtocol.SendBroadcast => NeedsLink,
        MeshProtocol.SendJson direct => OfDirectMessage(direct.To, view),
        MeshProtocol.UseDht or MeshProtocol.ListNetworks => MayNeedLink,
        MeshProtocol.UseStorage { Command: StorageProtocol.AwaitCatchUp or StorageProtocol.AwaitCopies } => MayNeedLink,
        _ => null,
    };

    // A message to a peer that is not there only waits for it to appear.
    private static CallLimits OfDirectMessage(PeerId to, MeshView view) => new(TimeSpan.Zero, GracePeriod) { HasAdvanced = () => view.MayReach(to) };
}
