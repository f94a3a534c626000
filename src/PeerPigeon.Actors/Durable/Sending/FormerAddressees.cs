using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.AddressBook;

namespace PeerPigeon.Actors.Durable;

/// <summary>Forgets absent members on request, or after <c>storage.forget-absent-after</c>. Their pins and waiting messages stay.</summary>
/// <remarks>Absence is counted in timer ticks while this peer is connected, so neither a wrong date nor its own downtime adds to it.</remarks>
internal sealed class FormerAddressees(QueueContext context, AddressBook addresses)
{
    // Each tick writes the entries of the absent members, and a restart loses the current one.
    private const int TicksPerExpiry = 16, MinTickSeconds = 10, MaxTickSeconds = 3600;

    private TimeSpan Expiry => context.Settings.ForgetAbsentAfter;

    private TimeSpan Tick => TimeSpan.FromSeconds(Math.Clamp((long)Expiry.TotalSeconds / TicksPerExpiry, MinTickSeconds, MaxTickSeconds));

    private MemberTable Table => context.Mesh.Ports.Members;

    // A call that has failed on a full disk can be repeated.
    private IEnumerable<KeyValuePair<string, Address>> Remembered =>
        addresses.Entries.Where(entry => entry.Value.IsAddressee || addresses.IsUnsaved(entry.Key));

    public void Start()
    {
        // A leaf does not see most of the running members.
        if (Expiry > TimeSpan.Zero && context.Managed is null && !context.Members.IsLeaf)
            context.Clock.Every(this, Tick, OnTick);
    }

    /// <summary>Replies with the ids of the forgotten members, once the change is on the disk.</summary>
    /// <exception cref="MeshException">It is refused.</exception>
    public void Forget(To members, Action<object> reply)
    {
        Validate(members);
        Dictionary<PeerId, string?> found = Find(members);
        Dictionary<PeerId, string?> absent = found.Where(member => !addresses.IsListed(member.Key)).ToDictionary();
        if (members.IsSingle && found.Count > 0 && absent.Count == 0)
            throw new MeshException(MeshErrors.Conflict, $"the {members} is present; stop it, or if it has just failed, try again in a minute");

        // The member table already shows a suspected member as offline, so skipping it like a running one would go unnoticed.
        PeerId[] suspected = [.. found.Keys.Except(absent.Keys).Where(IsShownOffline)];
        if (suspected is [var first, ..])
        {
            string member = MemberLabel.Of(first, found[first]);
            throw new MeshException(MeshErrors.Conflict, $"nothing was forgotten, because {member} has only just failed; try again in a minute");
        }

        // An entry whose name has changed its id also stands for the earlier holder, which the claimant's id does not select.
        string[] items =
        [
            .. Remembered.Where(entry => absent.ContainsKey(entry.Value.Id))
                .Where(entry => members.MemberId is null || entry.Value.Id == entry.Value.Pinned).Select(entry => entry.Key),
        ];
        Remove(absent, "an operator asked for it");
        MarkForgotten(items, refused => reply(refused ?? (object)absent.Keys.Order().ToArray()));
    }

    /// <summary>Describes the messages that wait for temporary members which are gone; null if there are none.</summary>
    public Diagnosis? DescribeAbandoned(OutgoingTable outgoing)
    {
        // Temporary members are not stored, so after a start they are unknown until the member list has arrived.
        if (context.Managed is not null || !context.Members.HasLinks || context.Members.IsJoining)
            return null;
        HashSet<PeerIdentity> permanent = [.. addresses.Entries.Values.Where(known => !known.IsTemporary).Select(known => known.Id)];
        long waiting = outgoing.Addressees.Where(queue => queue.Key.MemberId is { } id && IsGone(id)).Sum(queue => queue.Value.Counts.Waiting);
        return waiting == 0
            ? null
            : new(
                $"{Plural.Of(waiting, "durable message waits", "durable messages wait")} for temporary members that have left",
                "see pigeon queue list --state waiting, and cancel them");

        bool IsGone(PeerId id) => !permanent.Contains(id) && !addresses.Temporary.Contains(id) && !addresses.IsListed(id);
    }

    private bool IsShownOffline(PeerId id) => Table.In(context.Network).GetValueOrDefault(id) is { IsOnline: false };

    private void Validate(To members)
    {
        if (context.Managed is not null)
        {
            throw new MeshException(
                MeshErrors.Conflict, $"'{context.Network}' is managed, so its roster decides who belongs; use `pigeon remove` or Roster.RemoveAsync");
        }

        if (!members.IsSingle && members.ToSelector().Tag is null)
            throw new MeshException(MeshErrors.BadName, $"'{members.Label}' cannot select the members to forget; give a name, an id or a tag");
    }

    /// <summary>The remembered members of a selection, with their names.</summary>
    private Dictionary<PeerId, string?> Find(To members)
    {
        // Entries of earlier versions have no name of their own.
        PeerId? named = members.MemberName is { } name ? addresses.FindLastSeen(name) : null;
        Dictionary<PeerId, string?> found = [];
        foreach (Address address in Remembered.Select(entry => entry.Value).Concat(addresses.Temporary.All))
        {
            if (address.Id == named || address.Matches(members))
                found[address.Id] = address.Name;
        }

        foreach (MemberRecord record in Table.In(context.Network).Values.Where(record => members.Matches(record.Id, record.Profile)))
            found[record.Id] = record.Profile?.Name;
        return found;
    }

    private void MarkForgotten(string[] items, Action<MeshProtocol.Refused?> then)
    {
        int pending = items.Length;
        MeshProtocol.Refused? failure = null;
        if (pending == 0)
            then(null);
        foreach (string item in items)
        {
            addresses.SaveItem(item, addresses.Entries[item] with { IsForgotten = true }, refused =>
            {
                failure ??= refused;
                pending--;
                if (pending == 0)
                    then(failure);
            });
        }
    }

    private void OnTick()
    {
        if (!context.Members.CanObserve)
            return;
        Dictionary<PeerId, string?> expired = [];
        foreach ((string item, Address known) in addresses.Entries.Where(entry => entry.Value.IsAddressee).ToArray())
        {
            if (addresses.IsListed(known.Id))
                continue;
            Address counted = known.AfterAbsentTick(Tick);
            bool hasExpired = counted.Absence >= Expiry;
            addresses.SaveItem(item, counted with { IsForgotten = hasExpired });
            if (hasExpired)
                expired[known.Id] = known.Name;
        }

        Remove(expired, "it has been absent for longer than storage.forget-absent-after");
    }

    private void Remove(Dictionary<PeerId, string?> members, string reason)
    {
        if (members.Count == 0)
            return;
        foreach ((PeerId id, string? name) in members)
        {
            addresses.Temporary.Remove(id);
            MeshLog.MemberForgotten.To(context.Log, MemberLabel.Of(id, name), reason);
        }

        Table.Update(context.Network, records => records.RemoveRange(members.Keys.Select(id => (PeerIdentity)id)));
        Table.Save(context.Now);
    }
}
