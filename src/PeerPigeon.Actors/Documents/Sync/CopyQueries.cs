using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Asks members which versions they have stored, and answers that question for others.</summary>
internal sealed class CopyQueries
{
    // Keeps a request near 6 kB, which a slow line carries before it is repeated.
    private const int NumbersPerRequest = 512;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private readonly StorageContext _context;
    private readonly DocumentTable _table;
    private readonly PendingEntries _pending;
    private readonly AgreedTime _agreed;
    private readonly ISyncHost _host;
    private readonly Dictionary<int, (PeerId Member, Action<DocumentMessage?> Then)> _requests = [];
    private int _lastId, _epoch;

    public CopyQueries(StorageContext context, DocumentTable table, PendingEntries pending, AgreedTime agreed, ISyncHost host)
    {
        _context = context;
        _table = table;
        _pending = pending;
        _agreed = agreed;
        _host = host;
        _lastId = context.Random.Next(1 << 20);
        _epoch = context.Random.Next(1 << 30);
        table.Replica.Changed += OnChanged;
    }

    /// <summary>Whether this peer's copies are about to end with it, so that it confirms none.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>Invalidates this peer's confirmations, because it has dropped a version that nothing replaces.</summary>
    public void OnLost() => _epoch = (_epoch + 1) % (1 << 30);

    /// <summary>Whether a version needs a copy. It does until a second clock shows its expiry, because the local one may be ahead.</summary>
    public bool NeedsCopy(EntryHead head) => !head.IsExpired || _agreed.OtherClocks.All(now => now < head.Causality!.Expires);

    /// <summary>Whether the other members' clocks are ahead by more than the time to live of a version, so that they have never shown it.</summary>
    public bool IsExpiredOnArrival(EntryHead head)
    {
        if (head is not { Kind: DocumentKind.Document, IsExpired: false, Causality.Expires: > 0 } || _agreed.OfOthers is not { } others)
            return false;
        long expires = head.Causality.Expires;
        long timeToLive = expires - head.Time;
        return others >= expires && others - _context.Clock.UnixTime >= timeToLive;
    }

    /// <summary>Asks for the current versions of the first places, as many as fit into a request.</summary>
    /// <param name="isDiskNeeded">Whether a copy in memory does not count.</param>
    /// <param name="then">Gets the answer, or null after a timeout.</param>
    public void Ask(PeerId member, IEnumerable<ulong> places, bool isDiskNeeded, Action<CopyReport?> then)
    {
        (ulong Place, EntryHead[] Heads)[] asked = [.. TakeForOneRequest(places)];
        _lastId = (_lastId + 1) % (1 << 20);
        int id = _lastId;
        _requests[id] = (member, answer => then(answer is null ? null : Report(asked, answer)));
        IEnumerable<ulong> numbers = asked.SelectMany(one => one.Heads).Select(NumberOf).Take(DocumentMessage.MaxNumbers);
        _host.Send(
            member, new DocumentMessage(DocumentStep.Confirm, [], [.. numbers], []) { Request = id, HasPending = !isDiskNeeded });
        _context.Clock.Once((this, id), Timeout, () => End(id, answer: null));
    }

    /// <summary>Asks for any number of places, and calls back with those that were confirmed, and whether all were answered.</summary>
    public void AskAll(PeerId member, ulong[] places, bool isDiskNeeded, Action<HashSet<ulong>, bool> then)
    {
        HashSet<ulong> confirmed = [];
        AskFrom(0);

        void AskFrom(int first) => Ask(member, places.Skip(first), isDiskNeeded, report =>
        {
            confirmed.UnionWith(report?.Places ?? []);
            if (report is null || first + report.Asked >= places.Length)
                then(confirmed, report is not null);
            else
                AskFrom(first + report.Asked);
        });
    }

    public void On(PeerId from, DocumentMessage message)
    {
        if (message.Step == DocumentStep.Confirm)
            _host.Send(from, Answer(message));
        else if (message.Request is { } id && _requests.TryGetValue(id, out (PeerId Member, Action<DocumentMessage?>) request)
            && request.Member.SameBytes(from))
            End(id, message);
    }

    // It also tells two versions without causality apart.
    private static ulong NumberOf(EntryHead head) => EntryHead.InLeafOf(head.Place, head.Id);

    private void OnChanged(IReadOnlyList<EntryHead> before, IReadOnlyList<EntryHead> after)
    {
        bool hasOnlyDropped = after.All(before.Contains);
        if (hasOnlyDropped && before.Any(IsLost))
            OnLost();
    }

    private bool IsLost(EntryHead head) =>
        head is { IsHeld: false, IsExpired: false, Kind: not DocumentKind.Part } && !_table.Replica.Origins.IsDead(head);

    private IEnumerable<(ulong Place, EntryHead[] Heads)> TakeForOneRequest(IEnumerable<ulong> places)
    {
        var count = 0;
        foreach (ulong place in places)
        {
            EntryHead[] heads = [.. _table.Entries.At(place).Where(NeedsCopy)];
            count += Math.Max(1, heads.Length);

            // The versions of a place stay together, even if they exceed the limit.
            if (count - heads.Length > NumbersPerRequest)
                yield break;
            yield return (place, heads);
        }
    }

    private DocumentMessage Answer(DocumentMessage request)
    {
        if (IsLeaving)
            return new(DocumentStep.Confirmed, [], [], []) { Request = request.Request, Epoch = _epoch, HasPending = true };
        bool hasDisk = _context.Mesh.HasState;
        IEnumerable<ulong> stored = request.Numbers.GroupBy(DocumentSlots.LeafOf).SelectMany(leaf => _table.Entries.InLeaf(leaf.Key)
            .Where(head => _context.Bucket.IsKept || OfferedEntries.IsForQueues(head))      // the rest is about to be erased
            .Where(head => request.HasPending || (hasDisk && head.IsOnDisk)).Select(NumberOf).Intersect(leaf));
        return new(DocumentStep.Confirmed, [], [.. stored], []) { Request = request.Request, IsSettled = hasDisk, Epoch = _epoch };
    }

    private CopyReport Report((ulong Place, EntryHead[] Heads)[] asked, DocumentMessage answer)
    {
        HashSet<ulong> numbers = [.. answer.Numbers];
        _pending.OnShared(asked.SelectMany(one => one.Heads).Where(head => numbers.Contains(NumberOf(head))));
        return new(
            asked.Length, [.. asked.Where(one => one.Heads.All(head => numbers.Contains(NumberOf(head)))).Select(one => one.Place)], answer.IsSettled,
            answer.Epoch, IsLeaving: answer.HasPending);
    }

    private void End(int id, DocumentMessage? answer)
    {
        _context.Clock.Cancel((this, id));
        if (_requests.Remove(id, out (PeerId, Action<DocumentMessage?> Then) request))
            request.Then(answer);
    }
}

/// <summary>A member's answer to a <see cref="CopyQueries"/> request.</summary>
/// <param name="Asked">The number of places in the request.</param>
/// <param name="Places">Those of which it has all versions.</param>
/// <param name="HasDisk">Whether it has a state directory.</param>
/// <param name="Epoch">Changes when it restarts or loses a version. Older members send none.</param>
/// <param name="IsLeaving">Whether it is stopping without a state directory.</param>
internal sealed record CopyReport(int Asked, ulong[] Places, bool HasDisk, int? Epoch, bool IsLeaving);
