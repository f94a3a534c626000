using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Chooses the members that a starting peer compares with, and decides when that is enough.</summary>
/// <remarks>
/// One complete source is enough. Newcomers and full stores prove nothing, so without one the peer waits for the member list, and compares with the
/// keepers that most likely have the data. It also needs its own custodians, because no other member has its private documents.
/// </remarks>
/// <param name="catchUp">Holds the result.</param>
/// <param name="custody">Knows the custodians.</param>
/// <param name="partners">Knows whether a running comparison has found missing versions.</param>
internal sealed class CatchUpSources(
    StorageContext context, DocumentTable table, CatchUp catchUp, Custody custody, Partners partners, Action<PeerId> compareWith)
{
    private const int MinCandidates = 3, MaxCandidates = 16;

    // A member that sends nothing for this long counts as absent.
    private static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(10), RetryInterval = TimeSpan.FromSeconds(20);

    private readonly Dictionary<PeerIdentity, Source> _sources = [];
    private PeerId[]? _referred;
    private MonotonicTime? _awaitedSince;
    private bool _isEstablished;

    private enum Source
    {
        Asked,
        Unreachable,
        Partial,
        Newcomer,
        Complete,
    }

    private StorageMemory Memory => context.Memory;

    private bool HasData => table.Entries.All.Any(head => head is { Kind: not DocumentKind.Note, Causality: null or { IsProvisional: false } });

    /// <summary>Whether this peer has caught up, and not only with members that were as empty as it was.</summary>
    /// <remarks>Entries that have just arrived prove nothing, because they may be the first of a returning member's many.</remarks>
    public bool IsSettled()
    {
        bool isAlone = catchUp.State == CatchUpState.Alone && Memory.Keepers.Count <= 1;
        if (!catchUp.HasCompared && !isAlone)
            return false;
        bool isQuiet = context.Clock.Now - catchUp.ProgressAt >= context.Mesh.Settings.Documents.CatchUpTimeout;
        if (!_isEstablished && isQuiet)
            _isEstablished = HasData;
        return _isEstablished;
    }

    /// <summary>The documents of earlier runs have been loaded.</summary>
    public void OnLoaded() => _isEstablished = HasData;

    /// <summary>Forgets the comparisons so far, because an entry was lost.</summary>
    public void Reset()
    {
        _sources.Clear();
        _awaitedSince = null;
    }

    /// <param name="answer">The member's first answer, which shows how complete its copy is.</param>
    /// <param name="isFull">Whether this peer has no room for the entries that a partial source lacks.</param>
    public void OnCompared(PeerId member, DocumentMessage answer, bool isFull)
    {
        bool lacksDocuments = answer.IsQueuesOnly && !context.Bucket.KeepsOnlyQueues;
        bool isPartial = lacksDocuments || (answer.IsPartial && !isFull);
        _isEstablished |= !isPartial && answer.IsSettled;
        if (catchUp.HasCompared || (isPartial && answer.IsQueuesOnly))
            return;
        _sources[member] = isPartial ? Source.Partial : answer.IsSettled ? Source.Complete : Source.Newcomer;
        if (!answer.Peers.IsEmpty)
            _referred ??= [.. answer.Peers];
        Review();
    }

    public void OnUnreachable(PeerId member)
    {
        if (!catchUp.HasCompared && _sources.GetValueOrDefault(member) == Source.Asked)
            _sources[member] = Source.Unreachable;
        Review();
    }

    /// <summary>Retries the members that did not answer.</summary>
    public void OnNewPath()
    {
        foreach ((PeerIdentity member, _) in _sources.Where(source => source.Value <= Source.Unreachable).ToArray())
            _sources.Remove(member);
        Review();
    }

    /// <summary>Asks the members that are still needed, or reports that the peer has caught up.</summary>
    public void Review()
    {
        if (catchUp.HasCompared || context.Transport.Network.Links.Count == 0)
            return;
        bool isListed = context.Transport.Network.WasComplete;
        bool hasAnswer = _sources.Values.Any(source => source > Source.Unreachable);
        bool hasComplete = _sources.ContainsValue(Source.Complete);

        // Neighbours are compared with anyway. While the member list arrives, each older member would displace a candidate that has been asked.
        bool reliesOnNeighbours = !isListed && Memory.Links.Count > 0;
        if (reliesOnNeighbours && !hasAnswer)
            return;
        PeerId[] candidates = hasComplete || reliesOnNeighbours ? [] : Candidates();
        if (_referred?.All(custodian => _sources.GetValueOrDefault(custodian) == Source.Unreachable) == true)
            _referred = null;
        PeerId[]? custodians = FindCustodians(isListed);
        PeerId[] needed = [.. candidates.Concat(custodians ?? [])];
        Array.ForEach(needed, AskOnce);

        bool hasEnoughSources = hasComplete;
        if (!hasComplete && isListed && hasAnswer)
            hasEnoughSources = !AwaitsSilent(candidates);
        if (hasEnoughSources && needed.All(member => _sources[member] != Source.Asked) && HasReachedAny(custodians))
            Finish(hasComplete);
    }

    /// <summary>Stops asking silent members.</summary>
    public void End() => context.Clock.Cancel(this);

    /// <returns>Null while this peer's custodians are unknown.</returns>
    private PeerId[]? FindCustodians(bool isListed)
    {
        bool mayOwnDocuments = !context.Bucket.KeepsOnlyQueues && context.Mesh.Ports.Key is not null;
        if (!mayOwnDocuments)
            return [];
        return _referred ?? (isListed ? custody.CustodiansOf(context.Mesh.Self) : null);
    }

    private void AskOnce(PeerId member)
    {
        if (_sources.ContainsKey(member))
            return;
        _sources[member] = Source.Asked;
        compareWith(member);
    }

    private bool HasReachedAny(PeerId[]? custodians) =>
        custodians is not null && (custodians.Length == 0 || custodians.Any(custodian => _sources[custodian] != Source.Unreachable));

    private void Finish(bool hasCompleteSource)
    {
        _referred = null;
        _isEstablished |= hasCompleteSource;
        _awaitedSince = null;
        End();
        _sources.Clear();
        catchUp.OnCompared();
    }

    // The only member with data may be behind a line that the newcomers overload. It then seems silent, or its announcement has not even arrived.
    private bool AwaitsSilent(PeerId[] candidates)
    {
        bool isAnySilent = Array.Exists(candidates, candidate => _sources[candidate] == Source.Unreachable);
        bool mayMissMembers = context.Transport.Network.Directory is { HasUnlisted: true };
        if (!isAnySilent && !partners.IsBehind && !mayMissMembers)
            return false;
        MonotonicTime now = context.Clock.Now;
        if (_awaitedSince is not { } since)
            _awaitedSince = now;
        else if (partners.IsBehind)
            _awaitedSince = MonotonicTime.Later(since, catchUp.ProgressAt);
        if (now - _awaitedSince >= MaxSilence)
            return false;
        if (!context.Clock.IsRunning(this))
            context.Clock.Once(this, RetryInterval, Retry);
        return true;
    }

    // A member that was still fetching when it answered may be a complete source by now.
    private void Retry()
    {
        foreach (PeerId member in Array.FindAll(Candidates(), one => _sources.GetValueOrDefault(one) is Source.Unreachable or Source.Newcomer))
            compareWith(member);
        Review();
    }

    // Servers come first, then the members that have been running longest. An unusable source is replaced by the next one.
    // Leaves may have metered lines.
    private PeerId[] Candidates()
    {
        Dictionary<PeerIdentity, long> starts = Memory.Members.DistinctBy(member => (PeerIdentity)member.Id)
            .ToDictionary(member => (PeerIdentity)member.Id, member => member.Incarnation);
        int useless = _sources.Values.Count(source => source is Source.Unreachable or Source.Partial);
        bool areAllLeaves = Memory.Keepers.Values.All(keeper => keeper.IsLeaf);
        return [.. Memory.Keepers.Values
            .Where(keeper => !keeper.IsLeaf || areAllLeaves || Memory.Links.Contains(keeper.Id))
            .Where(keeper => keeper.KeepsDefault || !context.Bucket.IsDefault || context.Bucket.KeepsOnlyQueues)
            .OrderBy(keeper => (!keeper.IsServer, keeper.IsLeaf, starts.GetValueOrDefault(keeper.Id, long.MaxValue), keeper.Id))
            .Take(Math.Min(MinCandidates + useless, MaxCandidates)).Select(keeper => keeper.Id)];
    }
}
