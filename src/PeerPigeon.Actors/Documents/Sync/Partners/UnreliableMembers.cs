using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The keepers that cannot be counted on to hold entries and pass them on: they refuse some, do not answer, or may be gone.</summary>
internal sealed class UnreliableMembers(StorageMemory memory, Action onChanged)
{
    private readonly Dictionary<PeerIdentity, (bool IsSilent, long? Incarnation)> _members = [];

    public int Count => _members.Count;

    public bool Contains(Keeper keeper) => keeper.IsSuspected || _members.ContainsKey(keeper.Id);

    public bool IsPartial(Keeper keeper) => _members.TryGetValue(keeper.Id, out (bool IsSilent, long?) known) && !known.IsSilent;

    /// <param name="member">A member that has sent something.</param>
    /// <param name="isPartial">Whether it refuses entries; null if the message does not say.</param>
    public void OnActivity(PeerId member, bool? isPartial)
    {
        if (isPartial == true)
        {
            Set(member, isSilent: false);
            return;
        }

        bool hasRecovered = _members.TryGetValue(member, out (bool IsSilent, long?) known) && (known.IsSilent || isPartial == false);
        if (!hasRecovered)
            return;
        _members.Remove(member);
        onChanged();
    }

    public void OnSilent(PeerId member) => Set(member, isSilent: true);

    /// <summary>Forgets the members that have left or restarted, and others that should be retried.</summary>
    /// <param name="isOutdated">Gets a member, and whether it was silent.</param>
    public void Forget(Func<PeerId, bool, bool> isOutdated)
    {
        foreach ((PeerIdentity member, (bool isSilent, long? incarnation)) in _members)
        {
            if (memory.Keepers.GetValueOrDefault(member) is not { } keeper || keeper.Incarnation > incarnation || isOutdated(member.Id, isSilent))
                _members.Remove(member);
        }
    }

    private void Set(PeerId member, bool isSilent)
    {
        if (memory.Keepers.GetValueOrDefault(member) is not { } keeper)
            return;
        bool isNew = !_members.ContainsKey(member);
        _members[member] = (isSilent, keeper.Incarnation);
        if (isNew)
            onChanged();
    }
}
