using PeerPigeon.Actors.Members;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Replicates the registry of subscribers. Each member announces the digest of its copy, and fetches a copy for each other digest.</summary>
/// <remarks>While all digests are equal, nothing is sent. The fetched copies also show which members have a registration.</remarks>
internal sealed class RegistrySync(QueueContext context, SubscriberRegistry registry, RegistrationRights rights)
{
    // The author of a refused entry may have been admitted by a statement that is still on its way.
    private static readonly TimeSpan RosterWait = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(3), MaxRetry = TimeSpan.FromMinutes(10);

    // Each announced digest goes to all members, and each of them fetches it.
    private static readonly TimeSpan AnnouncementPause = TimeSpan.FromMilliseconds(500), MaxAnnouncementDelay = TimeSpan.FromSeconds(10);

    private readonly Dictionary<long, Copy> _copies = [];
    private readonly Dictionary<long, Fetch> _fetches = [];      // by the announced digest
    private readonly RegistryDigests _digests = new();
    private MemberFact[] _keepers = [];
    private RegistryAnnouncement? _announced;
    private MonotonicTime _mayAnnounceAt = MonotonicTime.MinValue;
    private MonotonicTime? _changedAt;
    private bool _publishes, _hasReached;

    /// <summary>Raised when an answer has arrived, or is overdue.</summary>
    public event Action? Progressed;

    /// <summary>Whether this peer knows the members of its home network, or that it is alone.</summary>
    public bool KnowsMembers =>
        context.View.Status.IsInFallbackMode || (context.View.Status.IsActive && context.Memory.Directory?.Directory == DirectoryState.Complete);

    /// <summary>Whether it has the entries of all members that are present.</summary>
    public bool HasMerged { get; private set; }

    /// <summary>Whether a member has not answered in time.</summary>
    public bool IsOverdue => _fetches.Values.Any(fetch => fetch.Attempts > 1);

    /// <summary>Whether another member has announced registrations.</summary>
    public bool HasSources => Array.Exists(_keepers, member => _digests.Of(member) != 0);

    /// <summary>Whether such a member has answered since this peer was last without a link.</summary>
    public bool HasReached => _hasReached && HasSources;

    // A leaf is spared the traffic until it has a use for the registry.
    private bool IsKeeper => !context.Members.IsLeaf || _publishes || !context.Endpoints.Current.Replicas.IsEmpty || registry.Current.Digest != 0;

    /// <summary>The present members that keep the registry.</summary>
    public IReadOnlyList<MemberFact> Keepers => _keepers;

    /// <summary>Makes this peer keep the registry, and check with a member that it is up to date.</summary>
    /// <returns>False if it does so already.</returns>
    public bool BeginPublishing()
    {
        bool isFirst = !_publishes;
        _publishes = true;
        return isFirst;
    }

    /// <summary>The present members that keep the registry, but lack one of these entries.</summary>
    public IEnumerable<PeerId> FindLagging(Registration[] entries) => _keepers
        .Where(member => !member.IsSuspected && (IsSpreadingToLeaf(member) || !Has(member, entries)))
        .Select(member => member.Id);

    /// <summary>Reads the members' digests, fetches those that are new, and announces this peer's own.</summary>
    public void Review()
    {
        _keepers = FindKeepers();
        _digests.Prune(_keepers);
        _hasReached &= context.Members.HasLinks;
        RegistrationSet own = registry.Stored;
        _copies.TryAdd(own.Digest, new Copy(own));
        _copies.TryAdd(0, new Copy(RegistrationSet.Empty));

        ILookup<long, MemberFact> present = _keepers.Where(member => !member.IsSuspected).ToLookup(_digests.Of);
        RecognizeNewMembers(present);
        IGrouping<long, MemberFact>[] wanted = IsKeeper && context.Members.HasLinks ? [.. present.Where(IsWanted)] : [];
        Prune(present, wanted);

        // One new fetch runs at a time, because the other digests are often replaced meanwhile. An overdue one does not count.
        foreach (IGrouping<long, MemberFact> sources in wanted.OrderByDescending(PriorityOf))
        {
            if (_fetches.ContainsKey(sources.Key) || _fetches.Values.All(fetch => fetch.Attempts > 1))
                Request(sources);
        }

        HasMerged = KnowsMembers && context.Managed is not { MayBeOutdated: true } && present.All(sources => IsMerged(sources.Key));
        Announce();
    }

    /// <summary>Entries that were refused may be acceptable now.</summary>
    public void OnRosterChanged()
    {
        foreach ((long digest, _) in _copies.Where(copy => copy.Value.RefusedFrom.Count > 0).ToArray())
            _copies.Remove(digest);
    }

    public void OnQuery(PeerId member, QueuePacket.RegistryQuery query, QueueSessions.Channel? channel)
    {
        RegistrationSet own = registry.Stored;
        IEnumerable<Registration> rest = query.Digest == own.Digest ? [] : own.Entries.Values.Skip(query.Offset);
        bool isLast = !rest.Skip(QueuePacket.RegistryPage.MaxEntries).Any();
        QueuePacket.RegistryPage page = new(own.Digest, query.Offset, isLast, [.. rest.Take(QueuePacket.RegistryPage.MaxEntries)]);
        context.Send(member, page, channel);
    }

    public void OnPage(PeerId member, QueuePacket.RegistryPage page)
    {
        _digests.OnPage(member);
        if (_fetches.Values.FirstOrDefault(one => one.Asked.Contains(member) && one.Offset == page.Offset) is not { } fetch)
            return;

        fetch.Received = page.Entries.Aggregate(page.Offset == 0 ? RegistrationSet.Empty : fetch.Received, (set, entry) => set.With(entry));
        fetch.Offset += QueuePacket.RegistryPage.MaxEntries;
        if (!page.IsLast && fetch.Offset < RegistrationSet.MaxEntries)
        {
            fetch.Asked.RemoveAll(other => other != member);
            Ask(fetch, member);
            return;
        }

        // A registry that has changed between two pages does not match its digest, and the timer asks again.
        fetch.Offset = 0;
        RegistrationSet? complete = fetch.Received.Digest == page.Digest ? fetch.Received : _copies.GetValueOrDefault(page.Digest)?.Entries;
        if (complete is null)
            return;
        Merge(member, complete);
        _digests.OnAnswered(member, page.Digest);
        _hasReached = true;
        if (page.Digest == fetch.Digest)
            End(fetch);
        Progressed?.Invoke();
    }

    private static bool Keeps(MemberFact member) => member.Profile?.RegistryDigest is not null || !member.Capabilities.Contains(Capabilities.Leaf);

    // Most networks have no subscribers, and then pay only for one pass over the members.
    private MemberFact[] FindKeepers()
    {
        bool isInUse = registry.Current.Digest != 0 || context.Memory.Members.Any(member => RegistryDigests.AnnouncedBy(member) != 0);
        return isInUse ? [.. context.Memory.Members.Where(member => IsCapable(member) && Keeps(member))] : [];
    }

    private bool IsCapable(MemberFact member) => member.IsProven
        && member.Capabilities.Contains(Capabilities.Queue) && !context.IsBlocked(member.Id.ToLowerCase());

    private bool Has(MemberFact member, Registration[] entries) =>
        _copies.GetValueOrDefault(_digests.Of(member)) is { } copy && Array.TrueForAll(entries, copy.Entries.Includes);

    private bool IsSpreadingToLeaf(MemberFact member) => context.Members.IsLeaf && member.Profile is { IsSpreading: true };

    private bool IsMerged(long digest) =>
        _copies.GetValueOrDefault(digest) is { } copy && (copy.RefusedFrom.Count == 0 || context.Clock.Now >= copy.RefusedAt + RosterWait);

    // A new member announces only the entries that it wrote. If another member's copy has brought those, they need no fetch.
    private void RecognizeNewMembers(ILookup<long, MemberFact> present)
    {
        foreach (IGrouping<long, MemberFact> sources in present.Where(sources => !_copies.ContainsKey(sources.Key)))
        {
            PeerId author = sources.First().Id;
            RegistrationSet written = registry.Current.Entries.Values
                .Where(entry => entry.Author.SameBytes(author))
                .Aggregate(RegistrationSet.Empty, (set, entry) => set.With(entry));
            if (written.Digest == sources.Key)
                _copies[sources.Key] = new Copy(written);
        }
    }

    // An entry that its author may no longer send is accepted from a second member.
    private bool IsWanted(IGrouping<long, MemberFact> sources)
    {
        if (_copies.GetValueOrDefault(sources.Key) is not { } copy)
            return true;
        if (copy.RefusedFrom is [var only] && sources.Any(member => !member.Id.SameBytes(only)))
            return true;
        return _publishes && !_hasReached && sources.Key != 0;
    }

    // A neighbour's copy crosses only one link, and often includes the entries of distant members.
    private (bool IsRunning, bool HasNeighbour, int Sources) PriorityOf(IGrouping<long, MemberFact> sources) =>
        (_fetches.ContainsKey(sources.Key), sources.Any(member => context.Memory.Links.Find(member.Id) is not null), sources.Count());

    private void Prune(ILookup<long, MemberFact> present, IGrouping<long, MemberFact>[] wanted)
    {
        foreach (Fetch fetch in _fetches.Values.Where(fetch => !Array.Exists(wanted, sources => sources.Key == fetch.Digest)).ToArray())
            End(fetch);

        // A copy can arrive before its announcement, so a few are kept without one.
        long[] unused = [.. _copies.Keys.Where(digest => digest != 0 && digest != registry.Stored.Digest && !present.Contains(digest))];
        foreach (long digest in unused.OrderByDescending(digest => _copies[digest].AddedAt).Skip(2))
            _copies.Remove(digest);
    }

    private void Request(IGrouping<long, MemberFact> sources)
    {
        if (!_fetches.TryGetValue(sources.Key, out Fetch? fetch))
        {
            fetch = new(sources.Key);
            _fetches[sources.Key] = fetch;
        }

        PeerId[] members = [.. sources.Select(member => member.Id.ToLowerCase())];
        if (context.Clock.IsRunning(fetch) && fetch.Asked.Exists(members.Contains))
            return;

        // Neighbours come first, so that not every member asks the author.
        List<PeerId> refused = _copies.GetValueOrDefault(sources.Key)?.RefusedFrom ?? [];
        PeerId source = members.MinBy(id => (refused.Contains(id), fetch.Asked.Count(id.Equals), context.Memory.Links.Find(id) is null));
        fetch.Attempts++;
        fetch.Offset = 0;
        fetch.Asked.Add(source);
        if (fetch.Asked.Count > Fetch.MaxAsked)
            fetch.Asked.RemoveAt(0);
        Ask(fetch, source);
    }

    private void Ask(Fetch fetch, PeerId member)
    {
        if (Array.Find(_keepers, keeper => keeper.Id.SameBytes(member)) is { } asked)
            _digests.OnAsked(asked);
        context.Send(member, new QueuePacket.RegistryQuery(registry.Stored.Digest, fetch.Offset));
        TimeSpan timeout = FirstRetry * Math.Min(Math.Pow(2, fetch.Attempts - 1), MaxRetry / FirstRetry);
        context.Clock.Once(fetch, timeout, () => Progressed?.Invoke());
    }

    private void End(Fetch fetch)
    {
        context.Clock.Cancel(fetch);
        _fetches.Remove(fetch.Digest);
    }

    private void Merge(PeerId sender, RegistrationSet received)
    {
        var hasRefused = false;
        foreach (Registration entry in received.Entries.Values.Where(entry => !registry.Current.Includes(entry)))
        {
            if (rights.Accepts(sender, entry))
                registry.TryMerge(entry);
            else
                hasRefused = true;
        }

        Copy? earlier = _copies.GetValueOrDefault(received.Digest);
        Copy copy = new(received) { AddedAt = context.Clock.Now };
        _copies[received.Digest] = copy;
        if (!hasRefused)
            return;
        copy.RefusedFrom.AddRange([.. earlier?.RefusedFrom.Take(1) ?? [], sender]);
        copy.RefusedAt = earlier is { RefusedFrom.Count: > 0 } ? earlier.RefusedAt : context.Clock.Now;
        context.Clock.Once(copy, RosterWait, () => Progressed?.Invoke());
    }

    private void Announce()
    {
        RegistrationSet own = registry.Stored;
        bool isAnnounced = own.Digest != 0 || (context.Members.IsLeaf && IsKeeper);
        bool isSpreading = context.Mesh.Settings.NodeType == NodeType.Server && own.Digest != 0 && FindLagging([.. own.Registered]).Any();
        RegistryAnnouncement? current = isAnnounced ? new(context.Network, own.Digest, isSpreading) : null;
        MonotonicTime now = context.Clock.Now;
        if (current is not null && current != _announced)
        {
            // A running fetch will probably change the digest again. The first announcement cannot wait, because nobody asks a member without one.
            _changedAt ??= now;
            bool awaitsFetch = _announced is not null && _fetches.Values.Any(fetch => fetch.Attempts == 1);
            MonotonicTime dueAt = awaitsFetch ? _changedAt.Value + MaxAnnouncementDelay : _mayAnnounceAt;
            if (now < dueAt)
            {
                context.Clock.Once(this, dueAt - now, Announce);
                return;
            }

            _mayAnnounceAt = now + AnnouncementPause;
        }

        _changedAt = null;
        _announced = current;
        context.Endpoints.ReportRegistry(current);
    }

    /// <summary>A member's registry that this peer has merged.</summary>
    private sealed class Copy(RegistrationSet entries)
    {
        public RegistrationSet Entries => entries;

        public MonotonicTime AddedAt { get; init; }

        /// <summary>The members from which some of its entries were not accepted.</summary>
        public List<PeerId> RefusedFrom { get; } = [];

        public MonotonicTime RefusedAt { get; set; }
    }

    private sealed class Fetch(long digest)
    {
        public const int MaxAsked = 8;

        public long Digest => digest;

        /// <summary>The members whose answer counts. On a slow line, it can arrive after the next one was asked.</summary>
        public List<PeerId> Asked { get; } = [];

        public int Attempts { get; set; }

        public int Offset { get; set; }

        public RegistrationSet Received { get; set; } = RegistrationSet.Empty;
    }
}
