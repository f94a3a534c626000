using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Carries out what the policy decides: tells the networks and the hub connection where to be.</summary>
/// <param name="networks">The networks of the mesh.</param>
/// <param name="signaling">Its hub connection.</param>
/// <param name="globalRouter">Where the home router escalates to.</param>
/// <param name="rules">For the reasons, in words.</param>
internal sealed class FallbackOrders(IActorRef networks, IActorRef signaling, IActorRef globalRouter, FallbackRules rules)
{
    /// <summary>Does what an effect says.</summary>
    /// <param name="effect">What is to be done.</param>
    /// <param name="home">The home network.</param>
    /// <param name="wasInGlobal">Whether the global network was the active one.</param>
    /// <param name="numbers">Why it was decided.</param>
    /// <param name="unreachable">Peers of home that the numbers leave out.</param>
    /// <returns>The switch that the mesh has to make; null: the active network stays.</returns>
    public NetworkSwitch? Perform(FallbackEffect effect, NetworkName home, bool wasInGlobal, HomeCensus.Numbers numbers, int unreachable)
    {
        switch (effect)
        {
            case FallbackEffect.EnterGlobal:
                Enter(NetworkName.Global);
                return null;
            case FallbackEffect.EnterHome:
                Enter(home);
                return null;
            case FallbackEffect.ActivateGlobal:
                return new(
                    NetworkName.Global,
                    $"fell back to '{NetworkName.Global}': '{home}' has {TooFew(numbers.Home, unreachable)}",
                    [new NetworkProtocol.ToRouter(home, new NetworkRouterProtocol.Escalate(globalRouter)), new NetworkProtocol.RestNetwork(home)]);
            case FallbackEffect.ActivateHome when wasInGlobal:
                return Return(home, $"it has {Peers(numbers.Return)} again");
            case FallbackEffect.ActivateHome:
                LeaveGlobal(atOnce: false);
                return null;
            case FallbackEffect.EndGlobal:
                LeaveGlobal(atOnce: true);
                Enter(home);
                return wasInGlobal ? Return(home, "fallback is forbidden") : null;
            default:
                return null;
        }
    }

    /// <summary>Nobody knows any more why the peer is where it is, so it goes home.</summary>
    /// <inheritdoc cref="Perform" path="/returns" />
    public NetworkSwitch? ComeHome(NetworkName home, bool wasInGlobal)
    {
        if (wasInGlobal)
        {
            // The order to rest may still be on its way through the mesh; what wakes home has to come after it.
            NetworkSwitch back = Return(home, LinkReasons.InternalFault);
            return back with { Then = back.Then.Insert(0, new NetworkProtocol.JoinNetwork(home)) };
        }

        if (!home.IsGlobal)
            LeaveGlobal(atOnce: false);     // it may have been on its way there
        return null;
    }

    // The home router passes the word on to the global one, behind the last message that it escalated.
    private static NetworkSwitch Return(NetworkName home, string reason) =>
        new(home, $"back home in '{home}': {reason}", [new NetworkProtocol.ToRouter(home, new NetworkRouterProtocol.ReturnHome())]);

    private void Enter(NetworkName network)
    {
        networks.Tell(new NetworkProtocol.JoinNetwork(network));
        signaling.Tell(new SignalingProtocol.Move(network));
    }

    private void LeaveGlobal(bool atOnce) => networks.Tell(new NetworkProtocol.LeaveNetwork(NetworkName.Global, atOnce, globalRouter));

    private string TooFew(int reachable, int unreachable) => unreachable == 0 ? $"{Peers(reachable)}, fewer than {rules.Threshold}"
        : reachable == 0 ? $"{Peers(unreachable)}, none reachable"
        : $"{Peers(reachable + unreachable)}, only {reachable} reachable";

    private static string Peers(int count) => count == 1 ? "1 peer" : $"{count} peers";
}

/// <summary>The active network changes.</summary>
/// <param name="Network">The one that is active from now on.</param>
/// <param name="Reason">In words.</param>
/// <param name="Then">What the mesh tells the networks in the same step.</param>
internal sealed record NetworkSwitch(NetworkName Network, string Reason, ImmutableArray<NetworkProtocol.ICommand> Then);
