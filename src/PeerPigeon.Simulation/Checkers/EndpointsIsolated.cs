namespace PeerPigeon.Simulation;

/// <summary>Checks that other networks reach only handlers and subscriptions that opted in, and that no service frame appears as chat.</summary>
internal sealed class EndpointsIsolated(SimulatedWorld world, Findings findings, MessageLedger ledger) : Checker(world, findings)
{
    /// <summary>How often a resident of the global network reached an endpoint that had opted in.</summary>
    public int GlobalCalls { get; private set; }

    /// <remarks>No sender in the scenario sets <c>InGlobal</c>, so only residents may send anything in the global network.</remarks>
    public void Reached(Participant receiver, Participant sender, string topic, bool hasOptedIn)
    {
        if (sender.Home == receiver.Home)
            return;
        if (hasOptedIn && sender.Home == Protocol.NetworkName.Global)
            GlobalCalls++;
        else
            Report($"{receiver.Id} {topic}", $"{sender.Id} of '{sender.Home}' reached '{topic}' at {receiver.Id} of '{receiver.Home}'");
    }

    public override void Delivered(Participant peer, string text, int hops)
    {
        if (!ledger.TryFind(text, out _))
            Report($"chat {peer.Id}", $"{peer.Id} received chat that no peer sent: {text[..Math.Min(text.Length, 100)]}");
    }
}
