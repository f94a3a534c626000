using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Members;

/// <summary>The member list of a leaf. It registers the members that it needs with one of its uplinks, which keeps them current.</summary>
internal sealed class LeafDirectory(
    MeshContext mesh, MemberList members, MemberLinks links, OwnPresence own, DirectoryProgress progress, IActorClock clock)
{
    private static readonly TimeSpan FirstRetry = TimeSpan.FromSeconds(15), MaxRetry = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan FailoverAfter = TimeSpan.FromSeconds(2);

    private MemberInterests _interests = MemberInterests.None;
    private MemberInterests? _unconfirmed;      // sent, and not answered yet
    private MemberLink? _source;
    private long _version;

    /// <summary>Whether this peer has an uplink.</summary>
    public bool IsServed => _source is not null;

    /// <summary>Adds members that this peer needs. They are also recorded while it has no uplink.</summary>
    public void Need(MemberSelector selector)
    {
        _interests = _interests.Add(selector);
        SendIfChanged();
    }

    public void OnLinkUp(MemberLink link)
    {
        // A restarted server has not seen this peer's announcement.
        clock.Once(link, mesh.Settings.Members.Gather, () => Announce(link));
        if (_source is null)
            Switch(link);
    }

    /// <summary>Handles a closed link of any role.</summary>
    public void OnLinkDown(MemberLink link)
    {
        if (link.Role == LinkRole.Uplink)
            clock.Cancel(link);
        if (link == _source)
            Switch(links.With(LinkRole.Uplink).FirstOrDefault());
        else if (IsServed)
            EvictUnneeded();
    }

    public void Receive(MemberLink link, LinkControl.MembersEnd end)
    {
        if (link != _source || end.Version != _version || _unconfirmed is not { } confirmed)
            return;
        clock.Cancel(this);
        _unconfirmed = null;
        members.SetCoverage(confirmed, end.Members);
        progress.OnReceived();
        members.PublishSoon();      // calls are waiting for these members
        SendIfChanged();
    }

    public void Receive(MemberLink link, LinkControl.Departed departed)
    {
        if (departed.Peers.IsEmpty)
            Announce(link);
        else if (link == _source)
            members.Remove(departed.Peers.Where(peer => links.Find(peer) is null));
    }

    /// <summary>Reports members that this peer's own timers have removed. The source sends again those that it still lists.</summary>
    public void OnEnded(IEnumerable<PeerId> ended)
    {
        if (_source is null)
            return;
        foreach (PeerId[] batch in ended.Chunk(KnownMember.MaxCount))
        {
            Array.ForEach(batch, members.View.RemoveTombstone);
            _source.Transfer.Send(new LinkControl.Departed([.. batch]));
        }
    }

    private void Announce(MemberLink link) => link.Transfer.Send(own.Handed is { } announcement ? [announcement] : []);

    private void Switch(MemberLink? source)
    {
        _source = source;
        _unconfirmed = null;
        clock.Cancel(this);
        if (source is null)
        {
            members.SetCoverage(null, estimate: 0);
        }
        else
        {
            EvictUnneeded();
            members.Unconfirm();      // the new source does not report the members that have already left
            members.SetCoverage(members.Coverage ?? MemberInterests.None, members.Estimate);
            Send(FirstRetry);
        }

        progress.IsServed = IsServed;
    }

    // The source reports only on the members that this peer needs, so the others would become stale.
    private void EvictUnneeded() => Array.ForEach(
        [.. members.View.Entries.Where(member => !member.IsLinked && !_interests.Matches(member.Announcement))], members.View.Evict);

    // One interest is in flight at a time, so that a burst of new topics is sent together.
    private void SendIfChanged()
    {
        if (_source is not null && _unconfirmed is null && !ReferenceEquals(_interests, members.Coverage))
            Send(FirstRetry);
    }

    private void Send(TimeSpan retry)
    {
        if (!ReferenceEquals(_unconfirmed, _interests))
            _version++;
        _unconfirmed = _interests;
        _source!.Transfer.Send(new LinkControl.Interest(_version, _interests.Selectors));
        _source.HasInterest = true;
        MonotonicTime sentAt = clock.Now;
        clock.Once(this, FailoverAfter, () =>
        {
            // Calls are waiting, and a source that has lost power keeps its link for longer. Congestion looks the same, so each link is tried once.
            if (_source.ReceivedAt < sentAt && links.With(LinkRole.Uplink).FirstOrDefault(link => !link.HasInterest) is { } spare)
                Switch(spare);
            else
                clock.Once(this, retry - FailoverAfter, () => Repeat(Handshakes.Backoff(retry, doublings: 1, MaxRetry)));
        });
    }

    // An uplink that has missed the hello ignores everything about members.
    private void Repeat(TimeSpan retry)
    {
        _source!.Transfer.Send(new LinkControl.Hello(MeshContext.Agent, mesh.Capabilities, Links: 0, mesh.Settings.Topology.MaxPeers));
        Send(retry);
    }
}
