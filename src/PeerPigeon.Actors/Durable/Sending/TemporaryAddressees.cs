using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.Durable.AddressBook;

namespace PeerPigeon.Actors.Durable;

/// <summary>The temporary members that are present, or that have recently vanished without a goodbye.</summary>
/// <remarks>They are not stored, so deployments leave nothing on the disk, also when they happen while this peer is off.</remarks>
internal sealed class TemporaryAddressees(QueueContext context)
{
    // Beyond this, a member is an addressee only while it is present.
    private const int MaxMembers = 4096;

    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(30);

    private readonly Dictionary<PeerIdentity, Address> _members = [];
    private HashSet<PeerIdentity> _present = [];

    /// <summary>Raised when a member is added or removed.</summary>
    public event Action? Changed;

    public IEnumerable<Address> All => _members.Values;

    public bool Contains(PeerId id) => _members.ContainsKey(id);

    public Address? FindOnly(To member) => All.Where(address => address.Matches(member)).ToArray() is [var only] ? only : null;

    public void Remove(PeerId id)
    {
        if (_members.Remove(id))
            Changed?.Invoke();
    }

    /// <param name="present">The temporary members in the member list.</param>
    /// <param name="hasCeased">Whether a member has said goodbye, or is no longer temporary.</param>
    public void Observe(IEnumerable<Address> present, Func<PeerId, bool> hasCeased)
    {
        foreach (PeerId id in All.Select(address => address.Id).Where(hasCeased).ToArray())
            Remove(id);
        _present = [];
        foreach (Address address in present.Where(address => _members.Count < MaxMembers || Contains(address.Id)))
        {
            bool isNew = !Contains(address.Id);
            _present.Add(address.Id);
            _members[address.Id] = address;
            if (isNew)
                Changed?.Invoke();
        }

        if (!context.Clock.IsRunning(this))
            ScheduleTick();
    }

    private void ScheduleTick()
    {
        if (All.Any(IsAbsent))
            context.Clock.Once(this, Tick, OnTick);
    }

    private bool IsAbsent(Address address) => !_present.Contains(address.Id);

    private void OnTick()
    {
        Address[] absent = context.Members.CanObserve ? [.. All.Where(IsAbsent)] : [];
        foreach (Address address in absent.Select(address => address.AfterAbsentTick(Tick)))
        {
            if (address.Absence >= MemberTable.TemporaryGracePeriod)
                Remove(address.Id);
            else
                _members[address.Id] = address;
        }

        ScheduleTick();
    }
}
