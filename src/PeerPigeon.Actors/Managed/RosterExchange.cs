using System.Collections;
using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Managed;

/// <summary>
/// Merges the rosters at the two ends of one link, and then keeps the other end up to date (docs/internals/protocol.md, "Managed networks").
/// </summary>
/// <param name="peer">The other end, whose id is proven.</param>
/// <param name="send">Sends a message ahead of the link's other traffic.</param>
internal sealed class RosterExchange(ManagedNetwork network, PeerId peer, Action<RosterMessage> send)
{
    public const string NotAMember = "not a member";

    private const int BatchBytes = 32 * 1024, MaxPushedBatches = 8;

    private readonly HashSet<UInt128> _received = [];       // since the last message to the peer, so that they are not sent back
    private RosterMessage.Summary? _summary;        // null while a batch awaits its acknowledgement
    private object? _version;
    private StatementId? _recovery;      // of the peer's summary
    private int _nextStatement, _nextKey;
    private bool _hasSummary, _isVouched, _hasSentAll, _hasReceivedAll;

    /// <summary>Whether the link may carry other traffic.</summary>
    public bool IsComplete => _hasSentAll && _hasReceivedAll && Failure is null;

    /// <summary>Why the link has to close; otherwise null.</summary>
    public string? Failure { get; private set; }

    /// <summary>Whether a transfer that may take long has begun or is expected, in either direction.</summary>
    public bool IsTransferring { get; private set; }

    /// <summary>The number of changes that were sent on the open link, and that the other end has not confirmed.</summary>
    public int Unconfirmed { get; private set; }

    public void Start() => SendSummary();

    public void Receive(RosterMessage? message)
    {
        switch (message)
        {
            case RosterMessage.Summary summary when !_hasSentAll:
                _summary = summary;
                _hasSummary = true;
                _recovery = network.FindNewRecovery(summary);
                _isVouched |= network.Read(journal => network.Signatures.Vouches(summary.Credential, peer, journal.Graph, network.Roster));
                IsTransferring |= (_isVouched || network.Roster.IsMember(peer)) && !summary.Statements.All(network.Has);
                break;
            case RosterMessage.Batch batch:
                Receive(batch);
                break;
            case RosterMessage.Ready when _hasReceivedAll:
                Unconfirmed = Math.Max(0, Unconfirmed - 1);
                break;
            case RosterMessage.Ready:
                _hasReceivedAll = true;
                break;
            case RosterMessage.Removed proof:
                network.OnRemoved(proof);
                break;
        }

        _version = null;
        Update();
    }

    /// <summary>Acts on the changes since the last call. It costs one comparison if there are none.</summary>
    public void Update()
    {
        if (ReferenceEquals(_version, network.Version) || Failure is not null)
            return;

        // Under the lock, so that no key can be added between the check of the peer and the choice of what it gets.
        List<RosterMessage> messages = network.Read(Advance);
        messages.ForEach(send);
    }

    // A removed peer is listened to only while it brings a new statement of the recovery key, which may void its removal.
    private bool MayBeOverruled(RosterJournal journal) => !_hasSummary || AwaitsRecovery(journal);

    private bool AwaitsRecovery(RosterJournal journal) => _recovery is not null && journal.Graph.Find(_recovery) is null && !_hasReceivedAll;

    private void Receive(RosterMessage.Batch batch)
    {
        if (!_hasSummary)
            return;
        if (_received.Count > StatementGraph.MaxStatements)
            _received.Clear();
        _received.UnionWith(batch.Statements.Select(encoded => RosterStatement.Read(encoded)?.Id.High ?? 0));
        _received.UnionWith(batch.Keys.Select(encoded => SignedKey.Read(encoded)?.Id ?? 0));
        int before = network.Roster.Revision + network.KeyCount;
        if (!network.Accept(batch))
            Failure = "it sent an invalid roster";
        else if (network.Roster.RemovalOf(peer) is not null && !network.Read(MayBeOverruled))
            return;
        else if (_hasReceivedAll)
            send(new RosterMessage.Ready());
        else if (batch.HasMore)
            SendSummary();
        IsTransferring |= batch.HasMore && network.Roster.Revision + network.KeyCount > before;
    }

    private void SendSummary() => send(network.Read(journal =>
    {
        bool isKnown = network.Roster.IsMember(peer);
        List<ReadOnlyMemory<byte>> credential = [];
        for (StatementNode? node = isKnown ? null : network.Roster.Find(network.Self)?.Admission; node is not null; node = node.Grant)
            credential.Add(node.Statement.Encoded);
        return new RosterMessage.Summary(
            journal.Graph.Locator(), journal.Keys.Locator(), isKnown, [.. credential.Take(RosterMessage.MaxCredential)],
            journal.Graph.LatestRecovery?.Encoded ?? default);
    }));

    private List<RosterMessage> Advance(RosterJournal journal)
    {
        _version = network.Version;
        Roster roster = network.Roster;
        bool isMember = roster.IsMember(peer);
        if (roster.RemovalOf(peer) is { } removal)
        {
            if (MayBeOverruled(journal))
                return [];
            Failure = LinkReasons.Removed;
            return [RevocationProof.Of(removal).ToMessage()];
        }

        // A removed peer closes the link only after the exchange, because the other end's statements may void its removal.
        if (network.Access.OwnRemoval is { } own && (_hasSentAll || _hasReceivedAll))
        {
            Failure = LinkReasons.Removed;
            return isMember ? [own.ToBatch()] : [];
        }

        bool isUnknownToBoth = _summary is { KnowsReceiver: false } && !_isVouched;
        bool isExhausted = _hasSentAll || _hasReceivedAll || isUnknownToBoth;
        if (!isMember && isExhausted)
            Failure = NotAMember;
        else if (_hasSentAll)
            return Push(journal);
        else if (_summary is { } summary && (isMember || _isVouched))
            return Transfer(journal, summary, mayOpen: isMember && roster.IsMember(network.Self) && network.Access.OwnRemoval is null);
        return [];
    }

    private List<RosterMessage> Transfer(RosterJournal journal, RosterMessage.Summary summary, bool mayOpen)
    {
        int? coveredEpoch = mayOpen ? journal.Keys.CoveredBy(summary.Keys) : null;
        RosterMessage.Batch batch = NextBatch(journal, journal.Graph.CoveredBy(summary.Statements), coveredEpoch);
        List<RosterMessage> messages = batch is { Statements: [], Keys: [] } ? [] : [batch];
        if (batch.HasMore)
        {
            _summary = null;
            IsTransferring = true;
        }

        _hasSentAll = mayOpen && !batch.HasMore;
        if (_hasSentAll)
            messages.Add(new RosterMessage.Ready());
        return messages;
    }

    // Nothing paces these, so a backlog closes the link. The next one begins with a paced transfer.
    private List<RosterMessage> Push(RosterJournal journal)
    {
        List<RosterMessage> messages = [];
        while (NextBatch(journal, covered: null, coveredEpoch: -1) is not { Statements: [], Keys: [] } and var batch)
        {
            messages.Add(batch with { HasMore = false });
            if (messages.Count <= MaxPushedBatches)
                continue;
            Failure = "its roster is far behind";
            return [];
        }

        Unconfirmed += messages.Count;
        if (!network.Roster.IsMember(network.Self))
            Failure = LinkReasons.Removed;
        return messages;
    }

    /// <param name="journal">The statements and keys.</param>
    /// <param name="covered">The statements that the peer has.</param>
    /// <param name="coveredEpoch">The epoch up to which it has all keys; null if it may not get any.</param>
    private RosterMessage.Batch NextBatch(RosterJournal journal, BitArray? covered, int? coveredEpoch)
    {
        ImmutableArray<ReadOnlyMemory<byte>>.Builder statements = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>();
        ImmutableArray<ReadOnlyMemory<byte>>.Builder keys = ImmutableArray.CreateBuilder<ReadOnlyMemory<byte>>();
        var bytes = 0;
        for (; _nextStatement < journal.Graph.Nodes.Count && bytes < BatchBytes; _nextStatement++)
        {
            RosterStatement statement = journal.Graph.Nodes[_nextStatement].Statement;
            Add(statements, statement.Encoded, statement.Id.High, covered?[_nextStatement] == true);
        }

        for (; coveredEpoch is not null && _nextKey < journal.Keys.Keys.Count && bytes < BatchBytes; _nextKey++)
        {
            (SignedKey key, int epoch) = journal.Keys.Keys[_nextKey];
            Add(keys, key.Encoded, key.Id, epoch <= coveredEpoch);
        }

        if (bytes < BatchBytes)
            _received.Clear();
        return new(statements.DrainToImmutable(), keys.DrainToImmutable(), HasMore: bytes >= BatchBytes);

        void Add(ImmutableArray<ReadOnlyMemory<byte>>.Builder list, ReadOnlyMemory<byte> encoded, UInt128 id, bool isCovered)
        {
            if (isCovered || _received.Contains(id))
                return;
            list.Add(encoded);
            bytes += encoded.Length;
        }
    }
}
