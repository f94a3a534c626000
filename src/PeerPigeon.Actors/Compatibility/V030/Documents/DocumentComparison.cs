using System.Collections.Immutable;
using PeerPigeon.Actors.Internal.Base.Runtime;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>Compares hash trees with an older member, and exchanges the entries that differ.</summary>
/// <remarks>
/// The initiator drives the exchange step by step (<see cref="DocumentMessage"/>). This peer passes over the tree once, and stays at some leaves only
/// while they bring something new, so lasting differences neither prolong a comparison nor hide others. Unsolicited entries are ignored.
/// </remarks>
/// <param name="views">Provides the hash trees to compare.</param>
/// <param name="pending">Is notified of the versions that the other member has.</param>
/// <param name="host">Sends messages and stores received entries.</param>
/// <param name="random">Shuffles entries.</param>
/// <param name="onEnded">Called after each comparison that this peer began, with the member if it should be repeated.</param>
internal sealed class DocumentComparison(
    DocumentTable table, DocumentViews views, PendingEntries pending, ISyncHost host, IActorClock clock, Random random, Action<PeerId?> onEnded)
{
    private const int Width = HashTree.Width, MaxBranches = 8, MaxVersions = 256, MaxPerLeaf = DocumentMessage.MaxNumbers / 4;
    private const int MaxMembers = 4096, MaxIdleRounds = 8, MaxFailures = 5;

    // The timeout doubles with each failure, as a slow line needs it.
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(5), MaxTimeout = TimeSpan.FromSeconds(80);

    private readonly Dictionary<PeerId, V030Member> _members = [];
    private Round? _round;
    private int _request;

    /// <summary>Whether a comparison that this peer began is under way.</summary>
    public bool IsInProgress => _round is not null;

    public void Begin(PeerId other, bool isCausal)
    {
        _round = new(other, isCausal) { Without = isCausal ? host.Blocked : [] };
        AskBranches(_round);
    }

    /// <summary>Forgets the versions that were refused from some members.</summary>
    public void Forget(Func<PeerId, bool> isOutdated)
    {
        foreach (PeerId member in _members.Keys.Where(isOutdated).ToArray())
            _members.Remove(member);
    }

    /// <summary>A document waits for parts, which may have been refused while it was unknown.</summary>
    public void OnArriving(EntryHead document)
    {
        foreach (V030Member member in _members.Values)
            member.ForgetLeaf(DocumentSlots.LeafOf(document.Place));
    }

    /// <summary>Handles a comparison message from another member.</summary>
    public void On(PeerId from, DocumentMessage message)
    {
        // Version 0.2.0 does not echo the request number, so any of its answers counts as current.
        bool isCurrent = !message.IsCausal || message.Request == _request;
        Round? round = isCurrent && _round?.Other == from && _round.IsCausal == message.IsCausal ? _round : null;
        switch (message.Step)
        {
            case DocumentStep.Branches when message.Numbers.Length == Width: AnswerBranches(from, message); break;
            case DocumentStep.Leaves when round is { Asked.Count: 0 }: OnLeaves(round, message); break;
            case DocumentStep.Versions: AnswerVersions(from, message); break;
            case DocumentStep.Entries: OnEntries(from, round is { Asked.Count: > 0 } ? round : null, message); break;
        }
    }

    private void AskBranches(Round round)
    {
        DocumentView view = views.For(round.IsCausal, round.Without);
        round.LastWrite = pending.LastWrite;
        Request(round, view, new DocumentMessage(DocumentStep.Branches, [round.NextBranch], [.. view.Tree.Branches()], []));
    }

    private void AnswerBranches(PeerId from, DocumentMessage message)
    {
        DocumentView view = ViewFor(message);
        IReadOnlyList<ulong> local = view.Tree.Branches();
        ImmutableArray<int> differing = [.. From(message.Places.FirstOrDefault()).Where(branch => local[branch] != message.Numbers[branch])];
        DocumentMessage answer = new(DocumentStep.Leaves, differing, [.. differing.Take(MaxBranches).SelectMany(view.Tree.LeavesOf)], []);
        // An older member does not know partial sources, and tries others only if this one is not settled.
        bool isSettled = message.IsCausal && host.Describe(message with { IsSettled = true }, answer, from) is { IsSettled: true, IsPartial: false };
        Send(from, view, message.Request, answer with { IsSettled = isSettled });
    }

    private void OnLeaves(Round round, DocumentMessage message)
    {
        DocumentView view = ViewFor(message);
        if (!view.Without.SequenceEqual(round.Without) && !round.HasRestarted)
        {
            round.HasRestarted = true;
            round.Without = view.Without;      // the other member blocks more owners, so the hashes we sent are not comparable
            AskBranches(round);
            return;
        }

        round.FirstAnswer ??= message with { IsSettled = message.IsSettled || !round.IsCausal };
        // The other member has all local entries in the branches whose hashes match.
        pending.OnShared(From(0).Except(message.Places).SelectMany(branch => pending.In(branch, round.LastWrite)).Where(view.Includes));
        int[] ahead = [.. message.Places.Where(branch => branch >= round.NextBranch && branch < Width)];
        int count = Math.Min(message.Places.Zip(ahead).TakeWhile(pair => pair.First == pair.Second).Count(), message.Numbers.Length / Width);
        foreach ((int index, int branch) in ahead.Take(count).Index())
        {
            IReadOnlyList<ulong> local = view.Tree.LeavesOf(branch), remote = message.Numbers.Slice(index * Width, Width);
            bool IsSameLeaf(int leaf) => local[leaf % Width] == remote[leaf % Width];
            pending.OnShared(pending.In(branch, round.LastWrite).Where(head => IsSameLeaf(DocumentSlots.LeafOf(head.Place)) && view.Includes(head)));
            foreach (int leaf in From(0).Where(leaf => local[leaf] != remote[leaf]))
            {
                if (!MemberOf(round.Other).IsSettled((branch * Width) + leaf, local[leaf], remote[leaf]))
                    round.Leaves.Enqueue(((branch * Width) + leaf, remote[leaf]));
            }
        }

        round.NextBranch = count > 0 && count < ahead.Length ? ahead.Take(count).Max() + 1 : Width;
        Continue(round);
    }

    private void Continue(Round round)
    {
        DocumentView view = views.For(round.IsCausal, round.Without);
        V030Member member = MemberOf(round.Other);
        int count = round.Asked.Sum(asked => ListOf(asked.Leaf).Count());
        while (count < MaxVersions && round.Asked.Count < MaxVersions && round.Leaves.TryDequeue(out (int Leaf, ulong Hash) next))
        {
            round.Asked.Add(next);
            count += ListOf(next.Leaf).Count();
        }

        if (round.Asked.Count > 0)
        {
            member.AskedUntil = clock.Now + MaxTimeout;
            IEnumerable<ulong> versions = round.Asked.SelectMany(asked => ListOf(asked.Leaf)).SelectMany(one => (ulong[])[one.Number, one.Version]);
            Request(round, view, new DocumentMessage(
                DocumentStep.Versions, [.. round.Asked.Select(asked => asked.Leaf)], [.. versions.Take(DocumentMessage.MaxNumbers)], []));
        }
        else if (round.NextBranch < Width)
        {
            AskBranches(round);
        }
        else
        {
            _round = null;
            member.Failures /= 2;
            clock.Cancel(this);
            host.OnCompared(round.Other, round.FirstAnswer!);
            onEnded(null);
        }

        // If a leaf's list does not fit into one message, each round sends a different section of it.
        IEnumerable<(ulong Number, ulong Version)> ListOf(int leaf)
        {
            (ulong Number, ulong)[] all = [.. view.InLeaf(leaf).UnionBy(member.RefusedIn(leaf), one => one.Number)];
            return all.Length <= MaxPerLeaf ? all : all.Skip(random.Next(all.Length - MaxPerLeaf + 1)).Take(MaxPerLeaf);
        }
    }

    private void AnswerVersions(PeerId from, DocumentMessage message)
    {
        DocumentView view = ViewFor(message);
        V030Member member = MemberOf(from);
        var theirs = new Dictionary<ulong, ulong>();
        for (var i = 0; i + 1 < message.Numbers.Length; i += 2)
            theirs[message.Numbers[i]] = message.Numbers[i + 1];
        (ulong Number, ulong Version)[] local = [.. message.Places.Where(leaf => leaf < HashTree.Leaves).Distinct().SelectMany(view.InLeaf)];
        (ulong Number, ulong Version)[] offered = [.. theirs.Select(entry => (entry.Key, entry.Value))];
        member.Asked = [.. offered.Except(local).Where(one => table.Wants(one.Item1) && !member.HasRefused(one.Item1, one.Item2))
            .Take(DocumentMessage.MaxEntries)];
        if (member.Asked.Length > 0)
            member.AskedUntil = clock.Now + MaxTimeout;
        Send(from, view, message.Request, new DocumentMessage(
            DocumentStep.Entries, [], [.. member.Asked.Select(one => one.Number)], Pack(view, local.Except(offered).Select(one => one.Item1), [])));
    }

    private void OnEntries(PeerId from, Round? round, DocumentMessage message)
    {
        if (_members.GetValueOrDefault(from) is not { } member || clock.Now > member.AskedUntil)
            return;
        IntakeResult result = host.Take(from, message, EntrySource.Released);
        int news = result.Taken + result.Refused.Count(head => message.IsCausal
            ? member.Refuse(head.Number, head.Id)
            : member.Refuse(head.Place, head.Fingerprint));
        if (round is null)
        {
            // A malformed entry has no number, so it is known only as the answer to a request.
            foreach ((ulong number, ulong version) in news == 0 && result.Invalid > 0 ? member.Asked : [])
                member.Refuse(number, version);
            return;
        }

        DocumentView view = views.For(round.IsCausal, round.Without);
        ImmutableArray<RawJson> entries = Pack(view, message.Numbers.Where(number => !round.Sent.Contains(number)), round.Sent);
        if (!entries.IsEmpty)
            Send(from, view, request: null, new DocumentMessage(DocumentStep.Entries, [], [], entries));
        // A full message may have left out entries, even if all that it had were known.
        bool isFull = message.Entries.Length == DocumentMessage.MaxEntries
            || message.Entries.Sum(one => one.Utf8.Length) >= DocumentBatches.EnoughBytes;
        round.IdleRounds = news > 0 || !entries.IsEmpty ? 0 : round.IdleRounds + 1;
        if (round.IdleRounds > (isFull ? MaxIdleRounds : 0))
            Settle(round, view, member, message.Numbers);
        Continue(round);
    }

    private void Settle(Round round, DocumentView view, V030Member member, ImmutableArray<ulong> stillWanted)
    {
        // The other member has every version that it does not ask for, unless its list was cut off.
        bool listsAllMissing = round.IsCausal && stillWanted.Length < DocumentMessage.MaxEntries;
        foreach ((int leaf, ulong remote) in round.Asked)
        {
            member.Settle(leaf, view.Tree.LeavesOf(leaf / Width)[leaf % Width], remote);
            if (!listsAllMissing)
                continue;
            IEnumerable<EntryHead> inLeaf = pending.In(leaf / Width, round.LastWrite).Where(head => DocumentSlots.LeafOf(head.Place) == leaf);
            pending.OnShared(inLeaf.Where(head => view.Includes(head) && !stillWanted.Contains(head.Number)));
        }

        round.Asked.Clear();
        round.Sent.Clear();
        round.IdleRounds = 0;
    }

    private void Request(Round round, DocumentView view, DocumentMessage message)
    {
        V030Member member = MemberOf(round.Other);
        _request = (_request + 1) % int.MaxValue;
        Send(round.Other, view, _request, message);
        clock.Once(this, TimeSpan.FromTicks(Math.Min(MinTimeout.Ticks << Math.Min(member.Failures, MaxFailures), MaxTimeout.Ticks)), () =>
        {
            _round = null;
            if (round.FirstAnswer is null)
                host.OnUnreachable(round.Other, isLasting: false);
            member.Failures++;
            onEnded(member.Failures < MaxFailures ? round.Other : null);
        });
    }

    private V030Member MemberOf(PeerId peer)
    {
        if (_members.TryGetValue(peer, out V030Member? member))
            return member;
        if (_members.Count >= MaxMembers)
            _members.Clear();
        member = new();
        _members[peer] = member;
        return member;
    }

    // Both sides leave out the owners that either of them blocks.
    private DocumentView ViewFor(DocumentMessage message) =>
        views.For(message.IsCausal, message.IsCausal ? [.. message.Without.Union(host.Blocked).Order().Take(DocumentMessage.MaxNumbers)] : []);

    private void Send(PeerId to, DocumentView view, int? request, DocumentMessage message) => host.Send(to, message with
    {
        IsCausal = view.IsCausal, Request = view.IsCausal ? request : null, Without = message.Step == DocumentStep.Entries ? [] : view.Without,
    });

    private static IEnumerable<int> From(int first) => Enumerable.Range(0, Width).Select(step => (int)(((uint)first + (uint)step) % Width));

    // Returns as many entries as fit into one message. A document precedes its parts, which are rejected without it.
    private ImmutableArray<RawJson> Pack(DocumentView view, IEnumerable<ulong> numbers, HashSet<ulong> packed)
    {
        EntryHead[] heads = [.. view.Find(numbers).OrderBy(head => head.Kind == DocumentKind.Part).ThenBy(_ => random.Next())];
        HashSet<EntryHead> included = [];
        List<EntryHead> loaded = [];
        ImmutableArray<RawJson> entries = DocumentBatches.Of(heads.SelectMany(WithDocument).SelectMany(Load)).FirstOrDefault([]);
        packed.UnionWith(loaded.Take(entries.Length).Select(view.NumberOf));
        return entries;

        IEnumerable<DocumentEntry> Load(EntryHead head)
        {
            // An older member would drop the whole message for an entry that is nested too deeply. Only floods can carry that.
            if (table.Cache.Find(head)?.Entry is not { } entry || !DocumentMessage.IsShallow(entry.Encode()))
                return [];
            loaded.Add(head);
            return [view.IsCausal ? entry : entry.With(entry.Signature, causality: null)];
        }

        IEnumerable<EntryHead> WithDocument(EntryHead head) =>
            table.ArrivingWith(head) is { } document && included.Add(document) ? [document, head] : [head];
    }

    // A comparison that this peer initiated.
    private sealed class Round(PeerId other, bool isCausal)
    {
        public PeerId Other => other;

        public bool IsCausal => isCausal;

        public required ImmutableArray<ulong> Without { get; set; }

        public bool HasRestarted { get; set; }

        public DocumentMessage? FirstAnswer { get; set; }

        public int NextBranch { get; set; }

        /// <summary>The leaves that differ, with the other member's hashes.</summary>
        public Queue<(int Leaf, ulong Hash)> Leaves { get; } = [];

        /// <summary>Those of them that are being compared.</summary>
        public List<(int Leaf, ulong Hash)> Asked { get; } = [];

        /// <summary>The entries of those leaves that the other member was sent.</summary>
        public HashSet<ulong> Sent { get; } = [];

        /// <summary>Requests in a row that brought nothing new.</summary>
        public int IdleRounds { get; set; }

        /// <summary>The last write that the hashes included.</summary>
        public long LastWrite { get; set; }
    }
}
