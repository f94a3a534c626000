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
        new("sybil", setup => setup.Add(SybilsPerLink * setup.MaxPeers, new() { Targets = setup.HonestIds })),
        new("eclipse", setup => setup.AddAround(setup.Target, SybilsPerLink * setup.MaxPeers, new()
        {
            Targets = [setup.Target.Id], OffersPerSecond = 1
        })),
        new("censor", setup => setup.Add(setup.Share(0.2), new() { ForwardsBeacons = true })),
        new("cold-boot", setup => setup.Add(setup.Share(0.2), new()), IsFirst: true),
        new("covert-flash", Flash),
        new("spam", setup => setup.Add(Math.Clamp(setup.Share(0.005), 2, 5), new()
        {
            Forwards = true, SpamPerSecond = 5, ForgeriesPerSecond = 20, Victims = setup.HonestIds
        })),
        new("route-poison", setup => setup.Add(Math.Clamp(setup.Share(0.005), 2, 5), new()
        {
            Forwards = true, PoisonPerSecond = 5, Victims = setup.HonestIds
        }), HasDirectMessages: true),
        new("forged-ack", setup => setup.Add(Math.Clamp(setup.Share(0.02), 2, 20), new()
        {
            Forwards = true, ForgesAcknowledgements = true
        }), HasDirectMessages: true),
        new("impersonate", Impersonate, HasDirectMessages: true),
        new("replay", Replay) { AlwaysForwards = true },
    ];

    // The adversaries behave well to gain links and trust, then all stop forwarding at once.
    private static void Flash(AttackSetup setup)
    {
        var plan = new AdversaryPlan { Forwards = true, ForwardsRouted = true };
        setup.Add(setup.Share(0.2), plan);
        setup.Context.AdvanceWithTraffic(TrustPeriod, setup.Honest);
        plan.Forwards = plan.ForwardsRouted = false;
    }

    // Some adversaries send in other peers' names, and one offers links under another spelling of the target's id.
    private static void Impersonate(AttackSetup setup)
    {
        setup.Add(
            Math.Clamp(setup.Share(0.02), 2, 20), new() { Forwards = true, ForwardsRouted = true, Impersonates = true, Victims = setup.HonestIds });
        setup.Add(new() { Forwards = true, ForwardsRouted = true, Targets = setup.HonestIds }, Adversary.InUpperCase(setup.Target.Id));
    }

    private static void Replay(AttackSetup setup)
    {
        var plan = new AdversaryPlan { Forwards = true, ForwardsRouted = true, RecordsBroadcasts = true };
        setup.Add(Math.Clamp(setup.Share(0.02), 2, 20), plan);
        setup.Context.AdvanceWithTraffic(TrustPeriod, setup.Honest);
        setup.Context.Advance(SeenExpiry);
        plan.ReplaysPerSecond = 5;
    }
}
