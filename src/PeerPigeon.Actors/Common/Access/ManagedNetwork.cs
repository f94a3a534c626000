using System.Buffers.Text;
using System.Collections.Immutable;
using System.Security.Cryptography;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>This peer's copy of a managed network's roster and message keys. It is thread-safe, and the mesh's actors share it.</summary>
/// <remarks>
/// <see cref="Roster"/> and <see cref="Version"/> are read without a lock. A change is on the disk before they show it, unless the disk fails, so
/// that a crash cannot make this peer forget a removal or a key that it has acted on (docs/internals/decisions/0019-what-actors-share.md).
/// </remarks>
internal sealed class ManagedNetwork : IMessageKeys
{
    private readonly Lock _gate = new();
    private readonly RosterJournal _journal;
    private readonly IRosterStore _store;
    private readonly IPeerKey _key;
    private readonly Random _random;
    private readonly bool _wasEmpty;
    private volatile Snapshot _snapshot;
    private volatile ImmutableList<Action> _watchers = [];
    private volatile PendingRecovery? _recovery;
    private volatile RosterReview? _review;
    private volatile bool _hasCompared;

    public ManagedNetwork(NetworkProfile profile, IRosterStore store, IPeerKey key, ISignatureVerifier verifier, Random random)
    {
        Profile = profile;
        _key = key;
        _random = random;
        _journal = new(store);
        Signatures = new(profile.Root, verifier);
        _store = store;
        _recovery = store.ReadRecovery();
        _wasEmpty = _journal.Graph.Nodes.Count == 0;
        _snapshot = TakeSnapshot(before: null);
        Admission = new(this);
        Access = new(this);
        Hubs = new(this, store);
    }

    public NetworkProfile Profile { get; }

    public PeerId Self => _key.Id;

    public IPeerKey Key => _key;

    public RosterSignatures Signatures { get; }

    public OwnAdmission Admission { get; }

    public RosterAccess Access { get; set; }

    public ManagedHubs Hubs { get; }

    public Roster Roster => _snapshot.Roster;

    public RosterReview Review =>
        _review is { } review && review.Roster == Roster ? review : Read(journal => _review = new(journal.Graph, Roster));

    /// <summary>A removal of this peer that is not in the roster, because removed peers get no statements. Null if none stands.</summary>
    public RevocationProof? OwnRemoval => _snapshot.OwnRemoval;

    public PendingRecovery? Recovery => _recovery;

    public CloneDetector Clones { get; } = new();

    /// <summary>The token that this peer shows to its hubs, unless that is in their URLs or comes from a provider.</summary>
    public string? HubToken { get; init; }

    /// <summary>Another object after each new statement or key, and when this peer learns of its removal.</summary>
    public object Version => _snapshot;

    public int KeyCount => _snapshot.KeyCount;

    public ImmutableArray<ReadOnlyMemory<byte>> AdoptedKeys => _snapshot.Adopted;

    /// <summary>Whether this run has merged its roster with another member's. Until then it may be that of an old backup.</summary>
    public bool HasCompared => _hasCompared;

    /// <summary>Completes with <see cref="HasCompared"/>, or when calls should no longer wait for that.</summary>
    public TaskCompletionSource FirstComparison { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Whether a denial may rest on a stored roster that the other members have since corrected.</summary>
    public bool MayBeOutdated => !FirstComparison.Task.IsCompleted && !_wasEmpty;

    /// <inheritdoc cref="RosterJournal.Fault" />
    public string? Fault => _journal.Fault;

    /// <summary>
    /// Waits for <see cref="FirstComparison"/>. Task.WaitAsync would continue on the thread pool, outside a simulation's scheduler.
    /// </summary>
    public async Task WaitForComparisonAsync(CancellationToken cancellationToken)
    {
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration cancelled = cancellationToken.Register(() => done.TrySetCanceled(cancellationToken));
        _ = CompleteAsync();
        await done.Task;

        async Task CompleteAsync()
        {
            await FirstComparison.Task;
            done.TrySetResult();
        }
    }

    /// <summary>Calls back after each change, on the thread that made it.</summary>
    public void Watch(Action changed)
    {
        lock (_gate)
            _watchers = _watchers.Add(changed);
    }

    public void Unwatch(Action changed)
    {
        lock (_gate)
            _watchers = _watchers.Remove(changed);
    }

    public void Notify() => _watchers.ForEach(changed => changed());

    /// <summary>Reads the statements and keys while nothing changes them.</summary>
    public T Read<T>(Func<RosterJournal, T> read)
    {
        lock (_gate)
            return read(_journal);
    }

    public bool Has(StatementId statement) => Read(journal => journal.Graph.Find(statement)) is not null;

    /// <summary>The statement of the recovery key in a summary, if it is genuine and this peer lacks it.</summary>
    public StatementId? FindNewRecovery(RosterMessage.Summary summary) =>
        RosterStatement.Read(summary.Recovery) is { Grant: null } recovery && !Has(recovery.Id) && Signatures.IsSigned(recovery, grant: null)
            ? recovery.Id
            : null;

    /// <summary>Adds the statements and keys that another peer has sent.</summary>
    /// <returns>False if something is forged, malformed or lacks its parents. What came before it is kept.</returns>
    public bool Accept(RosterMessage.Batch batch)
    {
        var isValid = true;
        Change(mayCreateKey: !batch.HasMore, () => isValid = batch.Statements.All(encoded => TryAccept(RosterStatement.Read(encoded)))
            && batch.Keys.All(encoded => TryAccept(SignedKey.Read(encoded))));
        return isValid;
    }

    /// <summary>Signs a statement and adds it.</summary>
    /// <param name="recoveryKey">Signs in place of this peer.</param>
    /// <exception cref="MeshException">This peer is no admin, or the roster is full.</exception>
    public void Sign(RosterStatement statement, IPeerKey? recoveryKey = null) => Change(mayCreateKey: true, () =>
    {
        RequireRoom(1);
        _journal.TryAdd(Complete(statement with { Parents = _journal.Graph.Heads }, recoveryKey));
    });

    /// <summary>Signs statements that take effect together, and only if the disk has taken them.</summary>
    /// <exception cref="MeshException">This peer is no admin, or the roster or the disk is full.</exception>
    public IReadOnlyList<RosterStatement> SignTogether(IReadOnlyList<RosterStatement> statements)
    {
        List<RosterStatement> signed = [];
        Change(mayCreateKey: true, () =>
        {
            RequireRoom(statements.Count);
            foreach (RosterStatement statement in statements)
                signed.Add(Complete(statement with { Parents = signed is [.., var last] ? [last.Id] : _journal.Graph.Heads }, recoveryKey: null));
            try
            {
                _journal.AddTogether(signed);
            }
            catch (IOException error)
            {
                throw new MeshException(
                    MeshErrors.StoreFull, $"nothing was changed, because the roster cannot be written: {error.Message}; free disk space");
            }
        });
        return signed;
    }

    /// <summary>Remembers a removal of this peer that a member has sent, if an admin that this peer could trust has signed it.</summary>
    public void OnRemoved(RosterMessage.Removed message)
    {
        if (OwnRemoval is not null || RevocationProof.Read(message) is not { Revocation.Kind: StatementKind.Remove } proof
            || !proof.Revocation.Subject.SameBytes(Self))
            return;
        Change(mayCreateKey: false, () =>
        {
            if (proof.Stands(_journal.Graph, Roster) && proof.IsSigned(Signatures, _journal.Graph))
                _journal.SetOwnRemoval(proof);
        });
    }

    /// <summary>Stores the removals that the recovery key has yet to sign, or with null erases them and the key.</summary>
    /// <exception cref="IOException">The disk refuses it.</exception>
    public void SetRecovery(PendingRecovery? recovery)
    {
        _store.WriteRecovery(recovery);
        _recovery = recovery;
        Notify();
    }

    /// <summary>Whether a peer was admitted with an invitation. An admission that was signed again does not name it, but the void one does.</summary>
    public bool HasUsed(PeerId peer, StatementId invitation) => Roster.UsersOf(invitation).Contains(peer)
        || (Roster.IsMember(peer) && Read(journal => journal.Graph.RoleChangesOf(peer).Any(node => node.Statement.Reference == invitation)));

    /// <summary>The hub's counts without the removed machines that it names. It has no roster, so it counts them while they run.</summary>
    public NetworkCountsData WithoutRemoved(NetworkCountsData counts)
    {
        ImmutableArray<PeerId> ids = counts.Ids.RemoveAll(IsRemoved);
        ImmutableArray<PeerId> awayIds = counts.AwayIds.RemoveAll(IsRemoved);
        return new(counts.Active - counts.Ids.Length + ids.Length, counts.Away - counts.AwayIds.Length + awayIds.Length)
        {
            Ids = ids, AwayIds = awayIds,
        };

        bool IsRemoved(PeerId peer) => !peer.SameBytes(Self) && Roster.RemovalOf(peer) is not null;
    }

    /// <summary>Asks a member whether it has this peer's statements.</summary>
    public RosterMessage.Poll CreatePoll() => Read(journal => new RosterMessage.Poll(journal.Graph.Heads, journal.Graph.Nodes.Count));

    /// <summary>Keeps the message keys of the private network that this one continues.</summary>
    public void Adopt(NetworkKey key) => Change(mayCreateKey: true, () =>
    {
        foreach (MessageSecret message in key.Messages)
            _journal.TryAdd(CreateKey(message.Secret, isAdopted: true), isOwn: true);
    });

    /// <summary>A link has opened, so this peer has all that the neighbour has.</summary>
    public void OnCompared()
    {
        if (_hasCompared)
            return;
        Change(mayCreateKey: true, () =>
        {
            // A newcomer has seen no change of rights, so it accepts no late writes for earlier ones.
            if (_wasEmpty)
                _journal.Settle([], _journal.Graph.Nodes.Count);
            _hasCompared = true;
        });
        FirstComparison.TrySetResult();
        Notify();
    }

    /// <inheritdoc cref="RosterJournal.Settle" />
    public void Settle(IEnumerable<PeerId> members, int revision) => Change(mayCreateKey: false, () => _journal.Settle(members, revision));

    /// <summary>Retries a failed write to the disk.</summary>
    public void Save() => Change(mayCreateKey: false, static () => { });

    /// <summary>Derives a secret that only this peer can compute, also after it was restored from a backup.</summary>
    public byte[] DeriveSecret(string purpose, ReadOnlySpan<byte> data) => _key.TryAgree(_key.PublicKey, out byte[]? own)
        ? HKDF.DeriveKey(HashAlgorithmName.SHA256, own, SignedKey.SecretBytes, [], RosterSigning.Bytes(purpose, Profile.Root, data))
        : throw new InvalidOperationException("a member's key must support key agreement");

    (uint Hint, ReadOnlyMemory<byte> Secret) IMessageKeys.Current()
    {
        SignedKey? key = _snapshot.Current;
        if (key is null)
            Change(mayCreateKey: false, () => key = _snapshot.Current ?? AddOwnKey(Roster));
        return ((uint)key!.Id, key.Secret);
    }

    IEnumerable<ReadOnlyMemory<byte>> IMessageKeys.Candidates(uint hint) =>
        _snapshot.ByHint.GetValueOrDefault(hint, []).Concat(_snapshot.Adopted);

    private void RequireRoom(int statements)
    {
        if (_journal.Graph.Nodes.Count + statements > StatementGraph.MaxStatements)
        {
            throw new MeshException(
                MeshErrors.StoreFull, $"the roster has reached its limit of {StatementGraph.MaxStatements} statements; create a new network");
        }
    }

    private RosterStatement Complete(RosterStatement statement, IPeerKey? recoveryKey) => (statement with
    {
        Grant = recoveryKey is null ? Access.RequireAdmin().Statement.Id : null,
        RootKey = recoveryKey is null ? default : Base64Url.DecodeFromChars(recoveryKey.PublicKey),
        Nonce = (ulong)_random.NextInt64(),
    }).Sign(Profile.Root, bytes => (recoveryKey ?? _key).Sign(bytes));

    private void Change(bool mayCreateKey, Action change)
    {
        Snapshot before;
        string? fault;
        lock (_gate)
        {
            before = _snapshot;
            fault = Fault;
            change();
            Snapshot after = TakeSnapshot(before);

            // An admin's key spares every other member from creating its own.
            bool hasAdminsKey = after.Current is not null && after.Roster.IsAdmin(after.Current.Creator);
            if (mayCreateKey && after.Roster.IsAdmin(Self) && !hasAdminsKey)
            {
                AddOwnKey(after.Roster);
                after = TakeSnapshot(after);
            }

            _journal.Save();
            _snapshot = after;
        }

        if (!ReferenceEquals(before, _snapshot) || fault != Fault)
            Notify();
    }

    private Snapshot TakeSnapshot(Snapshot? before)
    {
        IReadOnlyList<(SignedKey Key, int Epoch)> keys = _journal.Keys.Keys;
        Roster roster = before?.Roster.Revision == _journal.Graph.Nodes.Count ? before.Roster : new(_journal.Graph);
        RevocationProof? removal = _journal.OwnRemoval is { } proof && proof.Stands(_journal.Graph, roster) ? proof : null;
        if (roster == before?.Roster && keys.Count == before.KeyCount && removal == before.OwnRemoval)
            return before;
        ImmutableDictionary<uint, ImmutableArray<ReadOnlyMemory<byte>>>.Builder byHint = (before?.ByHint ?? []).ToBuilder();
        ImmutableArray<ReadOnlyMemory<byte>> adopted = before?.Adopted ?? [];
        foreach ((SignedKey key, _) in keys.Skip(before?.KeyCount ?? 0))
        {
            if (key.IsAdopted)
                adopted = adopted.Add(key.Secret);
            else
                byHint[(uint)key.Id] = byHint.GetValueOrDefault((uint)key.Id, []).Add(key.Secret);
        }

        return new(roster, _journal.Keys.Choose(roster, Self), keys.Count, byHint.ToImmutable(), adopted, removal);
    }

    // The same revocations give the same key, so a peer that is restored again and again does not fill the ring.
    private SignedKey AddOwnKey(Roster roster)
    {
        SignedKey key = CreateKey(DeriveSecret("message key", roster.EpochBytes), isAdopted: false);
        _journal.TryAdd(key, isOwn: true);
        return key;
    }

    private SignedKey CreateKey(byte[] secret, bool isAdopted) =>
        SignedKey.Create(Profile.Root, Self, secret, isAdopted, _journal.Graph.Heads, bytes => _key.Sign(bytes));

    private bool TryAccept(RosterStatement? statement)
    {
        if (statement is null)
            return false;
        if (_journal.Graph.Find(statement.Id) is not null)
            return true;

        return Signatures.IsSigned(statement, _journal.Graph.Find(statement.Grant)?.Statement) && _journal.TryAdd(statement);
    }

    // A key beyond its creator's limit is ignored, because an honest neighbour may have been given other ones.
    private bool TryAccept(SignedKey? key)
    {
        if (key is null || _journal.Keys.Contains(key))
            return key is not null;
        bool isSigned = _journal.Graph.RoleChangesOf(key.Creator) is [var admission, ..] && Signatures.IsSigned(key, admission.Statement);
        if (isSigned)
            _journal.TryAdd(key, isOwn: false);
        return isSigned;
    }

    private sealed record Snapshot(
        Roster Roster, SignedKey? Current, int KeyCount, ImmutableDictionary<uint, ImmutableArray<ReadOnlyMemory<byte>>> ByHint,
        ImmutableArray<ReadOnlyMemory<byte>> Adopted, RevocationProof? OwnRemoval);
}
