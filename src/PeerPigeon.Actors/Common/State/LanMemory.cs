using System.Collections.Immutable;
using System.Net;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>The listener of a member that this peer has met.</summary>
internal sealed record RememberedListener(LanInstance Instance, ImmutableArray<IPAddress> Addresses);

/// <summary>The addresses that let members reconnect while multicast is filtered: this peer's port, and the listeners of others.</summary>
internal sealed record LanState(int Port, ImmutableArray<RememberedListener> Listeners)
{
    public static LanState Empty { get; } = new(0, []);
}

/// <summary>Keeps the <see cref="LanState"/> across restarts of the <see cref="LanActor"/>.</summary>
/// <param name="state">The state of the previous run of the process.</param>
/// <param name="save">Receives each new state, and must not block; null without a state directory.</param>
internal sealed class LanMemory(LanState? state = null, Action<LanState>? save = null)
{
    public LanState State { get; private set; } = state ?? LanState.Empty;

    public void Update(LanState next)
    {
        State = next;
        save?.Invoke(next);
    }
}
