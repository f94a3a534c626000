using System.Globalization;

namespace PeerPigeon.Simulation;

/// <summary>
/// Checks that a broadcast in one of two bridged networks reaches every member of both exactly once, reaches no third network, and does not cross
/// after the bridges are closed.
/// </summary>
internal sealed class BridgedOnce(SimulatedWorld world, Findings findings, string one, string other) : Checker(world, findings)
{
    private const string Prefix = "bridged ";

    private readonly List<(SimulatedPeer Sender, bool IsClosed, HashSet<string> Reached)> _sent = [];

    /// <summary>Whether the bridges are closed for messages sent from now on.</summary>
    public bool IsClosed { get; set; }

    public void Broadcast(SimulatedPeer sender)
    {
        string text = string.Create(CultureInfo.InvariantCulture, $"{Prefix}{_sent.Count}");
        _sent.Add((sender, IsClosed, []));
        sender.Host.Begin(() => sender.Mesh.SendMessageAsync(text));
        World.Settle();
    }

    public override void Delivered(Participant peer, string text, int hops)
    {
        if (!text.StartsWith(Prefix, StringComparison.Ordinal))
            return;
        (SimulatedPeer sender, bool isClosed, HashSet<string> reached) = _sent[int.Parse(text.AsSpan(Prefix.Length), CultureInfo.InvariantCulture)];
        if (peer == sender)
            Report($"own {text}", $"'{text}' came back to its sender {peer.Id}");
        else if (!reached.Add(peer.IdText))
            Report($"twice {text} {peer.Id}", $"'{text}' reached {peer.Id} twice");
        if (peer.Home.Value != one && peer.Home.Value != other)
            Report($"third {text} {peer.Id}", $"'{text}' of '{sender.Home}' reached {peer.Id} in '{peer.Home}'");
        if (isClosed && peer.Home != sender.Home)
            Report(
                $"closed {text} {peer.Id}",
                $"'{text}' of '{sender.Home}' reached {peer.Id} in '{peer.Home}' after all bridges were closed");
    }

    /// <summary>Checks that every message sent so far has reached all of the given members.</summary>
    public void CheckReached(IEnumerable<SimulatedPeer> members)
    {
        foreach (SimulatedPeer member in members)
        {
            for (var i = 0; i < _sent.Count; i++)
            {
                if (member != _sent[i].Sender && !_sent[i].Reached.Contains(member.IdText))
                    Report($"missed {i} {member.Id}", $"'{Prefix}{i}' of '{_sent[i].Sender.Home}' never reached {member.Id} in '{member.Home}'");
            }
        }
    }
}
