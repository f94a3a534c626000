using System.Collections.Immutable;

namespace PeerPigeon.Simulation;

/// <summary>A named attack on a simulated mesh; one plan of the attack scenario.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="Begin">Creates and starts the adversaries.</param>
/// <param name="IsFirst">Whether the adversaries join before any honest peer.</param>
/// <param name="HasDirectMessages">Whether honest peers also send each other direct messages.</param>
internal sealed record Attack(string Name, Action<AttackSetup> Begin, bool IsFirst = false, bool HasDirectMessages = false)
{
    /// <summary>The number of Sybil identities for each link that an honest peer may have.</summary>
    private const int SybilsPerLink = 20;

    private static readonly TimeSpan TrustPeriod = TimeSpan.FromSeconds(60);

    // A little more than twice router.seen-window, after which all peers have forgotten the frame ids.
    private static readonly TimeSpan SeenExpiry = TimeSpan.FromMinutes(11);

    /// <summary>Whether the adversaries forward everything throughout. Their links then look honest, and some peers keep no other links.</summary>
    public bool AlwaysForwards { get; init; }

    /// <summary>All attacks.</summary>
    public static ImmutableArray<Attack> All { get; } =
    [
        new("sybil", stage => stage.Add(SybilsPerLink * stage.MaxPeers, new() { Targets = stage.HonestIds })),
        new("eclipse", stage => stage.AddAround(stage.Target, SybilsPerLink * stage.MaxPeers, new()
        {
            Targets = [stage.Target.Id], OffersPerSecond = 1
        })),
        new("censor", stage => stage.Add(stage.Share(0.2), new() { ForwardsBeacons = true })),
        new("cold-boot", stage => stage.Add(stage.Share(0.2), new()), IsFirst: true),
        new("covert-flash", Flash),
        new("spam", stage => stage.Add(Math.Clamp(stage.Share(0.005), 2, 5), new()
        {
            Forwards = true, SpamPerSecond = 5, ForgeriesPerSecond = 20, Victims = stage.HonestIds
        })),
        new("route-poison", stage => stage.Add(Math.Clamp(stage.Share(0.005), 2, 5), new()
        {
            Forwards = true, PoisonPerSecond = 5, Victims = stage.HonestIds
        }), HasDirectMessages: true),
        new("forged-ack", stage => stage.Add(Math.Clamp(stage.Share(0.02), 2, 20), new()
        {
            Forwards = true, ForgesAcknowledgements = true
        }), HasDirectMessages: true),
        new("impersonate", Impersonate, HasDirectMessages: true),
        new("replay", Replay) { AlwaysForwards = true },
    ];

    // The adversaries behave well to gain links and trust, then all stop forwarding at once.
    private static void Flash(AttackSetup stage)
    {
        var plan = new AdversaryPlan { Forwards = true, ForwardsRouted = true };
        stage.Add(stage.Share(0.2), plan);
        stage.Context.AdvanceWithTraffic(TrustPeriod, stage.Honest);
        plan.Forwards = plan.ForwardsRouted = false;
    }

    // Some adversaries send in other peers' names, and one offers links under another spelling of the target's id.
    private static void Impersonate(AttackSetup stage)
    {
        stage.Add(
            Math.Clamp(stage.Share(0.02), 2, 20), new() { Forwards = true, ForwardsRouted = true, Impersonates = true, Victims = stage.HonestIds });
        stage.Add(new() { Forwards = true, ForwardsRouted = true, Targets = stage.HonestIds }, Adversary.InUpperCase(stage.Target.Id));
    }

    private static void Replay(AttackSetup stage)
    {
        var plan = new AdversaryPlan { Forwards = true, ForwardsRouted = true, RecordsBroadcasts = true };
        stage.Add(Math.Clamp(stage.Share(0.02), 2, 20), plan);
        stage.Context.AdvanceWithTraffic(TrustPeriod, stage.Honest);
        stage.Context.Advance(SeenExpiry);
        plan.ReplaysPerSecond = 5;
    }
}
