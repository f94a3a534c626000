using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Anti-entropy for documents: compares hash trees with another member and exchanges the entries that differ.</summary>
/// <remarks>
/// The initiator drives the exchange step by step (<see cref="DocumentMessage"/>) and repeats it until nothing differs. The responder keeps no state
/// except which peers it requested entries from. So a lost message causes only a delay, and unsolicited entries are ignored.
/// </remarks>
/// <param name="table">The documents.</param>
/// <param name="views">Provides the hash trees to compare.</param>
/// <param name="pending">Is notified of the versions that the other member has.</param>
/// <param name="host">Sends messages and stores received entries.</param>
/// <param name="clock">The clock.</param>
/// <param name="random">Selects the starting position in the tree.</param>
internal sealed class DocumentComparison(
    DocumentTable table, DocumentViews views, PendingEntries pending, IComparisonHost host, IActorClock clock, Random random)
{
    private const int Width = HashTree.Width, MaxBranches = 8, MaxVersions = 512, MaxPerLeaf = DocumentMessage.MaxNumbers / 4, MaxAskedPeers = 256;
    private const int MaxIdleRounds = 16;

    // The timeout doubles when an answer arrives late, as on a slow line, and halves with each completed comparison.
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(5), MaxTimeout = TimeSpan.FromSeconds(80);

    private readonly SortedDictionary<PeerId, DateTimeOffset> _asked = [];
    private Round? _round;
    private TimeSpan _timeout = MinTimeout;
    private int _request;

    /// <summary>Whether a comparison that we began is under way.</summary>
    public bool IsInProgress => _round is not null && clock.Now < _round.Until;

    /// <summary>Starts a comparison at a random position in the tree, so that entries one side rejects do not hide later ones.</summary>
    public void Begin(PeerId other, bool isCausal) =>
        StartRound(_round = new(other, isCausal, random.Next()) { Without = isCausal ? host.Blocked : [] });

    /// <summary>Handles a comparison message from another member.</summary>
    public void On(PeerId from, DocumentMessage message)
    {
        // Version 0.2.0 does not echo the request number, so any of its answers counts as current.
        Round? round = _round?.Other == from && _round.IsCausal == message.IsCausal && (!message.IsCausal || message.Request == _request)
            ? _round
            : null;
        if (round is null && message is { Step: DocumentStep.Leaves or DocumentStep.Entries, Request: not null } && _asked.ContainsKey(from))
            _timeout = TimeSpan.FromTicks(Math.Min(2 * _timeout.Ticks, MaxTimeout.Ticks));
        switch (message.Step)
        {
            case DocumentStep.Branches when message.Numbers.Length == Width: AnswerBranches(from, message); break;
            case DocumentStep.Leaves when round is not null: OnLeaves(round, message); break;
            case DocumentStep.Versions: AnswerVersions(from, message); break;
            case DocumentStep.Entries: OnEntries(from, round, message); break;
        }
    }

    private void StartRound(Round round)
    {
        if (round != _round)
            return;
        DocumentView view = views.For(round.IsCausal, round.Without);
        (round.Until, round.LastWrite) = (clock.Now + _timeout, pending.LastWrite);
        _request = (_request + 1) % int.MaxValue;
        Send(round.Other, view, _request, new(DocumentStep.Branches, [round.Start % Width], [.. view.Tree.Branches()], []));
    }

    private void AnswerBranches(PeerId from, DocumentMessage message)
    {
        DocumentView view = ViewFor(message);
        IReadOnlyList<ulong> local = view.Tree.Branches();
        ImmutableArray<int> differing = [.. From(message.Places.FirstOrDefault()).Where(branch => local[branch] != message.Numbers[branch])];
        Send(from, view, message.Request, new(DocumentStep.Leaves, differing, [.. differing.Take(MaxBranches).SelectMany(view.Tree.LeavesOf)], [])
        {
            IsSettled = message.IsCausal && host.HasCompared,
        });
    }

    private void OnLeaves(Round round, DocumentMessage message)
    {
        DocumentView view = ViewFor(message);
        if (!view.Without.SequenceEqual(round.Without) && round.Restarts++ == 0)
        {
            round.Without = view.Without;      // the other member blocks more owners, so the hashes we sent are not comparable
            StartRound(round);
            return;
        }

        (round.Until, round.IsOtherSettled) = (clock.Now + _timeout, message.IsSettled || !round.IsCausal);
        // The other member has all local entries in the branches whose hashes match.
        pending.OnShared(From(0).Except(message.Places).SelectMany(branch => pending.In(branch, round.LastWrite)).Where(view.Includes));
        var leaves = ImmutableArray.CreateBuilder<int>();
        var versions = ImmutableArray.CreateBuilder<ulong>();
        for (var i = 0; i < message.Places.Length && (i + 1) * Width <= message.Numbers.Length && message.Places[i] < Width; i++)
        {
            IReadOnlyList<ulong> local = view.Tree.LeavesOf(message.Places[i]);
            foreach (int leaf in From(round.Start / Width).TakeWhile(_ => versions.Count < MaxVersions))
            {
                int place = (message.Places[i] * Width) + leaf;
                if (local[leaf] == message.Numbers[(i * Width) + leaf])
                    continue;
                leaves.Add(place);
                IReadOnlyList<(ulong, ulong)> held = view.InLeaf(place);
                foreach ((ulong number, ulong version) in held.Skip(round.Start % Math.Max(1, held.Count - MaxPerLeaf + 1)).Take(MaxPerLeaf))
                    versions.AddRange(number, version);
            }
        }

        if (leaves.Count == 0)
        {
            End(round);
            return;
        }

        Ask(round.Other);
        Send(round.Other, view, _request, new(DocumentStep.Versions, leaves.ToImmutable(), versions.ToImmutable(), []));
    }

    private void AnswerVersions(PeerId from, DocumentMessage message)
    {
        DocumentView view = ViewFor(message);
        var theirs = new Dictionary<ulong, ulong>();
        for (var i = 0; i + 1 < message.Numbers.Length; i += 2)
            theirs[message.Numbers[i]] = message.Numbers[i + 1];
        HashSet<ulong> local = [];
        List<ulong> lacking = [];
        var wanted = ImmutableArray.CreateBuilder<ulong>();
        foreach ((ulong number, ulong version) in message.Places.Where(leaf => leaf < HashTree.Leaves).SelectMany(view.InLeaf))
        {
            local.Add(number);
            if (theirs.TryGetValue(number, out ulong other))
            {
                if (other == version)
                    continue;
                wanted.Add(number);
            }

            lacking.Add(number);
        }

        wanted.AddRange(theirs.Keys.Where(number => !local.Contains(number) && table.Wants(number)));
        if (wanted.Count > 0)
            Ask(from);
        Send(from, view, message.Request, new(DocumentStep.Entries, [], [.. wanted.Take(DocumentMessage.MaxEntries)], Pack(view, lacking)));
    }

    private void OnEntries(PeerId from, Round? round, DocumentMessage message)
    {
        if (!_asked.TryGetValue(from, out DateTimeOffset until) || clock.Now > until)
            return;
        int taken = host.Take(from, message);
        if (round is null)
            return;
        round.Until = clock.Now + _timeout;
        DocumentView view = views.For(round.IsCausal, round.Without);
        ImmutableArray<RawJson> entries = Pack(view, message.Numbers);
        if (!entries.IsEmpty)
            Send(from, view, request: null, new(DocumentStep.Entries, [], [], entries));
        // Without this check, entries that one side rejects for lack of space would be exchanged forever.
        bool madeProgress = taken > 0 || (!entries.IsEmpty && !message.Numbers.SequenceEqual(round.LastWanted));
        round.LastWanted = message.Numbers;
        // A round also brings nothing if another member has sent the same meanwhile, so catching up needs several such rounds.
        round.IdleRounds = madeProgress ? 0 : round.IdleRounds + 1;
        round.Start = madeProgress ? round.Start : random.Next();
        if (round.IdleRounds < (host.HasCompared ? 1 : MaxIdleRounds))
            clock.Once("compare-on", TimeSpan.Zero, () => StartRound(round));
        else
            End(round);
    }

    private void End(Round round)
    {
        (_round, _timeout) = (null, TimeSpan.FromTicks(Math.Max(_timeout.Ticks / 2, MinTimeout.Ticks)));
        host.OnCompared(round.Other, round.IsOtherSettled);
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
    private ImmutableArray<RawJson> Pack(DocumentView view, IEnumerable<ulong> numbers)
    {
        EntryHead[] heads = [.. view.Find(numbers).OrderBy(head => head.Kind == DocumentKind.Part).ThenBy(_ => random.Next())];
        HashSet<EntryHead> included = [];
        return DocumentBatches.Of(heads.SelectMany(WithDocument).Select(table.Cache.Find).OfType<ProvenEntry>()
            .Select(found => view.IsCausal ? found.Entry : found.Entry.With(found.Entry.Signature, causality: null))).FirstOrDefault([]);

        IEnumerable<EntryHead> WithDocument(EntryHead head) =>
            table.ArrivingWith(head) is { } document && included.Add(document) ? [document, head] : [head];
    }

    private void Ask(PeerId peer)
    {
        if (_asked.Count >= MaxAskedPeers)
            _asked.Clear();
        _asked[peer] = clock.Now + MaxTimeout;
    }

    // A comparison that this peer initiated. Start is the position in the tree to examine first.
    private sealed class Round(PeerId other, bool isCausal, int start)
    {
        public PeerId Other => other;

        public bool IsCausal => isCausal;

        public int Start { get; set; } = start;

        /// <summary>Rounds in a row that exchanged nothing new.</summary>
        public int IdleRounds { get; set; }

        public required ImmutableArray<ulong> Without { get; set; }

        public int Restarts { get; set; }

        public DateTimeOffset Until { get; set; }

        public bool IsOtherSettled { get; set; }

        public ImmutableArray<ulong> LastWanted { get; set; } = [];

        /// <summary>The last write that the hashes included.</summary>
        public long LastWrite { get; set; }
    }
}

/// <summary>The services that a <see cref="DocumentComparison"/> needs from the local peer.</summary>
internal interface IComparisonHost
{
    /// <summary>The owners that this peer blocks, as <see cref="DocumentViews.PrefixOf"/> has them, sorted.</summary>
    ImmutableArray<ulong> Blocked { get; }

    /// <inheritdoc cref="CatchUp.HasCompared" />
    bool HasCompared { get; }

    void Send(PeerId to, DocumentMessage message);

    /// <returns>The number of entries in the message that were new.</returns>
    int Take(PeerId from, DocumentMessage message);

    /// <summary>A comparison that this peer began has found nothing more to exchange.</summary>
    /// <param name="other">The other member.</param>
    /// <param name="isOtherSettled">Whether that member had caught up itself.</param>
    void OnCompared(PeerId other, bool isOtherSettled);
}
