using System.Collections.Immutable;
using Akka.Configuration;
using PeerPigeon.Actors.Common;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors;

/// <summary>The settings under <c>peerpigeon.link</c>.</summary>
internal sealed record LinkSettings(TimeSpan ProbeTimeout, int PendingHeaders, long QueueBytes, TimeSpan DrainInterval, TimeSpan LeaveTimeout)
{
    /// <summary>Bytes of broadcasts that may wait for slow neighbours.</summary>
    internal long BacklogBytes { get; init; } = 64 << 20;

    /// <summary>Whether slow neighbours delay the answers to publishers.</summary>
    internal bool PacesPublishers { get; init; } = true;

    /// <summary>Bytes a second below which a neighbour delays no publisher.</summary>
    internal long MinRate { get; init; } = 8192;

    /// <summary>How long a link may take no data while some waits.</summary>
    internal TimeSpan StallTimeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary><c>peerpigeon.links</c>: the kinds, the preferred one first. Empty: every kind that this process has.</summary>
    internal static ImmutableArray<string> Kinds(SettingsReader read)
    {
        const string WebRtc = WebRtcLinkTransport.KindName, Direct = DirectLinkTransport.KindName;
        ImmutableArray<string> kinds = read.Texts("links");
        if (kinds.IsEmpty)
            return [WebRtc, Direct];
        foreach (string kind in kinds)
        {
            if (kind is not (WebRtc or Direct))
                throw new ConfigurationException($"peerpigeon.links names '{kind}', which is not a kind of link; use {WebRtc} or {Direct}");
        }

        return [.. kinds.Distinct()];
    }
}
