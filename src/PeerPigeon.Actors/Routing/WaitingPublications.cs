using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.NetworkRouterProtocol;

namespace PeerPigeon.Actors.Routing;

/// <summary>The router's outbox: queues the application's publications while the network has no link.</summary>
/// <param name="mesh">Provides the outbox's size and age limits.</param>
internal sealed class WaitingPublications(MeshContext mesh, NetworkName network, IActorClock clock)
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly RouterSettings _settings = mesh.Settings.Router;
    private readonly Outbox<(IPublication Command, IActorRef Asker)> _outbox =
        new(mesh.Settings.Router.OutboxMessages, mesh.Settings.Router.OutboxAge);

    /// <summary>Queues a publication. The publisher always gets a reply, now or later.</summary>
    public void Add(IPublication command, IActorRef replyTo)
    {
        MonotonicTime? until = clock.Now + (command.WaitsUntil - clock.UtcNow);
        if (!command.Options.WaitForLink)
            replyTo.Tell(new PublishFailed(MeshErrors.OutboxExpired, $"no link is open in network '{network}', and WaitForLink is false"));
        else if (!_outbox.TryAdd((command, replyTo), clock.Now, until))
        {
            replyTo.Tell(new PublishFailed(
                MeshErrors.OutboxFull,
                $"{_settings.OutboxMessages} messages (outbox.messages) are already waiting for a link in network '{network}'; "
                + "wait, or raise the limit"));
        }
        else if (!clock.IsRunning("outbox"))
            clock.Every("outbox", Tick, Expire);
    }

    /// <summary>Takes the oldest.</summary>
    public bool TryTake(out (IPublication Command, IActorRef Asker) waiting) => _outbox.TryTake(out waiting);

    /// <summary>Removes and returns the publications that may be carried over to another network.</summary>
    /// <remarks>None of them has been sent on a link. Carrying over requires the publisher's consent and keeps the original deadline.</remarks>
    public IEnumerable<(IPublication Command, IActorRef Asker)> TakeCarried() =>
        _outbox.TakeWhere(waiting => NetworkRules.IsCarried(
                waiting.Command.Options, isBridged: waiting.Command is PublishBroadcast { Bridge: not null }, network, mesh.Settings.Fallback))
            .Select(taken => (taken.Item.Command switch
            {
                PublishBroadcast broadcast => broadcast with { WaitsUntil = clock.ToUtc(taken.Until) },
                PublishDirect direct => direct with { WaitsUntil = clock.ToUtc(taken.Until) },
                _ => taken.Item.Command,
            }, taken.Item.Asker));

    /// <summary>Fails all queued publications.</summary>
    public void FailAll(PublishFailed reason)
    {
        while (_outbox.TryTake(out (IPublication Command, IActorRef Asker) waiting))
            waiting.Asker.Tell(reason);
    }

    private void Expire()
    {
        while (_outbox.TryTakeExpired(clock.Now, out (IPublication Command, IActorRef Asker) waiting))
        {
            waiting.Asker.Tell(new PublishFailed(
                MeshErrors.OutboxExpired,
                $"no link opened in network '{network}' within {_settings.OutboxAge.TotalSeconds:0.###} s (outbox.age); the status says whether "
                + "other peers are known, and why they cannot be reached. To fail at once in an empty network, turn off SendOptions.WaitForLink"));
        }

        if (_outbox.Count == 0)
            clock.Cancel("outbox");
    }
}
