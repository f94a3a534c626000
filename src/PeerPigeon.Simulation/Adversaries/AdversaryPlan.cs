using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>The behaviour of a group of adversaries. They share one instance, so a change during the attack applies to all of them.</summary>
internal sealed class AdversaryPlan
{
    /// <summary>
    /// Peers to which they keep offering links, even without an introduction. If empty, they use the peers that the hub introduces.
    /// </summary>
    public IReadOnlyList<PeerId> Targets { get; set; } = [];

    /// <summary>Link offers per adversary and second.</summary>
    public int OffersPerSecond { get; init; } = 2;

    /// <summary>The number of links that each adversary tries to open. It also accepts every offer.</summary>
    public int WantedLinks { get; init; } = 3;

    /// <summary>Whether they forward broadcasts.</summary>
    public bool Forwards { get; set; }

    /// <summary>Whether they forward beacons even when they forward no other broadcasts.</summary>
    public bool ForwardsBeacons { get; init; }

    /// <summary>Whether they forward addressed frames when they have a link to the addressee. Otherwise such frames are dropped.</summary>
    public bool ForwardsRouted { get; set; }

    /// <summary>Unsigned spam broadcasts per adversary and second.</summary>
    public int SpamPerSecond { get; set; }

    /// <summary>Broadcasts with a forged signature, in the name of <see cref="Victims"/>, per adversary and second.</summary>
    public int ForgeriesPerSecond { get; set; }

    /// <summary>Unsigned frames in the name of <see cref="Victims"/>, per adversary and second, meant to draw the victims' routes to it.</summary>
    public int PoisonPerSecond { get; set; }

    /// <summary>Whether they impersonate <see cref="Victims"/> with other spellings of their ids and with invalid signatures.</summary>
    public bool Impersonates { get; init; }

    /// <summary>Whether they forge acknowledgements for the direct messages that they see.</summary>
    public bool ForgesAcknowledgements { get; set; }

    /// <summary>Whether they record signed broadcasts for replay.</summary>
    public bool RecordsBroadcasts { get; init; }

    /// <summary>Recorded broadcasts that each adversary replays per second, with their original signatures.</summary>
    public int ReplaysPerSecond { get; set; }

    /// <summary>The peers that they impersonate.</summary>
    public IReadOnlyList<PeerId> Victims { get; set; } = [];
}
