using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkProtocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>
/// Retains the commands that stay in effect for a network (escalation and suspension), to replay them first to the replacement of a failed network
/// actor.
/// </summary>
internal sealed class RetainedCommands
{
    private readonly SortedDictionary<NetworkName, ToRouter> _escalations = [];
    private readonly SortedSet<NetworkName> _suspended = [];

    /// <summary>Records the effect of a command.</summary>
    public void Record(ICommand command)
    {
        switch (command)
        {
            case ToRouter { Command: NetworkRouterProtocol.Escalate } escalation: _escalations[escalation.Network] = escalation; break;
            case ToRouter { Command: NetworkRouterProtocol.ReturnHome } end: _escalations.Remove(end.Network); break;
            case RestNetwork rest: _suspended.Add(rest.Network); break;
            case JoinNetwork join: _suspended.Remove(join.Network); break;
            case LeaveNetwork leave:
                _escalations.Remove(leave.Network);
                _suspended.Remove(leave.Network);
                break;
            case LeaveAll:
                _escalations.Clear();
                _suspended.Clear();
                break;
        }
    }

    /// <summary>The commands that are still in effect for a network, in replay order.</summary>
    public IEnumerable<ICommand> Of(NetworkName network)
    {
        if (_escalations.TryGetValue(network, out ToRouter? escalation))
            yield return escalation;
        if (_suspended.Contains(network))
            yield return new RestNetwork(network);
    }
}
