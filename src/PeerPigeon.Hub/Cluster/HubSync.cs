using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>Publishes local bans and unlisted names to the other processes of the hub, and applies theirs. See <see cref="HubSyncMessages"/>.</summary>
/// <param name="context">What the hub's actors share.</param>
/// <param name="others">The actor that broadcasts to the other processes.</param>
/// <param name="closeBanned">Closes the sessions that a ban covers.</param>
internal sealed class HubSync(HubContext context, HubNetworks networks, IActorRef others, Action<HubBan> closeBanned)
{
    /// <summary>Publishes a local ban.</summary>
    public void Publish(HubBan ban) => others.Tell(new HubSyncMessages.Banned(ban));

    /// <summary>Publishes the network names that an announcement wants unlisted, if any.</summary>
    public void Publish(Announcement announcement)
    {
        if (!announcement.Unlisted)
            return;
        others.Tell(new HubSyncMessages.Unlisted(announcement.Network));
        if (announcement.Home is { } home && home != announcement.Network)
            others.Tell(new HubSyncMessages.Unlisted(home));
    }

    /// <summary>Publishes again the names that local sessions want unlisted.</summary>
    public void Renew()
    {
        foreach (NetworkName name in networks.RequestedUnlisted)
            others.Tell(new HubSyncMessages.Unlisted(name));
    }

    /// <summary>Applies a message from another process, or from the operator of this one.</summary>
    public void Apply(IClusterMessage message, IActorRef sender, MonotonicTime now, DateTimeOffset utcNow)
    {
        switch (message)
        {
            case HubSyncMessages.Unlisted unlisted:
                networks.Hide(unlisted.Network, now);
                break;
            case HubSyncMessages.Banned { Ban: var ban } when ban.Until > utcNow:
                context.Limiter.Ban(ban.Address, ban.PeerId, ban.Until - utcNow, utcNow);
                closeBanned(ban);
                break;
            case HubSyncMessages.Unbanned unbanned:
                context.Limiter.Unban(unbanned);
                if (!sender.Equals(others))
                    others.Tell(unbanned);
                break;
            case HubSyncMessages.GetAll:
                SendAll(sender, utcNow);
                break;
        }
    }

    private void SendAll(IActorRef process, DateTimeOffset utcNow)
    {
        foreach (NetworkName name in networks.Unlisted)
            process.Tell(new HubSyncMessages.Unlisted(name));
        foreach (HubBan ban in context.Limiter.BansAt(utcNow))
            process.Tell(new HubSyncMessages.Banned(ban));
    }
}
