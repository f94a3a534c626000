using Akka.Actor;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Base.Settings;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Internal.Features.Documents.StorageProtocol;

namespace PeerPigeon.Actors.Internal.Composition.Actors;

/// <summary>The documents and the durable messages of one home network. It passes on the calls and events that concern both.</summary>
internal sealed class HomeStorage
{
    private readonly IActorClock _clock;
    private Roster? _roster;

    public HomeStorage(StorageContext context, MeshView view, NetworkName network)
    {
        (_clock, Documents) = (context.Clock, new(context, network));
        Queues = new(Documents.Default, view.Queue, view.Endpoints);
    }

    public NetworkName Network => Documents.Network;

    public HomeDocuments Documents { get; }

    public DurableQueues Queues { get; }

    /// <summary>Whether documents or durable messages are being written to the disk.</summary>
    public bool IsCommitting => Documents.IsCommitting || Queues.IsCommitting;

    /// <summary>Starts to replicate and to deliver, after everything has been loaded.</summary>
    public void Start()
    {
        Documents.Start();
        Queues.Start();
    }

    /// <inheritdoc cref="HomeDocuments.Execute" />
    public void Execute(MeshProtocol.UseStorage call, IActorRef replyTo)
    {
        switch (call.Command)
        {
            case IQueueCommand m: Queues.Execute(m, replyTo.Tell); break;
            case AwaitCopies m when call.BucketId is { } id ? id == BucketName.DefaultId : call.Bucket.IsDefault: AwaitCopies(m, replyTo); break;
            case Block m:
                Documents.Block(m, answer =>
                {
                    Queues.DropBlocked();
                    replyTo.Tell(answer);
                });
                break;
            default: Documents.Execute(call, replyTo); break;
        }
    }

    /// <inheritdoc cref="HomeDocuments.OnMembers" />
    public void OnMembers(bool isAnyNew)
    {
        Documents.OnMembers(isAnyNew);
        Queues.OnMembers();
    }

    /// <summary>The members, roles, policy or keys of the managed network have changed.</summary>
    public void OnRosterChanged(Roster roster)
    {
        if (roster != _roster)
        {
            _roster = roster;
            OnMembers(isAnyNew: false);
            Queues.OnRosterChanged();
        }

        Documents.RetryRefused();
    }

    /// <summary>Fails all pending calls, because the home network changed or the actor is stopping.</summary>
    /// <param name="reason">What has happened.</param>
    /// <param name="error">The error of the calls that only wait; null for an internal one.</param>
    public void End(string reason, MeshException? error)
    {
        MeshProtocol.Refused refused = new(error?.Code ?? MeshErrors.Internal, error?.Message ?? $"{reason}; try again");
        Queues.End(refused);
        Documents.End(reason, refused);
    }

    // Durable messages come first, because those for older members become documents.
    private void AwaitCopies(AwaitCopies call, IActorRef replyTo)
    {
        TimeSpan start = _clock.Elapsed;
        Queues.AwaitCopies(call.Members, call.Within, refused =>
        {
            if (refused is null)
                Documents.Default.Execute(call with { Within = call.Within - (_clock.Elapsed - start) }, replyTo);
            else
                replyTo.Tell(refused);
        });
    }
}
