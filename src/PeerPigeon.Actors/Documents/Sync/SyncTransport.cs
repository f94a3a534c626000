using Akka.Actor;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Links;
using PeerPigeon.Actors.Routing;
using PeerPigeon.Actors.Sessions;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Documents;

/// <summary>Carries the synchronization of all buckets, and paces it so that messages and requests do not queue behind it.</summary>
/// <remarks>
/// A member has one request outstanding per partner, whose size follows the queueing delay, as in LEDBAT. That protects its
/// own line from many partners. Answers are bulk data, so the <see cref="Common.SendScheduler"/> protects the line of the partner.
/// </remarks>
/// <param name="context">Has all members and links.</param>
internal sealed class SyncTransport(StorageContext context, NetworkName home)
{
    private const int MinBudget = 2 * 1024, FirstBudget = 8 * 1024, MaxBudget = 48 * 1024, MaxPeers = 4096;

    // More than this is not worth routing through other members.
    private const int LinkBytes = 8 * 1024;

    private static readonly TimeSpan TargetDelay = TimeSpan.FromMilliseconds(150);
    private static readonly TimeSpan LinkWait = TimeSpan.FromSeconds(3), LinkRetry = TimeSpan.FromSeconds(30);

    private readonly Dictionary<PeerIdentity, Path> _paths = [];

    /// <summary>All members and links, whatever buckets they keep.</summary>
    public StorageMemory Network => context.Memory;

    /// <inheritdoc cref="Common.LinkQueues.IsCongested" />
    public bool IsCongested => context.Mesh.Sending.Queues.IsCongested;

    private IActorClock Clock => context.Clock;

    public void Tell(NetworkRouterProtocol.ICommand command) =>
        context.Networks.Tell(new NetworkProtocol.ToRouter(home, command), ActorRefs.NoSender);

    public void Send(PeerId to, DocumentMessage message)
    {
        if (message.Step == DocumentStep.Fetch && home.IsPrivate && !PathTo(to).RefusesPacked)
            message = message with { IsPacked = true };
        RawJson payload = message.Encode();

        // These stay in order on a link, so that a probe is answered after a slow fetch, which then need not be repeated.
        bool isBulk = message.Step is DocumentStep.Changes or DocumentStep.Fetched or DocumentStep.Compared;
        Tell(new Unicast(to, UnicastKind.Document, payload) { NeedsSearch = message.NeedsSearch, IsBulk = isBulk });
        if (isBulk && LinkTo(to) is null)
            Demand(to, payload.Utf8.Length, isUrgent: false);
    }

    /// <summary>Whether compressing is worthwhile on the path to a member.</summary>
    public bool CompressesFor(PeerId member) => context.Mesh.CompressesOn(LinkTo(member));

    /// <summary>A member has sent packed values that this peer cannot restore, so later fetches ask for the stored ones.</summary>
    public void RefusePacked(PeerId member) => PathTo(member).RefusesPacked = true;

    /// <summary>Whether to wait a moment before fetching this much, because a link to the member is being opened.</summary>
    public bool AwaitsLink(PeerId member, long bytes)
    {
        bool mayOpenLinks = context.Mesh.Settings.Messaging.Links != 0 && context.Mesh.Ports.Key is not null;
        if (bytes < LinkBytes || !mayOpenLinks || LinkTo(member) is not null)
            return false;
        Path path = PathTo(member);
        if (Clock.Now - path.AskedAt > LinkRetry)
            path.AskedAt = Clock.Now;
        Demand(member, bytes: 0, isUrgent: true);
        return Clock.Now - path.AskedAt < LinkWait;
    }

    /// <summary>Queues a request to a member.</summary>
    /// <param name="tryRequest">Called with the number of bytes to ask for. If it returns true, <see cref="EndDownload"/> must follow.</param>
    public void Download(PeerId member, Func<int, bool> tryRequest)
    {
        Path path = PathTo(member);
        path.Waiting.Enqueue(tryRequest);
        Next(path);
    }

    public void EndDownload(PeerId member)
    {
        Path path = PathTo(member);
        path.IsBusy = false;
        Next(path);
    }

    /// <summary>Adjusts the size of requests to the time that an answer took.</summary>
    public void OnAnswer(PeerId member, int bytes, TimeSpan roundTrip)
    {
        Path path = PathTo(member);
        object? link = LinkTo(member);
        if (link != path.Link || roundTrip < path.RoundTrip)
        {
            path.Link = link;
            path.RoundTrip = roundTrip;
        }

        TimeSpan delay = roundTrip - path.RoundTrip;
        int used = Math.Min(bytes, path.Budget);
        double budget = path.Budget;
        if (delay > TargetDelay)
            budget = used * (TargetDelay / delay);
        else if (2 * delay < TargetDelay)
            budget = Math.Max(path.Budget, 2.0 * used);
        path.Budget = (int)Math.Clamp(budget, MinBudget, MaxBudget);
        path.HasHeadroom = path.Budget == MaxBudget && 2 * delay < TargetDelay;
    }

    /// <summary>Whether the largest answers of a member have arrived without lengthening the round trip.</summary>
    public bool HasHeadroom(PeerId member) => PathTo(member).HasHeadroom;

    /// <summary>The bytes that have arrived on the link to a member, including those of an incomplete answer.</summary>
    public long BytesFrom(PeerId member) => context.Mesh.Sending.Queues.BytesFrom(member);

    private static void Next(Path path)
    {
        while (!path.IsBusy && path.Waiting.TryDequeue(out Func<int, bool>? tryRequest))
            path.IsBusy = tryRequest(path.Budget);
    }

    private ILink? LinkTo(PeerId member) => (Network.Links.Find(member) ?? Network.OnDemandLinks.GetValueOrDefault(member))?.Link;

    private void Demand(PeerId member, int bytes, bool isUrgent)
    {
        if (PathTo(member).Demand.Add(bytes, isUrgent, Clock.Now))
            Tell(new OnDemandProtocol.LinkWanted(member, HasTunnel: false));
    }

    private Path PathTo(PeerId member)
    {
        if (_paths.TryGetValue(member, out Path? path))
            return path;
        if (_paths.Count >= MaxPeers)
        {
            foreach (PeerIdentity idle in _paths.Where(known => !known.Value.IsBusy).Select(known => known.Key).ToArray())
                _paths.Remove(idle);
        }

        path = new(new LinkDemand(context.Mesh.Settings.Messaging.LinkIdle));
        _paths[member] = path;
        return path;
    }

    private sealed record Path(LinkDemand Demand)
    {
        public Queue<Func<int, bool>> Waiting { get; } = [];

        public bool IsBusy { get; set; }

        public bool RefusesPacked { get; set; }

        public bool HasHeadroom { get; set; }

        public int Budget { get; set; } = FirstBudget;

        /// <summary>The shortest round trip on <see cref="Link"/>.</summary>
        public TimeSpan RoundTrip { get; set; } = TimeSpan.MaxValue;

        public object? Link { get; set; }

        public MonotonicTime AskedAt { get; set; }
    }
}
