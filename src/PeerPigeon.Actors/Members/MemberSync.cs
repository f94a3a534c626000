using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>
/// Membership anti-entropy in the overlay. Neighbours compare a hash of their member lists when their link opens and after changes. If the hashes
/// differ, each fetches what it lacks, from one neighbour at a time so that a slow line carries each announcement once.
/// </summary>
/// <remarks>
/// The first comparison waits for further links, and for the announcements of both ends. A newcomer's calls wait for the members, so it asks its
/// first neighbour at once.
/// </remarks>
internal sealed class MemberSync(
    MembersSettings settings, MemberList members, MemberLinks links, OwnPresence own, MemberDigests digests, DirectoryProgress progress,
    LinkQueues queues, IActorClock clock)
{
    private const int MaxFetchAttempts = 3;

    // Long enough for a flood to reach both ends of a link, so that an announcement in flight is not taken for a difference.
    private static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FetchTimeout = TimeSpan.FromSeconds(15), MaxInterval = TimeSpan.FromHours(1);

    // What a newcomer sends to ask for its neighbour's hash.
    private static readonly LinkControl.MembersHash EmptyHash = new(Directory: 0, All: 0, IsComplete: false, IsReply: false);

    private readonly List<MemberLink> _new = [];
    private readonly List<(MemberLink Link, LinkControl.MembersHash Hash)> _differing = [];
    private TimeSpan _interval = settings.SyncInterval;
    private MonotonicTime _comparedAt = MonotonicTime.MinValue, _dueAt = MonotonicTime.MaxValue;
    private MemberLink? _source;
    private long _versionBeforeFetch;
    private int _attempts;

    public void OnLinkUp(MemberLink link)
    {
        _new.Add(link);
        clock.Once("gathered", settings.Gather, CompareWithNew);
        OnChanged();
        bool isNewcomer = links.Count == 1 && members.View.Count == 0 && own.IsProven;
        if (!isNewcomer)
            return;
        link.IsAskedEarly = true;
        link.Transfer.Send(EmptyHash);
    }

    public void OnLinkDown(MemberLink link)
    {
        _new.Remove(link);
        _differing.RemoveAll(other => other.Link == link);
        digests.Forget(link);
        if (_source == link)
            FetchNext();
    }

    /// <summary>Schedules a comparison, because a neighbour may have missed the change.</summary>
    public void OnChanged()
    {
        _interval = settings.SyncInterval;
        Schedule(MonotonicTime.Later(clock.Now + SettleTime, _comparedAt + _interval));
    }

    public void Receive(MemberLink link, LinkControl.MembersHash theirs)
    {
        LinkControl.MembersHash ours = Hash(isReply: true);
        if (theirs == EmptyHash && _new.Contains(link))
        {
            OnNewcomer(link, ours);
            return;
        }

        if (!IsLacking(ours, theirs))
        {
            OnSynchronized(link, theirs.IsComplete);
            return;
        }

        // On a new link, the neighbour sends its hash anyway.
        if (!theirs.IsReply && link.IsSynchronized)
            link.Transfer.Send(ours);
        if (_source == link)
            return;
        _differing.RemoveAll(other => other.Link == link);
        _differing.Add((link, theirs));
        if (_source is null)
            FetchNext();
    }

    /// <summary>New members have arrived, so a transfer from this neighbour is still progressing.</summary>
    public void OnProgress(MemberLink link)
    {
        if (link == _source)
            clock.Once("fetch", FetchTimeout, OnFetchTimeout);
    }

    public void Receive(MemberLink link, LinkControl.MembersEnd end)
    {
        if (link != _source)
            return;
        OnSynchronized(link, end.IsComplete);
        if (link.IsAskedEarly && AnswersNewcomers(end.IsComplete))
            members.PublishSoon();
        link.IsAskedEarly = false;

        // Fetched announcements were never flooded here, so the other neighbours may lack them too.
        if (members.View.Version != _versionBeforeFetch && !queues.IsCongested)
            SendHash(links.With(LinkRole.Peer).Where(other => other != link));
        FetchNext();
    }

    // A view with room also lacks members if the neighbour's is full.
    private static bool IsLacking(LinkControl.MembersHash ours, LinkControl.MembersHash theirs) =>
        ours.Directory != theirs.Directory || (ours.All is not null && ours.All != theirs.All);

    // A newcomer has nothing to fetch. The regular comparison still follows, and finds what this one has come too early for.
    private void OnNewcomer(MemberLink link, LinkControl.MembersHash ours)
    {
        if (!AnswersNewcomers(ours.IsComplete) || !IsLacking(EmptyHash, ours))
            return;
        link.HasAskedEarly = true;
        link.Transfer.Send(ours);
    }

    // While a large network starts, the floods that follow would repeat what is fetched now.
    private bool AnswersNewcomers(bool hasCompleteDirectory) => hasCompleteDirectory || members.IsSmall;

    private void OnSynchronized(MemberLink link, bool isComplete)
    {
        link.IsSynchronized = true;
        if (isComplete)
            progress.OnReceived();
    }

    private void FetchNext()
    {
        clock.Cancel("fetch");
        for (_source = null; _source is null && _differing.Count > 0; _differing.RemoveAt(0))
        {
            (MemberLink link, LinkControl.MembersHash theirs) = _differing[0];
            if (IsLacking(Hash(isReply: true), theirs))
            {
                _source = link;
                _attempts = 0;
                _versionBeforeFetch = members.View.Version;
            }
            else
                OnSynchronized(link, theirs.IsComplete);
        }

        if (_source is not null)
            Fetch();
        progress.IsFetching = _source is { IsSynchronized: false } || _differing.Exists(other => !other.Link.IsSynchronized);
    }

    private void Fetch()
    {
        _attempts++;
        digests.Send(_source!);
        clock.Once("fetch", FetchTimeout, OnFetchTimeout);
    }

    private void OnFetchTimeout()
    {
        if (_attempts < MaxFetchAttempts && _differing.Count == 0)
        {
            Fetch();
            return;
        }

        _source!.IsSynchronized = true;      // a neighbour that never answers must not hold up every lookup
        FetchNext();
    }

    private void CompareWithNew()
    {
        SendHash(_new);
        _new.Clear();
    }

    private void Schedule(MonotonicTime due)
    {
        if (due >= _dueAt)
            return;
        _dueAt = due;
        clock.Once("sync", due - clock.Now, Compare);
    }

    private void Compare()
    {
        _comparedAt = clock.Now;
        _dueAt = MonotonicTime.MaxValue;
        MemberLink[] peers = [.. links.With(LinkRole.Peer)];
        if (peers.Length == 0 || own.IsAway)
            return;

        // The lists differ for as long as announcements are queued, and fetching them would send each twice.
        if (queues.IsCongested)
        {
            Schedule(_comparedAt + _interval);
            return;
        }

        SendHash(peers);
        Schedule(_comparedAt + _interval);
        _interval = Handshakes.Backoff(_interval, doublings: 2, MaxInterval);
    }

    private void SendHash(IEnumerable<MemberLink> to)
    {
        LinkControl.MembersHash? hash = null;
        foreach (MemberLink link in to)
        {
            hash ??= Hash(isReply: false);
            link.Transfer.Send(hash);
        }
    }

    private LinkControl.MembersHash Hash(bool isReply)
    {
        MonotonicTime now = clock.Now;
        List<(RingPosition Position, KnownMember Version, bool IsInDirectory)> all =
            [.. members.View.Entries.Where(member => member.IsSound(now))
                .Select(member => (member.Position, member.Known, member.IsInDirectory))];
        if (own.Known is { } self && own.IsProven)
            all.Add((RingPosition.OfPeer(self.Id), self, own.HasProfile));
        return new(
            MemberExchange.Hash(all.Where(member => member.IsInDirectory).Select(member => (member.Position, member.Version))),
            members.View.IsPartial ? null : MemberExchange.Hash(all.Select(member => (member.Position, member.Version))),
            members.Directory == DirectoryState.Complete,
            isReply);
    }
}
