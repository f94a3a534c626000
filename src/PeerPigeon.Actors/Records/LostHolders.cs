using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Records;

/// <summary>Remembers the holders that were lost recently. Their successors may not have their records yet.</summary>
internal sealed class LostHolders(IActorClock clock)
{
    // Members restore the copies of a lost holder within this time.
    private static readonly TimeSpan RepairTime = TimeSpan.FromSeconds(30);

    private readonly Dictionary<PeerIdentity, Loss> _losses = [];

    /// <summary>Records the losses between two member lists.</summary>
    public void OnMembers(IReadOnlyDictionary<PeerIdentity, MemberFact> former, MembersProtocol.MembersChanged changed)
    {
        ForgetRepaired();
        foreach (PeerId gone in changed.Gone)
        {
            if (former.GetValueOrDefault(gone) is { IsSuspected: false } member)
                Add(member, hasFailed: !changed.Stopped.Contains(gone));
        }

        foreach (MemberFact member in changed.Members)
        {
            MemberFact? before = former.GetValueOrDefault(member.Id);
            if (before is { IsSuspected: false } && (member.IsSuspected || member.Incarnation != before.Incarnation))
                Add(before, hasFailed: member.IsSuspected);
            if (!member.IsSuspected && _losses.TryGetValue(member.Id, out Loss? loss))
                OnReturned(member, loss);
        }
    }

    /// <summary>Whether a record may exist although the present holders of its key do not have it.</summary>
    /// <remarks>
    /// A member that has failed may have had the only copy. One that has stopped or restarted counts only if no other holder is left, because
    /// members come and go all the time.
    /// </remarks>
    public bool MayHide(RingPosition key, Holders present)
    {
        ForgetRepaired();
        if (_losses.Count == 0)
            return false;
        IEnumerable<PeerId> remaining = present.Responsible(key, DhtSettings.Replicas, publisher: default);
        Loss?[] nearest =
        [
            .. remaining.Concat(_losses.Values.Select(loss => loss.Member.Id)).DistinctBy(id => (PeerIdentity)id)
                .OrderBy(RingPosition.OfPeer, Comparer<RingPosition>.Create(key.Nearer)).Take(DhtSettings.Replicas)
                .Select(id => _losses.GetValueOrDefault(id)),
        ];
        return nearest.Any(loss => loss is { HasFailed: true }) || nearest.All(loss => loss is not null);
    }

    private void Add(MemberFact member, bool hasFailed)
    {
        if (member.Capabilities.Contains(Capabilities.Dht))
            _losses[member.Id] = new(member, clock.Now + RepairTime, hasFailed);
    }

    private void OnReturned(MemberFact member, Loss loss)
    {
        bool hasRecords = member.Incarnation == loss.Member.Incarnation || member.Capabilities.Contains(Capabilities.Disk);
        if (hasRecords)
            _losses.Remove(member.Id);
        else
            _losses[member.Id] = loss with { HasFailed = false };
    }

    private void ForgetRepaired()
    {
        foreach ((PeerIdentity member, Loss loss) in _losses)
        {
            if (loss.Until <= clock.Now)
                _losses.Remove(member);
        }
    }

    private sealed record Loss(MemberFact Member, MonotonicTime Until, bool HasFailed);
}
