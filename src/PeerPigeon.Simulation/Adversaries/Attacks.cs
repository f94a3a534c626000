using System.Collections.Immutable;

namespace PeerPigeon.Simulation;

/// <summary>A named attack on a simulated mesh; one plan of the attack scenario.</summary>
/// <param name="Name">Its name on the command line.</param>
/// <param name="Begin">Creates and starts the adversaries.</param>
/// <param name="IsFirst">Whether the adversaries join before any honest peer.</param>
/// <param name="Talks">Whether honest peers also send each other direct messages.</param>
internal sealed record Attack(string Name, Action<AttackStage> Begin, bool IsFirst = false, bool Talks = false)
{
    /// <summary>The number of Sybil identities for each link that an honest peer may have.</summary>
    private const int SybilsPerLink = 20;

    private static readonly TimeSpan Trust = TimeSpan.FromSeconds(60);

    // A little more than twice router.seen-window, after which all peers have forgotten the frame ids.
    private static readonly TimeSpan Forgetting = TimeSpan.FromMinutes(11);

    /// <summary>Whether the adversaries forward everything throughout. Their links then look honest, and some peers keep no other links.</summary>
    public bool AlwaysRelays { get; init; }

    /// <summary>All attacks.</summary>
    public static ImmutableArray<Attack> All { get; } =
    [
        new("sybil", stage => stage.Add(SybilsPerLink * stage.MaxPeers, new() { Targets = stage.HonestIds })),
        new("eclipse", stage => stage.AddAround(stage.Target, SybilsPerLink * stage.MaxPeers, new()
        {
            Targets = [stage.Target.Id], OffersPerSecond = 1
        })),
        new("censor", stage => stage.Add(stage.Share(0.2), new() { RelaysBeacons = true })),
        new("cold-boot", stage => stage.Add(stage.Share(0.2), new()), IsFirst: true),
        new("covert-flash", Flash),
        new("spam", stage => stage.Add(Math.Clamp(stage.Share(0.005), 2, 5), new()
        {
            Relays = true, SpamPerSecond = 5, ForgeriesPerSecond = 20, Victims = stage.HonestIds
        })),
        new("route-poison", stage => stage.Add(Math.Clamp(stage.Share(0.005), 2, 5), new()
        {
            Relays = true, PoisonPerSecond = 5, Victims = stage.HonestIds
        }), Talks: true),
        new("forged-ack", stage => stage.Add(Math.Clamp(stage.Share(0.02), 2, 20), new()
        {
            Relays = true, ForgesAcknowledgements = true
        }), Talks: true),
        new("impersonate", Impersonate, Talks: true),
        new("replay", Replay) { AlwaysRelays = true },
    ];

    // The adversaries behave well to gain links and trust, then all stop forwarding at once.
    private static void Flash(AttackStage stage)
    {
        var plan = new AdversaryPlan { Relays = true, RelaysRouted = true };
        stage.Add(stage.Share(0.2), plan);
        stage.Story.Talk(Trust, stage.Honest);
        plan.Relays = plan.RelaysRouted = false;
    }

    // Some adversaries send in other peers' names, and one offers links under another spelling of the target's id.
    private static void Impersonate(AttackStage stage)
    {
        stage.Add(Math.Clamp(stage.Share(0.02), 2, 20), new() { Relays = true, RelaysRouted = true, Impersonates = true, Victims = stage.HonestIds });
        stage.Add(new() { Relays = true, RelaysRouted = true, Targets = stage.HonestIds }, Adversary.InUpperCase(stage.Target.Id));
    }

    private static void Replay(AttackStage stage)
    {
        var plan = new AdversaryPlan { Relays = true, RelaysRouted = true, Keeps = true };
        stage.Add(Math.Clamp(stage.Share(0.02), 2, 20), plan);
        stage.Story.Talk(Trust, stage.Honest);
        stage.Story.Pass(Forgetting);
        plan.ReplaysPerSecond = 5;
    }
}
