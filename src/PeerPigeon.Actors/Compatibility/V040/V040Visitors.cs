using System.Collections.Immutable;
using PeerPigeon.Actors.Internal.Base.Context;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Actors.Internal.Overlay.Networks;
using PeerPigeon.Protocol;
using static PeerPigeon.Actors.MembersProtocol;

namespace PeerPigeon.Actors.Compatibility.V040;

/// <summary>Hides older members that have only fallen back to "global" from the storage of a peer whose home it is.</summary>
/// <remarks>
/// Up to 0.4.0, such a visitor declares documents and a queue, but ignores their messages. Only that distinguishes it from an older resident, so
/// each is sent a probe. One that stays silent is treated like a current visitor until it sends a document message.
/// </remarks>
/// <param name="context">Has the home network, and receives the corrected members and links.</param>
/// <param name="send">Sends a message of the default bucket.</param>
/// <param name="changed">Called after a correction, with whether it has added a holder.</param>
internal sealed class V040Visitors(StorageContext context, Action<PeerId, DocumentMessage> send, Action<bool> changed)
{
    private const int ProbesUntilSilent = 2, UnusedRequest = int.MaxValue;
    private static readonly TimeSpan FirstDelay = TimeSpan.FromSeconds(1), MaxDelay = TimeSpan.FromHours(6);

    private readonly Dictionary<PeerIdentity, Candidate> _candidates = [];
    private MembersChanged? _members;
    private LinkTable? _links;

    /// <summary>The members that have not answered their probes.</summary>
    public ImmutableHashSet<PeerIdentity> Silent { get; private set; } = [];

    public static MembersChanged Hide(MembersChanged members, ImmutableHashSet<PeerIdentity> silent) => silent.IsEmpty ? members : members with
    {
        Members = [.. members.Members.Select(one => silent.Contains(one.Id) ? one with { Capabilities = Served(one.Capabilities) } : one)],
    };

    public static LinkTable Hide(LinkTable links, ImmutableHashSet<PeerIdentity> silent)
    {
        foreach (LinkEntry link in links.Entries.Values.Where(link => silent.Contains(link.Peer)))
            links = links with { Entries = links.Entries.SetItem(link.Peer, link with { Capabilities = Served(link.Capabilities ?? []) }) };
        return links;
    }

    public MembersChanged Filter(MembersChanged members)
    {
        if (!context.Memory.Home.IsGlobal)
            return members;
        _members = members;
        Review();
        return Hide(members, Silent);
    }

    public LinkTable Filter(LinkTable links)
    {
        if (!context.Memory.Home.IsGlobal)
            return links;
        _links = links;
        Review();
        return Hide(links, Silent);
    }

    public void OnReceived(PeerId from)
    {
        if (!_candidates.TryGetValue(from, out Candidate? candidate))
            return;
        context.Clock.Cancel(candidate);
        SetSilent(from, isSilent: false);
    }

    public void Clear()
    {
        _members = null;
        _links = null;
        Review();
    }

    private static ImmutableArray<string> Served(ImmutableArray<string> declared) =>
        NetworkRules.CapabilitiesIn(NetworkName.Global, isFallback: true, declared);

    // Version 0.2.0 does not answer the probe.
    private static bool MayBeVisitor(ImmutableArray<string> declared) =>
        !declared.Contains(Capabilities.Resident)
            && (declared.Contains(Capabilities.DocumentFeeds) || declared.Contains(Capabilities.CausalDocuments));

    private void Review()
    {
        SortedSet<PeerIdentity> present =
        [
            .. (_members?.Members ?? []).Where(member => MayBeVisitor(member.Capabilities)).Select(member => member.Id),
            .. (_links ?? LinkTable.Empty).Entries.Values.Where(link => MayBeVisitor(link.Capabilities ?? [])).Select(link => link.Peer),
        ];
        foreach ((PeerIdentity gone, Candidate candidate) in _candidates.Where(known => !present.Contains(known.Key)).ToArray())
        {
            context.Clock.Cancel(candidate);
            _candidates.Remove(gone);
            Silent = Silent.Remove(gone);
        }

        foreach (PeerIdentity member in present.Where(member => !_candidates.ContainsKey(member)))
        {
            Candidate candidate = new();
            _candidates[member] = candidate;
            Probe(member.Id, candidate, attempt: 1, FirstDelay);
        }
    }

    private void Probe(PeerId member, Candidate candidate, int attempt, TimeSpan delay)
    {
        send(member, new DocumentMessage(DocumentStep.Confirm, [], [], []) { IsCausal = true, Request = UnusedRequest, NeedsSearch = attempt > 1 });
        context.Clock.Once(candidate, delay, () =>
        {
            Probe(member, candidate, attempt + 1, 2 * delay < MaxDelay ? 2 * delay : MaxDelay);
            if (attempt >= ProbesUntilSilent && !context.Mesh.Sending.Queues.IsCongested)
                SetSilent(member, isSilent: true);
        });
    }

    private void SetSilent(PeerId member, bool isSilent)
    {
        if (Silent.Contains(member) == isSilent)
            return;
        Silent = isSilent ? Silent.Add(member) : Silent.Remove(member);
        if (_members is not null)
            context.Memory.Set(Filter(_members));
        if (_links is not null)
            context.Memory.Set(Filter(_links));
        changed(!isSilent);
    }

    /// <summary>The key of a probe timer.</summary>
    private sealed class Candidate;
}
