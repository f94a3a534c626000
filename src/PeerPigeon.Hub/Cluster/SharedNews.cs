using Akka.Actor;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>Publishes local bans and unlisted names to the other processes of the hub, and applies theirs. See <see cref="HubNews"/>.</summary>
/// <param name="context">What the hub's actors share.</param>
/// <param name="networks">The local networks.</param>
/// <param name="others">The actor that broadcasts to the other processes.</param>
/// <param name="expel">Closes the sessions that a ban covers.</param>
internal sealed class SharedNews(HubContext context, HubNetworks networks, IActorRef others, Action<HubBan> expel)
{
    /// <summary>Publishes a local ban.</summary>
    public void Tell(HubBan ban) => others.Tell(new HubNews.Banned(ban));

    /// <summary>Publishes the network names that an announcement wants unlisted, if any.</summary>
    public void Tell(Announcement said)
    {
        if (!said.Unlisted)
            return;
        others.Tell(new HubNews.Unlisted(said.Network));
        if (said.Home is { } home && home != said.Network)
            others.Tell(new HubNews.Unlisted(home));
    }

    /// <summary>Publishes again the names that local sessions want unlisted.</summary>
    public void Renew()
    {
        foreach (NetworkName name in networks.AskedUnlisted)
            others.Tell(new HubNews.Unlisted(name));
    }

    /// <summary>Applies a message from another process, or from the operator of this one.</summary>
    public void Hear(IClusterMessage news, IActorRef sender, DateTimeOffset now)
    {
        switch (news)
        {
            case HubNews.Unlisted unlisted:
                networks.Hide(unlisted.Network, now);
                break;
            case HubNews.Banned { Ban: var ban } when ban.Until > now:
                context.Door.Ban(ban.Address, ban.PeerId, ban.Until - now, now);
                expel(ban);
                break;
            case HubNews.Pardoned pardoned:
                context.Door.Unban(pardoned);
                if (!sender.Equals(others))
                    others.Tell(pardoned);
                break;
            case HubNews.GetAll:
                TellAll(sender, now);
                break;
        }
    }

    private void TellAll(IActorRef process, DateTimeOffset now)
    {
        foreach (NetworkName name in networks.Unlisted)
            process.Tell(new HubNews.Unlisted(name));
        foreach (HubBan ban in context.Door.BansAt(now))
            process.Tell(new HubNews.Banned(ban));
    }
}
