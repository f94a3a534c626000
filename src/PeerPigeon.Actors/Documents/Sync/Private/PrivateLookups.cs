using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Asks the holders of another owner's private documents before a read reports that there is no such document.</summary>
internal sealed class PrivateLookups(StorageContext context, DocumentTable table, Custody custody, ISyncHost host, Action<PeerId> compareWith)
{
    private const int MaxAsked = 8, MaxLookups = 4096;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5), Interval = TimeSpan.FromMilliseconds(250), Grace = TimeSpan.FromSeconds(1);

    private readonly Dictionary<int, Lookup> _lookups = [];
    private int _lastId = context.Random.Next(1 << 20);

    /// <summary>Calls back with null when the local store has the answer, and otherwise with the error for the read.</summary>
    public void Begin(DhtKey key, string name, Action<MeshProtocol.Refused?> then)
    {
        PeerId owner = key.Owner!.Value;
        PeerId[] holders = [.. custody.CustodiansOf(owner).Prepend(owner)];
        if (!context.Transport.Network.WasComplete)
            holders = [.. holders, .. context.Memory.Links.Entries.Keys.Take(2)];      // they name the custodians
        _lastId = (_lastId + 1) % (1 << 20);
        Lookup lookup = new(_lastId, EntryHead.PlaceOf(key), owner, name, context.Clock.Now, then);
        lookup.Waiting.UnionWith(holders.Where(holder => context.Memory.Keepers.ContainsKey(holder)).Select(holder => (PeerIdentity)holder));
        // Without a link, an absent document may be missing like any other.
        if (lookup.Waiting.Count == 0 || holders.Any(context.Mesh.Self.SameBytes) || context.Transport.Network.Links.Count == 0)
            then(null);
        else if (_lookups.Count >= MaxLookups || !_lookups.TryAdd(lookup.Id, lookup))
            then(
                new MeshProtocol.Refused(
                    MeshErrors.Busy, $"{MaxLookups} reads are already waiting for the holders of private documents; read '{name}' again soon"));
        else
            Tick(lookup, round: 0);
    }

    public void On(PeerId from, DocumentMessage message)
    {
        if (message is { Step: DocumentStep.Find, Numbers: [var place], Peers: [var owner] })
            host.Send(from, Answer(from, place, owner) with { Request = message.Request });
        else if (message.Step == DocumentStep.Found && _lookups.GetValueOrDefault(message.Request ?? -1) is { } lookup)
            OnFound(lookup, from, message);
    }

    public void End(MeshProtocol.Refused refused)
    {
        foreach (Lookup lookup in _lookups.Values.ToArray())
            End(lookup, refused);
    }

    // A leaf knows few members, so the answer names the custodians.
    private DocumentMessage Answer(PeerId from, ulong place, PeerId owner)
    {
        EntryHead? found = table.Shown(place) is { IsHeld: true } head && Custody.Covers(head) ? head : null;
        return new(DocumentStep.Found, [], found is null ? [] : [place], [])
        {
            HasPending = found is not null && Custody.Concerns(from, found), Peers = [.. custody.CustodiansOf(owner).Take(MaxAsked)],
        };
    }

    private void OnFound(Lookup lookup, PeerId from, DocumentMessage answer)
    {
        bool wasAsked = lookup.Waiting.Remove(from);
        if (!wasAsked)
            return;
        lookup.Answered.Add(from);
        if (answer.Numbers.IsEmpty)
        {
            foreach (PeerId custodian in answer.Peers.Where(peer => !lookup.Answered.Contains(peer) && !peer.SameBytes(context.Mesh.Self)))
            {
                if (lookup.Waiting.Count + lookup.Answered.Count >= MaxAsked || lookup.Waiting.Contains(custodian))
                    continue;
                lookup.Waiting.Add(custodian);
                Ask(lookup, custodian);
            }

            if (lookup is { Waiting.Count: 0, IsArriving: false })
                End(lookup, null);
        }
        else if (!answer.HasPending)
        {
            End(lookup, new MeshProtocol.Refused(
                MeshErrors.NotReadable, $"document '{lookup.Name}' is private; ask its owner, {lookup.Owner}, to grant this peer access"));
        }
        else if (!lookup.IsArriving)
        {
            lookup.IsArriving = true;
            compareWith(from);
        }
    }

    private void Tick(Lookup lookup, int round)
    {
        TimeSpan age = context.Clock.Now - lookup.StartedAt;
        if (table.Shown(lookup.Place) is not null || (age >= Grace && lookup is { Answered.Count: > 0, IsArriving: false }))
        {
            End(lookup, null);
        }
        else if (age >= Timeout)
        {
            End(lookup, new MeshProtocol.Refused(
                MeshErrors.Busy,
                lookup.IsArriving ? $"document '{lookup.Name}' is still arriving; read it again soon"
                : $"document '{lookup.Name}' is not stored here, and no holder of the private documents of {lookup.Owner} answered within "
                    + $"{Timeout.TotalSeconds} s; read it again, or specify the space if it is public or frozen"));
        }
        else
        {
            foreach (PeerIdentity holder in round % 8 == 0 ? lookup.Waiting : [])
                Ask(lookup, holder.Id);
            context.Clock.Once(lookup, Interval, () => Tick(lookup, round + 1));
        }
    }

    private void Ask(Lookup lookup, PeerId holder) =>
        host.Send(holder, new DocumentMessage(DocumentStep.Find, [], [lookup.Place], []) { Request = lookup.Id, Peers = [lookup.Owner] });

    private void End(Lookup lookup, MeshProtocol.Refused? refused)
    {
        context.Clock.Cancel(lookup);
        if (_lookups.Remove(lookup.Id))
            lookup.Then(refused);
    }

    private sealed class Lookup(int id, ulong place, PeerId owner, string name, MonotonicTime startedAt, Action<MeshProtocol.Refused?> then)
    {
        public int Id => id;

        public ulong Place => place;

        public PeerId Owner => owner;

        public string Name => name;

        public MonotonicTime StartedAt => startedAt;

        public Action<MeshProtocol.Refused?> Then => then;

        public SortedSet<PeerIdentity> Waiting { get; } = [];

        public HashSet<PeerIdentity> Answered { get; } = [];

        /// <summary>Whether a holder has a version that this peer is entitled to.</summary>
        public bool IsArriving { get; set; }
    }
}
