using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>
/// Membership anti-entropy with the neighbours that support it: each side sends a digest of the members it knows, and the other replies with the
/// missing announcements.
/// </summary>
internal sealed class MemberNeighbours(MeshContext mesh, MemberList members, OwnPresence own, Random random, IActorRef router, IActorClock clock)
{
    private const int MaxBatchBytes = 48 * 1024;
    private static readonly TimeSpan MinAnswerInterval = TimeSpan.FromSeconds(5);

    private readonly MembersSettings _settings = mesh.Settings.Members;
    private readonly SortedDictionary<PeerId, Neighbour> _links = [];
    private readonly SortedSet<PeerId> _new = [];

    public int Count => _links.Count;

    public bool Contains(PeerId peer) => _links.ContainsKey(peer);

    /// <summary>The signature verification budget of a neighbour; null if the peer is not a neighbour.</summary>
    public RateLimit? BudgetOf(PeerId peer) => _links.GetValueOrDefault(peer)?.Budget;

    /// <summary>Starts sending a digest to a random neighbour periodically.</summary>
    public void Start() => clock.Once("sync", _settings.SyncInterval * (0.5 + random.NextDouble()), () =>
    {
        SendDigestToRandom();
        clock.Every("sync", _settings.SyncInterval, SendDigestToRandom);
    });

    public void Add(PeerId peer, IActorRef link, bool keepsDirectory)
    {
        Neighbour neighbour = _links[peer] = new(link, new(_settings.VerificationsPerSecond, _settings.VerificationBurst));
        neighbour.Directory = keepsDirectory ? new(clock, neighbour.Send) : null;
        _new.Add(peer);
        clock.Once("gathered", _settings.Gather, SendDigestToNew);
    }

    /// <returns>False if the peer was not a neighbour.</returns>
    public bool Remove(PeerId peer)
    {
        _new.Remove(peer);
        _links.GetValueOrDefault(peer)?.Directory?.Stop();
        return _links.Remove(peer);
    }

    /// <summary>Answers a neighbour's digest with the announcements that it lacks.</summary>
    public void SendMissing(PeerId peer, LinkControl.KnownMembers digest)
    {
        DateTimeOffset now = clock.Now;
        Neighbour neighbour = _links[peer];
        if (now - neighbour.AnsweredAt < MinAnswerInterval)
        {
            mesh.Counters.Drop(DropReason.MemberOverBudget);
            return;
        }

        neighbour.AnsweredAt = now;
        foreach (MemberNotice.Suspect suspicion in members.View.Contradict(digest.Known, now))
            router.Tell(new NetworkRouterProtocol.Flood(Subtypes.Member, suspicion.ToJson()));
        ImmutableArray<HandedAnnouncement> missing = members.View.LackedBy(peer, [.. digest.Known, .. digest.Gone], now);
        neighbour.Send(own.LackedBy(digest) is { } announcement ? missing.Insert(0, announcement) : missing);
        neighbour.Directory?.Start([.. members.View.DirectoryLackedBy(peer, digest, now).Where(handed => !missing.Contains(handed))]);
    }

    /// <summary>Returns to a neighbour what it announced with a greater incarnation than it has now, so that it can exceed that.</summary>
    public void SendSuperseding(PeerId peer, RawJson announcement)
    {
        if (_links.GetValueOrDefault(peer) is { } neighbour && neighbour.Budget.TryTake(clock.Now))
            neighbour.Send(new LinkControl.Announcements([new(announcement, 1)]));
    }

    private static IEnumerable<ImmutableArray<HandedAnnouncement>> InBatches(ImmutableArray<HandedAnnouncement> all)
    {
        ImmutableArray<HandedAnnouncement>.Builder part = ImmutableArray.CreateBuilder<HandedAnnouncement>();
        var bytes = 0;
        foreach (HandedAnnouncement handed in all)
        {
            if (part.Count > 0 && (part.Count >= HandedAnnouncement.MaxCount || bytes + handed.Frame.Utf8.Length > MaxBatchBytes))
            {
                yield return part.DrainToImmutable();
                bytes = 0;
            }

            part.Add(handed);
            bytes += handed.Frame.Utf8.Length;
        }

        if (part.Count > 0)
            yield return part.DrainToImmutable();
    }

    private void SendDigestToNew()
    {
        foreach (PeerId peer in _new)
            SendDigest(_links[peer]);
        _new.Clear();
    }

    private void SendDigestToRandom()
    {
        if (_links.Count > 0 && !own.IsAway)
            SendDigest(_links.ElementAt(random.Next(_links.Count)).Value);
    }

    private void SendDigest(Neighbour neighbour)
    {
        ImmutableArray<KnownMember> known = members.View.Digest(random);
        neighbour.Send(new LinkControl.KnownMembers(own.Known is { } self ? known.Add(self) : known, members.View.LastGone()));
    }

    private sealed class Neighbour(IActorRef link, RateLimit budget)
    {
        public RateLimit Budget => budget;

        public DateTimeOffset AnsweredAt { get; set; } = DateTimeOffset.MinValue;

        public DirectoryTransfer? Directory { get; set; }

        public void Send(ImmutableArray<HandedAnnouncement> announcements)
        {
            foreach (ImmutableArray<HandedAnnouncement> part in InBatches(announcements))
                Send(new LinkControl.Announcements(part));
        }

        public void Send(LinkControl control) => link.Tell(new RemotePeerProtocol.Say(control));
    }
}
