using System.Buffers;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>The statements, keys and settled members of one peer, and their records in its store. Not thread-safe.</summary>
internal sealed class RosterJournal
{
    private readonly IRosterStore _store;
    private readonly List<ReadOnlyMemory<byte>> _unsaved = [];
    private readonly Dictionary<PeerIdentity, int> _settled = [];
    private int _baseline;

    /// <summary>Loads the store. Its signatures were verified when they arrived.</summary>
    public RosterJournal(IRosterStore store)
    {
        _store = store;
        Keys = new(Graph);
        foreach (ReadOnlyMemory<byte> record in store.ReadLog())
            Load((RecordKind)record.Span[0], record[1..]);
    }

    private enum RecordKind : byte
    {
        Statement = 1,
        Key,
        Settled,
        OwnRemoval,
    }

    public StatementGraph Graph { get; } = new();

    public KeyRing Keys { get; }

    /// <summary>Why the last changes are not on the disk; null if they are.</summary>
    public string? Fault { get; private set; }

    /// <summary>Whether some of those changes are statements.</summary>
    public bool HasUnsavedStatements => _unsaved.Exists(record => record.Span[0] == (byte)RecordKind.Statement);

    /// <summary>The last removal of this peer that a member has shown it. It may have been voided since.</summary>
    public RevocationProof? OwnRemoval { get; private set; }

    public void SetOwnRemoval(RevocationProof proof) => Record(RecordKind.OwnRemoval, (OwnRemoval = proof).Encode().Span);

    /// <summary>Adds own statements only after all of them are on the disk.</summary>
    /// <exception cref="IOException">The disk refuses them, and none was added.</exception>
    public void AddTogether(IReadOnlyList<RosterStatement> statements)
    {
        _store.Append([.. _unsaved, .. statements.Select(statement => RecordOf(RecordKind.Statement, statement.Encoded.Span))]);
        _unsaved.Clear();
        foreach (RosterStatement statement in statements)
            Graph.TryAdd(statement);
    }

    /// <inheritdoc cref="StatementGraph.TryAdd" />
    public bool TryAdd(RosterStatement statement)
    {
        int before = Graph.Nodes.Count;
        bool isKnown = Graph.TryAdd(statement);
        if (Graph.Nodes.Count > before)
            Record(RecordKind.Statement, statement.Encoded.Span);
        return isKnown;
    }

    /// <inheritdoc cref="KeyRing.TryAdd" />
    public bool TryAdd(SignedKey key, bool isOwn)
    {
        bool isAdded = Keys.TryAdd(key, isOwn);
        if (isAdded)
            Record(RecordKind.Key, key.Encoded.Span);
        return isAdded;
    }

    /// <summary>The revision up to which a member could still submit writes that it made under earlier rights.</summary>
    public int SettledAt(PeerId member) => Math.Max(_baseline, _settled.GetValueOrDefault(member));

    /// <param name="members">The members; none stands for all.</param>
    /// <param name="revision">See <see cref="SettledAt"/>.</param>
    public void Settle(IEnumerable<PeerId> members, int revision)
    {
        var output = new ArrayBufferWriter<byte>();
        output.WriteNumber(revision);
        foreach (PeerId member in members)
            output.WritePeer(member);
        Load(RecordKind.Settled, output.WrittenMemory);
        Record(RecordKind.Settled, output.WrittenSpan);
    }

    /// <summary>Writes the new records. If that fails, they stay in force, and the next call tries again.</summary>
    public void Save()
    {
        try
        {
            if (_unsaved.Count > 0)
                _store.Append(_unsaved);
            _unsaved.Clear();
            Fault = null;
        }
        catch (IOException error)
        {
            Fault = error.Message;
        }
    }

    private static ReadOnlyMemory<byte> RecordOf(RecordKind kind, ReadOnlySpan<byte> content) => (byte[])[(byte)kind, .. content];

    private void Record(RecordKind kind, ReadOnlySpan<byte> content) => _unsaved.Add(RecordOf(kind, content));

    private void Load(RecordKind kind, ReadOnlyMemory<byte> content)
    {
        if (kind == RecordKind.Statement && RosterStatement.Read(content) is { } statement)
            Graph.TryAdd(statement);
        if (kind == RecordKind.Key && SignedKey.Read(content) is { } key)
            Keys.TryAdd(key, isOwn: true);
        if (kind == RecordKind.OwnRemoval)
            OwnRemoval = RevocationProof.Read(content);
        if (kind != RecordKind.Settled)
            return;
        var fields = new BinaryFieldReader(content);
        int revision = fields.ReadCount();
        if (fields.Remaining.IsEmpty)
            _baseline = revision;
        while (fields.Remaining.Length >= PeerId.ByteLength)
            _settled[fields.ReadPeer()] = revision;
    }
}
