using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Exchanges the ids of stored buckets between members that keep all buckets, whose announcements cannot list them.</summary>
/// <remarks>A member sends its list to the linked ones and to the two nearest in id order, until they have confirmed its current version.</remarks>
/// <param name="context">The members, links and clock.</param>
/// <param name="keepers">Knows who keeps all buckets.</param>
/// <param name="tryOpen">Opens a bucket that another member has, unless there are too many.</param>
internal sealed class BucketLists(StorageContext context, BucketKeepers keepers, Func<ulong, bool> tryOpen)
{
    private static readonly TimeSpan Gather = TimeSpan.FromMilliseconds(200), FirstRetry = TimeSpan.FromSeconds(2), MaxRetry = TimeSpan.FromHours(1);

    // The version of the list that each partner has confirmed, in its current run.
    private Dictionary<(PeerIdentity Id, long Incarnation), int> _confirmed = [];
    private ImmutableArray<ulong> _ids = [];
    private int _version = 1;
    private TimeSpan _retry = FirstRetry;

    /// <summary>Whether a list has arrived, or no member has one.</summary>
    public bool HasReceived { get => field || keepers.OfAll.IsEmpty; private set; }

    /// <summary>Sets the buckets that have entries here.</summary>
    public void Set(IEnumerable<ulong> ids)
    {
        _ids = [.. ids.Take(DocumentMessage.MaxNumbers)];
        _version++;
        SendSoon();
    }

    public void OnMembers()
    {
        MemberFact[] ring = [.. keepers.OfAll.OrderBy(member => member.Id < context.Mesh.Self).ThenBy(member => member.Id)];
        Dictionary<(PeerIdentity, long), int> before = _confirmed;
        _confirmed = ring.Where((member, i) => i == 0 || i == ring.Length - 1 || context.Memory.Links.Contains(member.Id))
            .Select(member => ((PeerIdentity)member.Id, member.Incarnation)).Distinct().ToDictionary(member => member, before.GetValueOrDefault);
        if (_confirmed.Keys.Any(member => !before.ContainsKey(member)))
            SendSoon();
    }

    public void On(PeerId from, DocumentMessage message)
    {
        HasReceived = true;
        foreach (ulong id in message.Numbers.Where(id => id is > 0 and <= AnnouncedBuckets.MaxId))
        {
            if (!tryOpen(id))
                break;
        }

        if (!message.IsSettled)
            context.Transport.Send(from, message with { Numbers = [.. _ids.Except(message.Numbers)], IsSettled = true });
        else if (message.Request == _version)
            Array.ForEach([.. _confirmed.Keys.Where(member => member.Id == from)], member => _confirmed[member] = _version);
    }

    private void SendSoon()
    {
        if (_retry != FirstRetry || !context.Clock.IsRunning(this))
            context.Clock.Once(this, Gather, SendAll);
        _retry = FirstRetry;
    }

    private void SendAll()
    {
        PeerId[] behind = [.. _confirmed.Where(member => member.Value != _version).Select(member => member.Key.Id.Id)];
        foreach (PeerId member in behind)
            context.Transport.Send(member, new DocumentMessage(DocumentStep.Buckets, [], _ids, []) { Request = _version });
        if (behind.Length > 0)
            context.Clock.Once(this, _retry, SendAll);
        _retry = Handshakes.Backoff(_retry, doublings: 1, MaxRetry);
    }
}
