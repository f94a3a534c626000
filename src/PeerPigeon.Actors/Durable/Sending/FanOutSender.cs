using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.DurableProtocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Enqueues a <see cref="FanOut"/> with all of its parts in one transaction.</summary>
internal sealed class FanOutSender(QueueContext context, AddressBook addresses, DurableOutbox outbox)
{
    private static readonly TimeSpan MembersPoll = TimeSpan.FromMilliseconds(250), MembersTimeout = TimeSpan.FromSeconds(10);

    private OutgoingTable Table => outbox.Table;

    // Members whose announcements are still on their way would be left out. Every native neighbour sends one.
    private bool AreMembersArriving =>
        context.Members.HasLinks && (context.Members.IsJoining || context.Members.All.Any(member => member.Fact is null));

    public void Enqueue(Enqueue call, Action<object> reply, TimeSpan waited = default)
    {
        // The first link after a start brings the roster up to date.
        bool awaitsLink = !context.Members.HasLinks && !context.Endpoints.IsStopping;
        bool awaitsRoster = awaitsLink && (waited > TimeSpan.Zero || context.Managed is { MayBeOutdated: true });
        if (waited < MembersTimeout && (AreMembersArriving || awaitsRoster))
        {
            context.Clock.Once(reply, MembersPoll, () => Enqueue(call, reply, waited + MembersPoll));
            return;
        }

        UnmanagedRoles.Check(context.Mesh, call.To.RequiredRole);
        try
        {
            Store(call, reply);
        }
        catch (MeshException error)
        {
            reply(new MeshProtocol.Refused(error.Code, error.Message));
        }
        catch (IOException error)
        {
            reply(new MeshProtocol.Refused(MeshErrors.Busy, error.Message));
        }
    }

    /// <summary>Whether a handled message that was enqueued in doubt has missed a member, or that is still unknown.</summary>
    public bool MayHaveMissedMember(FanOut? fanOut)
    {
        if (fanOut is not { MayLackAddressees: true, State: QueueState.Handled })
            return false;
        HashSet<PeerIdentity> reached = [.. fanOut.Addressees, .. fanOut.PartsInMemory.Select(part => part.Key.To)];
        try
        {
            return FindDoubt(fanOut.To, fanOut.Topic) is not null || addresses.ResolveAll(fanOut.To, acceptsChange: false)
                .Any(member => !reached.Contains(member.Id) && MayReceive(member.Id, fanOut.Topic));
        }
        catch (MeshException error) when (error.Code is MeshErrors.UnknownPeer or MeshErrors.NameChanged)
        {
            return error.Code == MeshErrors.NameChanged;
        }
    }

    private void Store(Enqueue call, Action<object> reply)
    {
        string topic = call.Payload.Topic;
        context.Managed?.Access.Require(Permission.Publish, topic);
        long dueAt = outbox.DueTimeOf(call, isWork: false);
        UInt128 keyHash = DurableOutbox.HashOf($"\n{call.To.Label}", call);
        if (Table.FindFanOutByKey(keyHash) is { } earlier)
        {
            Repeat(earlier, call, dueAt, reply);
            return;
        }

        Table.Archive.RequireRoom(keyHash);
        RequireStateOfHandlers(call.To, topic);
        (PeerId Id, string Key)[] found = addresses.ResolveAll(call.To, call.Options.AcceptChangedId);
        (PeerId Id, string Key)[] allowed = [.. found.Where(member => MayReceive(member.Id, topic)).Select(outbox.Successions.Redirect)];
        if (allowed.Length == 0)
            throw context.Managed!.Access.DenyAddressee(found[0].Id, topic)!;
        string? doubt = FindDoubt(call.To, topic);
        FanOut fanOut = new(context.Journal.NewRow(), outbox.NextId(To.Any, call.Lifetime), call.To.AsWorkQueue(), topic)
        {
            From = context.Self, Addressees = [.. allowed.Select(member => member.Id)], KeyHash = keyHash, EnqueuedAt = context.Now,
            MayLackAddressees = doubt is not null, IsGuarded = dueAt > 0,
        };
        MessageContent content = outbox.ContentOf(fanOut.Id, call, dueAt);
        byte[] body = outbox.Seal(fanOut, content);
        fanOut.Size = body.Length + QueueQuota.Overhead;
        Table.Quota.Memory.Require(allowed.Length);
        outbox.RequireRoom(fanOut.To, fanOut.Size + ((long)allowed.Length * QueueQuota.Overhead));

        context.Journal.Add(fanOut, body, error =>
        {
            Table.Refuse(fanOut);
            reply(DurableOutbox.NotStored(error));
        });
        ILookup<PeerId, string> names = addresses.FindNames();
        DeliveryTerms terms = content.Terms | (call.To.MemberId is null ? DeliveryTerms.ByName : DeliveryTerms.ById);
        foreach ((PeerId id, string key) in allowed)
        {
            // An absent member may be a machine that has died, and its part needs the name to reach the successor.
            string name = context.Members.NameOf(id) ?? (names[id].ToArray() is [var only] ? only : "");
            OutgoingMessage part = new(context.Journal.NewRow(), outbox.NextId(id, call.Lifetime), id, topic)
            {
                From = context.Self, PublicKey = key, EnqueuedAt = context.Now, MaxAttempts = content.MaxAttempts, Size = QueueQuota.Overhead,
                Name = name, Parent = fanOut, After = outbox.LastWaiting(id), Terms = terms, DueAt = dueAt,
            };
            outbox.AddParts(part);
        }

        Table.FanOuts.Add(fanOut);
        EnqueuedMessage enqueued = Describe(fanOut, fanOut.PartsInMemory);
        context.Journal.AfterCommit(() =>
        {
            if (fanOut.IsRefused)
                return;
            if (doubt is not null)
                MeshLog.AddresseesUncertain.To(context.Log, fanOut.Id, doubt);
            context.Clock.Next(() => reply(enqueued));
        });
    }

    // Such a member is no addressee, so the receipt would succeed without it. Every member of a managed network has a state directory.
    private void RequireStateOfHandlers(To to, string topic)
    {
        foreach (MemberFact member in context.Memory.Members)
        {
            if (member.Profile is not { HasState: false } profile || !to.Matches(member.Id, profile) || context.IsBlocked(member.Id))
                continue;
            IEnumerable<TopicInterest> receivers = profile.HasDurableSubscription ? profile.Handlers.Concat(profile.Subscriptions) : profile.Handlers;
            if (!receivers.Any(receiver => Topics.Matches(receiver.Pattern, topic)))
                continue;
            throw new MeshException(
                MeshErrors.NoState,
                $"member {context.View.LabelOf(member.Id)} handles '{topic}', but has no state directory, which a message to every member needs; "
                + "start it with StatePath or --state, select the others by a tag, or send to To.Subscribers");
        }
    }

    /// <summary>Why the selection may have members that this peer does not know; null if there is no sign of that.</summary>
    private string? FindDoubt(To to, string topic)
    {
        if (to.IsSingle)
            return null;
        if (!context.Members.HasLinks)
            return "it has no link, so it cannot know who has joined";
        if (context.Managed is null && context.Members.IsLeaf)
            return "a leaf does not know all offline members";
        if (context.Managed is null && (!context.Mesh.HasState || context.Mesh.Settings.IsStateTemporary))
            return "it has no lasting state directory, so it does not know members that have been offline since its start";
        if (context.Managed?.Roster is not { } roster)
            return AreMembersArriving ? "its member list is still arriving" : null;
        bool hasUnknownTags = to.ToSelector().Tag is not null
            && roster.Members.Any(member => !KnowsTagsOf(member.Id) && MayReceive(member.Id, topic));
        return hasUnknownTags ? "it has never seen the tags of some members, so select them by role" : null;
    }

    private bool KnowsTagsOf(PeerId member) =>
        context.Members.IsPresent(member) || context.Mesh.Ports.Members.In(context.Network).ContainsKey(member) || addresses.HasTagsOf(member);

    private bool MayReceive(PeerId member, string topic) =>
        context.FindFormer(member)?.Entry.Allows(Permission.Subscribe, topic)
        ?? context.Managed?.Access.Allows(member, Permission.Subscribe, topic) ?? true;

    private static EnqueuedMessage Describe(FanOut fanOut, IEnumerable<OutgoingMessage> parts) =>
        new(fanOut.Id.ToString(), default, fanOut.LastExpiryOf(parts))
        {
            Addressees = fanOut.Addressees, MayLackAddressees = fanOut.MayLackAddressees,
        };

    // The parts share their content, so it can change only while none of them is waiting or dead.
    private void Repeat(FanOut earlier, Enqueue call, long dueAt, Action<object> reply)
    {
        OutgoingMessage[] parts = Table.Reader.PartsOf(earlier);
        (OutgoingMessage Part, (PeerId Id, string Key) Addressee)[] revived =
            parts.Any(part => part is { HasBody: true, CanBeRevived: false }) ? []
            : [.. parts.Where(MayRevive).Select(part => (part, AddresseeOf(part)))];
        if (revived.Length == 0)
        {
            outbox.ReplyWithDuplicate(() => earlier.IsRefused ? null : Describe(earlier, parts), reply);
            return;
        }

        MessageContent content = outbox.ContentOf(earlier.Id, call, dueAt);
        byte[] body = outbox.Seal(earlier, content);
        outbox.RequireRoom(earlier.To, body.Length + QueueQuota.Overhead - (earlier.Users.All > 0 ? earlier.Size : 0), earlier.Id);
        earlier.IsGuarded |= dueAt > 0;
        int sizeBefore = earlier.Size;
        Action[] undos = Array.ConvertAll(revived, one => outbox.UndoOf(one.Part));
        Table.Resize(earlier, body.Length + QueueQuota.Overhead);
        context.Journal.Add(earlier, body, error =>
        {
            Array.ForEach(undos, undo => undo());
            Table.Resize(earlier, sizeBefore);
            reply(DurableOutbox.NotStored(error));
        });
        foreach ((OutgoingMessage part, (PeerId id, string key)) in revived)
            outbox.Requeue(part, (id, key), outbox.NextId(id, call.Lifetime), content, bodyBytes: 0, dueAt);
        context.Journal.AfterCommit(() => reply(Describe(earlier, parts)));
    }

    private (PeerId Id, string Key) AddresseeOf(OutgoingMessage part) => outbox.Successions.FindAccepted(part)
        ?? outbox.Successions.Resolve(context.FindFormer(part.Key.To) is { } former ? To.Name(former.Name) : part.To, acceptsChange: false);

    // The key of a temporary member that has left is not kept, which must not stop the other parts from being revived.
    private bool MayRevive(OutgoingMessage part) => part.CanBeRevived && (context.Managed is not null || addresses.HasKeyOf(part.Key.To));
}
