using System.Collections.Immutable;
using PeerPigeon.Actors.Networks;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Keeps the exchanges with the members that have <c>storage/3</c>, and passes their messages to them.</summary>
/// <remarks>Changes flow in both directions while either end has an interest.</remarks>
internal sealed class Partners : IPartnerHost
{
    private const int MaxPartners = 8192, FailuresUntilUnreachable = 2, FailuresUntilSilent = 3;

    private static readonly TimeSpan ForgetAfter = TimeSpan.FromMinutes(10);

    private readonly SyncComponents _sync;
    private readonly ISyncHost _host;
    private readonly SortedDictionary<PeerIdentity, Partner> _partners = [];
    private readonly TwoGenerationDictionary<PeerIdentity, bool> _abandoned = new(MaxPartners);      // they may still wait for changes
    private LinkTable _links = LinkTable.Empty;
    private bool _isStopped;

    public Partners(SyncComponents sync, ISyncHost host)
    {
        _sync = sync;
        _host = host;
    }

    /// <summary>Raised before the exchange with a partner is discarded.</summary>
    public event Action<Partner>? Removing;

    public IEnumerable<Partner> All => _partners.Values;

    /// <summary>Whether a comparison has found versions that have not arrived yet.</summary>
    public bool IsBehind => _partners.Values.Any(partner => partner.Incoming?.IsBehind == true);

    ImmutableArray<ulong> IPartnerHost.Blocked => _host.Blocked;

    private StorageMemory Memory => _sync.Context.Memory;

    public Partner? Find(PeerId member) => _partners.GetValueOrDefault(member);

    /// <summary>As <see cref="IsBehind"/>, without the versions that come from one member.</summary>
    public bool IsBehindOthersThan(PeerId member) =>
        _partners.Values.Any(partner => partner.Incoming?.IsBehind == true && !partner.Id.SameBytes(member));

    /// <summary>Sets the members that this peer wants as partners.</summary>
    public void SetInterests(IReadOnlyDictionary<PeerIdentity, PartnerInterest> interests)
    {
        foreach (PeerIdentity member in _partners.Keys.Union(interests.Keys).ToArray())
        {
            Partner partner = Add(Memory.Keepers.GetValueOrDefault(member)?.Id ?? member.Id);
            PartnerInterest before = partner.Interest;
            long? incarnation = partner.Incarnation;
            partner.Interest = interests.GetValueOrDefault(member);
            partner.Incarnation = Memory.Keepers.GetValueOrDefault(member)?.Incarnation;
            bool hasRestarted = incarnation is not null && partner.Incarnation > incarnation;
            if (partner.Interest > before)
                partner.Outgoing?.Hurry();
            bool hasStartedOrStopped = Settle(partner);
            if (!hasStartedOrStopped && (partner.Interest != before || hasRestarted))
                partner.Incoming?.Probe(isLost: hasRestarted);
        }
    }

    /// <summary>The members or links have changed. Both ends of a link that closes start again, if they still have an interest.</summary>
    public void OnMembers()
    {
        foreach (LinkChange change in ReferenceEquals(_links, Memory.Links) ? [] : Memory.Links.ChangesSince(_links))
        {
            if (Find(change.Entry.Peer) is not { } partner)
                continue;
            if (change is LinkChange.Closed)
            {
                Remove(partner);

                // Catching up, a lookup or a confirmation is waiting for this comparison.
                if (partner.IsComparingOnce)
                    CompareOnce(partner.Id);
            }

            if (change is not LinkChange.Opened)
                continue;
            partner.Outgoing?.Hurry();
            partner.Incoming?.Probe(isLost: true);
        }

        _links = Memory.Links;
        foreach (Keeper keeper in _abandoned.Count == 0 ? [] : Memory.Keepers.Values.Where(one => _abandoned.TryGetValue(one.Id, out _)))
            CompareOnce(keeper.Id);
    }

    /// <summary>Compares with a member, unless a comparison is running.</summary>
    public void CompareOnce(PeerId member)
    {
        Partner partner = Add(member);
        partner.IsComparingOnce = true;
        bool hasStarted = Settle(partner);
        if (!hasStarted && partner.Incoming is { IsComparing: false } incoming)
            incoming.Compare();
    }

    /// <summary>Compares with all partners again, because this peer would now accept versions that it skipped before.</summary>
    public void CompareAll()
    {
        foreach (Partner partner in _partners.Values.ToArray())
            partner.Incoming?.Compare();
    }

    /// <summary>Checks that the partners still have their sessions. Nothing else is sent while nothing changes.</summary>
    public void ProbeAll()
    {
        foreach (Partner partner in _partners.Values.ToArray())
        {
            bool hasStartedOrStopped = Settle(partner);
            if (!hasStartedOrStopped)
                partner.Incoming?.Probe(isLost: false);
        }
    }

    public void OnStatusChanged()
    {
        foreach (Partner partner in _partners.Values)
            partner.Outgoing?.OnStatusChanged();
    }

    /// <summary>Announces a version to the partners that may have it.</summary>
    public void Announce(EntryHead head, PeerId? source)
    {
        if (_partners.Count == 0 || head.Kind == DocumentKind.Part)
            return;
        ChangeLog.Change change = _sync.Log.Add(head, source);
        foreach (Partner partner in _partners.Values)
            partner.Outgoing?.OnChange(change, head);
    }

    public void On(PeerId from, DocumentMessage message)
    {
        bool isOpening = message is { Step: DocumentStep.Compare, Interest: not null, Numbers.IsEmpty: false };
        Partner? partner = isOpening && _partners.Count < MaxPartners ? Add(from) : Find(from);
        partner?.HeardAt = _sync.Clock.Now;
        if (Memory.Keepers.GetValueOrDefault(from) is { } keeper)
            partner?.HasDisk = keeper.HasDisk;
        if (message.Session is not { } session)
            return;
        if (message.Step is DocumentStep.Compared or DocumentStep.Changes or DocumentStep.Fetched)
        {
            if (partner?.Incoming is { } incoming && (incoming.Session == session || message.Step == DocumentStep.Fetched))
                OnAnswer(partner, incoming, message);
            else
                OnOtherSession(from, partner, message);
            return;
        }

        if (isOpening && partner is not null && partner.Outgoing?.Session != session)
            StartSession(partner, session, message);
        OutgoingChanges? outgoing = partner?.Outgoing;
        bool isInSession = outgoing?.Session == session && (!outgoing.IsReset || message.Step == DocumentStep.Close);
        if (isInSession)
            OnRequest(partner!, outgoing!, message);
        else if (message.Step != DocumentStep.Close && (partner is not null || !isOpening))
            _sync.Send(from, new DocumentMessage(DocumentStep.Changes, [], [], []) { Session = session });
    }

    public void End()
    {
        _isStopped = true;
        foreach (Partner partner in _partners.Values.ToArray())
            Remove(partner);
    }

    IntakeResult IPartnerHost.Take(Partner partner, DocumentMessage message) => _host.Take(partner.Id, message);

    void IPartnerHost.OnCompared(Partner partner, DocumentMessage firstAnswer)
    {
        partner.IsComparingOnce = false;
        Settle(partner);
        _host.OnCompared(partner.Id, firstAnswer);
    }

    public void OnSilent(Partner partner, int failures)
    {
        if (failures >= FailuresUntilSilent && (partner.MutualInterest == PartnerInterest.None || !Memory.Keepers.ContainsKey(partner.Id)))
        {
            if (partner.TheirInterest != PartnerInterest.None)
                _abandoned.Set(partner.Id, true);
            Remove(partner);
        }

        // Nothing else ends an abandoned comparison, so it ends here even if the partner still sends requests.
        bool isSilent = partner.HeardAt + TimeSpan.FromSeconds(failures) < _sync.Clock.Now;
        if (failures >= FailuresUntilUnreachable && (isSilent || partner.Incoming is null))
            _host.OnUnreachable(partner.Id, isLasting: isSilent && failures == FailuresUntilSilent);
    }

    // A routed request can arrive after a later one on a link, and then its session has replaced the current one at the partner.
    private void OnOtherSession(PeerId from, Partner? partner, DocumentMessage message)
    {
        if (message.Step == DocumentStep.Changes)
            _sync.Send(from, new DocumentMessage(DocumentStep.Close, [], [], []) { Session = message.Session });
        partner?.Incoming?.Probe(isLost: false);
    }

    private void StartSession(Partner partner, int session, DocumentMessage open)
    {
        partner.Outgoing?.End();
        partner.Outgoing = new(partner, session, _sync, failures => OnSilent(partner, failures))
        {
            Filter = new(partner.Id, open.IsQueuesOnly, [.. open.Without.Order()]),
        };
    }

    private void OnRequest(Partner partner, OutgoingChanges outgoing, DocumentMessage request)
    {
        switch (request.Step)
        {
            case DocumentStep.Compare:
                _sync.Send(partner.Id, Compare(partner, outgoing, request));
                if (request.Interest is { } interest)
                    OnInterest(partner, (PartnerInterest)interest, request.Epoch);
                break;
            case DocumentStep.Fetch:
                _sync.Send(partner.Id, request.IsPacked ? Pack(Fetch(request), partner.Id) : Fetch(request));
                break;
            case DocumentStep.Ack:
                partner.IsLazy = !request.IsEager ?? partner.IsLazy;
                if (request.Position is { } position)
                    outgoing.OnAck(position);
                outgoing.HasCaughtUp = request.IsSettled;
                if (request.IsSettled)
                    _host.OnIdle(partner);
                break;
            case DocumentStep.Close:
                outgoing.End();
                partner.Outgoing = null;
                partner.TheirInterest = PartnerInterest.None;
                Settle(partner);
                break;
        }
    }

    private DocumentMessage Compare(Partner partner, OutgoingChanges outgoing, DocumentMessage request)
    {
        DocumentMessage answer = RangeComparison.Answer(request, _sync.Offered, outgoing.Filter) with { Session = outgoing.Session };
        if (request.Interest is null)
            return answer;
        answer = _host.Describe(request, answer, partner.Id) with { Epoch = partner.Epoch };
        if (request.Numbers.IsEmpty)
            return answer;

        // The flag makes the partner report when it has fetched the difference, which matters if this peer's copies end with it.
        outgoing.HasCaughtUp = answer.Versions.IsEmpty && answer.Places.IsEmpty;
        bool awaitsReport = !outgoing.HasCaughtUp && !_sync.Context.Mesh.HasState;
        return answer with { HasPending = answer.HasPending || awaitsReport };
    }

    private void OnInterest(Partner partner, PartnerInterest interest, int? epoch)
    {
        PartnerInterest before = partner.MutualInterest;
        int? known = partner.TheirEpoch;
        partner.TheirInterest = interest;
        partner.TheirEpoch = epoch;
        if (partner.MutualInterest > before)
            partner.Outgoing?.Hurry();
        bool hasStartedOrStopped = Settle(partner);
        bool hasLostSession = known is not null && known != epoch;
        if (!hasStartedOrStopped && hasLostSession)
            partner.Incoming?.Compare();
    }

    private static void OnAnswer(Partner partner, IncomingChanges incoming, DocumentMessage answer)
    {
        partner.TheirEpoch = answer.Epoch ?? partner.TheirEpoch;
        if (answer.Step != DocumentStep.Fetched)
            partner.IsPartial = answer.IsPartial;
        partner.Outgoing?.OnAnnounced(answer.Step == DocumentStep.Changes ? answer.Versions : []);
        if (answer.Step == DocumentStep.Compared)
            incoming.OnCompared(answer);
        else if (answer.Step == DocumentStep.Fetched)
            incoming.OnFetched(answer);
        else if (answer.Position is { } position)
            incoming.OnChanges(answer, position);
        else
            incoming.Compare();
    }

    private DocumentMessage Pack(DocumentMessage answer, PeerId member) =>
        _sync.Table.Encryption.Packing is { } packing && _sync.Context.Transport.CompressesFor(member)
            ? answer with { Entries = ImmutableArray.CreateRange(answer.Entries, packing.Pack), IsPacked = true }
            : answer;

    private DocumentMessage Fetch(DocumentMessage request) => _sync.Table.Cache.Scan(FirstBatchOf(request), () => AnswerFetch(request));

    private IEnumerable<EntryHead> FirstBatchOf(DocumentMessage request)
    {
        long bytes = 0;
        foreach (EntryHead head in request.Versions.SelectMany(CurrentOf).Distinct())
        {
            yield return head;
            bytes += head.Size;
            if (bytes >= DocumentBatches.EnoughBytes)
                break;
        }
    }

    private DocumentMessage AnswerFetch(DocumentMessage request)
    {
        List<RawJson> entries = [];
        var answered = 0;
        for (long bytes = 0; answered < request.Versions.Length && bytes < DocumentBatches.EnoughBytes; answered++)
        {
            DocumentEntry[] found =
                [.. CurrentOf(request.Versions[answered]).Select(_sync.Table.Cache.Find).OfType<Core.ProvenEntry>().Select(one => one.Entry)];
            ImmutableArray<RawJson> batch = DocumentBatches.Of(found).FirstOrDefault([]);
            long size = batch.Sum(entry => entry.Utf8.Length);
            if (entries.Count > 0 && (entries.Count + batch.Length > DocumentMessage.MaxEntries || bytes + size > DocumentBatches.EnoughBytes))
                break;
            entries.AddRange(batch);
            bytes += size;
        }

        return new(DocumentStep.Fetched, [], [], [.. entries]) { Session = request.Session, Request = request.Request, Answered = answered };
    }

    // The latest version is sent in place of a replaced one. Otherwise a slow partner would receive nothing while the writes continue.
    private IEnumerable<EntryHead> CurrentOf(VersionNotice version)
    {
        EntryHead[] held = [.. _sync.Table.Entries.At(version.Place).Where(_sync.Withheld.IsOffered)];
        return version.Id == 0 ? held : held.OrderByDescending(head => head.Id == version.Id).ThenByDescending(head => head.Time).Take(1);
    }

    private Partner Add(PeerId member)
    {
        if (_partners.TryGetValue(member, out Partner? partner))
            return partner;
        _abandoned.Young.Remove(member);
        _abandoned.Old.Remove(member);
        partner = new(member, epoch: _sync.Context.Random.Next(1 << 30)) { HeardAt = _sync.Clock.Now };
        _partners[member] = partner;
        return partner;
    }

    /// <summary>Starts or stops following a partner, as the interests require.</summary>
    /// <returns>Whether it did either.</returns>
    private bool Settle(Partner partner)
    {
        bool isFollowed = (partner.MutualInterest != PartnerInterest.None || partner.IsComparingOnce) && !_isStopped;
        bool isChanged = isFollowed != (partner.Incoming is not null);
        if (isChanged && isFollowed)
        {
            partner.Incoming = new(partner, _sync, this);
            partner.Incoming.Compare();
        }
        else if (isChanged)
        {
            _sync.Send(partner.Id, new DocumentMessage(DocumentStep.Close, [], [], []) { Session = partner.Incoming!.Session });
            partner.Incoming.End();
            partner.Incoming = null;
        }

        if (!isFollowed && (partner.Outgoing is null || _sync.Clock.Now - partner.HeardAt > ForgetAfter))
            Remove(partner);
        return isChanged;
    }

    private void Remove(Partner partner)
    {
        if (!_isStopped)
            Removing?.Invoke(partner);
        partner.Incoming?.End();
        partner.Outgoing?.End();
        partner.Incoming = null;
        partner.Outgoing = null;
        _partners.Remove(partner.Id);
    }
}
