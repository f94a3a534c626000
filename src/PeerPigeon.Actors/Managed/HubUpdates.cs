using System.Collections;
using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Managed;

/// <summary>Carries revocations through the hub to members that no informed link reaches, such as the leaves of a stolen server.</summary>
/// <remarks>
/// An admin polls each member until it confirms. A member that is behind answers with its locator, and gets the statements. While the servers are
/// down, every change travels this way.
/// </remarks>
/// <param name="mesh">Has this peer's node type.</param>
/// <param name="view">Has the links.</param>
/// <param name="suggest">Offers a leaf other uplinks, because the hub introduces it to no member while a removed server is connected.</param>
internal sealed class HubUpdates(
    MeshContext mesh, ManagedNetwork network, OverlayView view, Action<RosterProtocol.Signal> send,
    Action<RosterProtocol.SuggestUplinks> suggest, IActorClock clock)
{
    private const int PollsPerSecond = 20, UpdateBytes = 16 * 1024, PauseGrowth = 3;

    // A link that has not confirmed a change within a minute is closed, so an older neighbour has the roster.
    private static readonly TimeSpan LinkConfirmation = TimeSpan.FromSeconds(70);
    private static readonly TimeSpan MinPause = TimeSpan.FromSeconds(5), MaxPause = TimeSpan.FromHours(1);

    private readonly HashSet<PeerIdentity> _confirmed = [];
    private readonly Queue<PeerId> _unasked = [];
    private readonly RateLimit _replies = new(perSecond: 10, burst: 100);
    private readonly Lazy<Random> _random = new(mesh.Ports.NewRandom);
    private Roster? _roster;
    private MonotonicTime _changedAt = MonotonicTime.Start;
    private TimeSpan _pause;
    private int _revision;
    private bool _hasGreeted;

    private IEnumerable<PeerId> Neighbours => view.LinksOf(view.Status.OriginalNetworkName).Entries.Keys;

    private IEnumerable<PeerId> OtherAdmins =>
        network.Roster.Members.Where(member => member.IsAdmin && member.Id != network.Self).Select(member => member.Id).Take(PollsPerSecond);

    private bool IsLeaf => mesh.Settings.NodeType == NodeType.Leaf;

    private bool AreUpdatesNeeded => network.Roster.HasRevocations || view.AwaitsServer;

    private bool IsResponsible => AreUpdatesNeeded && network.Admission.Error is null && network.Roster.IsAdmin(network.Self);

    public void OnChanged()
    {
        GreetAdmins();
        Roster? before = _roster;
        Roster roster = network.Roster;
        _roster = roster;
        bool isNewEpoch = before is null || !before.EpochBytes.AsSpan().SequenceEqual(roster.EpochBytes);
        if (isNewEpoch && IsLeaf && roster.HasRevocations)
            clock.Once(nameof(suggest), MinPause, () => suggest(new RosterProtocol.SuggestUplinks([.. OtherAdmins])));
        if (before == roster || !IsResponsible)
            return;
        if (isNewEpoch || view.AwaitsServer)
        {
            _confirmed.Clear();
            _revision = roster.Revision;
            _changedAt = clock.Now;
        }
        else if (before!.IsAdmin(network.Self) && roster.Members.All(member => before.IsMember(member.Id) || IsNewcomer(member)))
        {
            return;
        }

        // After a start, most members become neighbours or confirm when the hub introduces them.
        _pause = before is null ? LinkConfirmation : MinPause;
        clock.Once(this, _pause, BeginRound);

        bool IsNewcomer(RosterEntry member) => member.Admission.Statement.Reference is not null && _confirmed.Add(member.Id);
    }

    public void OnDiscovered(PeerId peer)
    {
        if (IsAwaited(peer) && _replies.TryTake(clock.Now))
            send(new RosterProtocol.Signal(peer, network.CreatePoll(), ThroughMesh: false));
    }

    public void OnSeen(PeerId from, RosterMessage.Seen seen)
    {
        if (seen.Revision < _revision)
            OnDiscovered(from);
        else if (IsAwaited(from))
            _confirmed.Add(from);
    }

    // A newcomer gets the roster on its first link, together with the keys.
    public void OnPoll(PeerId from, RosterMessage.Poll poll)
    {
        if (network.Admission.Invitation is not null || !MayListenTo(from))
            return;
        Reply(from, poll.Heads.All(network.Has) ? new RosterMessage.Seen(poll.Revision) : Behind(next: 0));
        if (IsLeaf && network.Roster.IsAdmin(from))
            suggest(new RosterProtocol.SuggestUplinks([from]));
    }

    public void OnBehind(PeerId from, RosterMessage.Behind behind)
    {
        if (!IsAwaited(from) || !_replies.TryTake(clock.Now))
            return;
        using NetworkCipher? cipher = CipherFor(network.Roster.Find(from)?.Admission.Statement.SubjectKeyText);
        (RosterMessage.Batch batch, int next) = network.Read(journal => NextBatch(journal.Graph, behind));
        if (cipher?.Seal(batch.ToJson().Utf8.Span, AssociatedData(network.Self)) is { } encrypted)
            Reply(from, new RosterMessage.Update(network.Key.PublicKey, next, encrypted));
    }

    public void OnUpdate(PeerId from, RosterMessage.Update update)
    {
        if (network.Admission.Invitation is not null || !MayListenTo(from) || network.Signatures.IdOf(update.Key)?.SameBytes(from) != true)
            return;
        using NetworkCipher? cipher = CipherFor(update.Key);
        if (cipher?.TryOpen(update.Encrypted.Span, AssociatedData(from), out byte[]? opened) != true)
            return;
        if (!RawJson.TryParse(opened, ProtocolLimits.Default, out RawJson json, out _) || RosterMessage.Read(json) is not RosterMessage.Batch batch)
            return;
        if (!network.Accept(batch with { Keys = [] }))
            return;

        Reply(from, batch.HasMore ? Behind(update.Next) : new RosterMessage.Seen(update.Next));
    }

    private static string AssociatedData(PeerIdentity sender) => $"roster\n{sender}";

    private static (RosterMessage.Batch, int Next) NextBatch(StatementGraph graph, RosterMessage.Behind behind)
    {
        BitArray covered = graph.CoveredBy(behind.Statements);
        ImmutableArray<ReadOnlyMemory<byte>>.Builder statements = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>();
        int next = Math.Min(behind.Next, graph.Nodes.Count);
        for (var bytes = 0; next < graph.Nodes.Count && bytes < UpdateBytes; next++)
        {
            if (covered[next])
                continue;
            statements.Add(graph.Nodes[next].Statement.Encoded);
            bytes += statements[^1].Length;
        }

        return (new(statements.DrainToImmutable(), [], HasMore: next < graph.Nodes.Count), next);
    }

    private bool IsAwaited(PeerId peer) => IsResponsible && IsOtherMember(peer) && !_confirmed.Contains(peer);

    private bool IsOtherMember(PeerId peer) => peer != network.Self && network.Roster.IsMember(peer);

    private bool MayListenTo(PeerId peer) => network.Roster.RemovalOf(peer) is null && _replies.TryTake(clock.Now);

    private RosterMessage.Behind Behind(int next) => new(network.Read(journal => journal.Graph.Locator()), next);

    private void Reply(PeerId to, RosterMessage message) => send(new RosterProtocol.Signal(to, message, ThroughMesh: false));

    // The hub's own encryption uses the meeting secret, which removed members know.
    private NetworkCipher? CipherFor(string? publicKey) => publicKey is not null && network.Key.TryAgree(publicKey, out byte[]? secret)
        ? new(NetworkKey.Of(network.Profile.Meeting, secret), network.Profile.Network, _random.Value, TimeProvider.System)
        : null;

    // The hub does not notify every admin that a leaf has started, and an admin's next round may be an hour away.
    private void GreetAdmins()
    {
        if (_hasGreeted || !network.HasCompared || !IsLeaf)
            return;
        _hasGreeted = true;
        clock.Once(nameof(GreetAdmins), MinPause, () =>
        {
            HashSet<PeerIdentity> neighbours = [.. Neighbours];
            foreach (PeerId admin in OtherAdmins.Where(admin => !neighbours.Contains(admin)))
                Reply(admin, new RosterMessage.Seen(Revision: 0));
        });
    }

    private void BeginRound()
    {
        HashSet<PeerIdentity> neighbours = [.. Neighbours];
        if (clock.Now - _changedAt >= LinkConfirmation)
            _confirmed.UnionWith(neighbours);
        PeerId[] awaited = [.. network.Roster.Members.Select(member => member.Id).Where(IsAwaited)];
        _unasked.Clear();
        foreach (PeerId member in awaited.Where(member => !neighbours.Contains(member)))
            _unasked.Enqueue(member);
        if (awaited.Length > 0)
            SendPolls();
    }

    private void SendPolls()
    {
        RosterMessage.Poll poll = network.CreatePoll();
        for (var sent = 0; sent < PollsPerSecond && _unasked.TryDequeue(out PeerId member); sent++)
            Reply(member, poll);
        if (_unasked.Count > 0)
        {
            clock.Once(this, TimeSpan.FromSeconds(1), SendPolls);
        }
        else
        {
            _pause = TimeSpan.FromTicks(Math.Min(_pause.Ticks * PauseGrowth, MaxPause.Ticks));
            clock.Once(this, _pause, BeginRound);
        }
    }
}
