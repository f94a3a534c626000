using System.Buffers;
using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>A removal or demotion with its author's chain of grants, for a peer that gets no roster.</summary>
/// <param name="Chain">The revocation, then the grant of its author, and so on towards the recovery key.</param>
internal sealed record RevocationProof(ImmutableArray<RosterStatement> Chain)
{
    public RosterStatement Revocation => Chain[0];

    public static RevocationProof Of(StatementNode revocation)
    {
        List<RosterStatement> chain = [];
        for (StatementNode? node = revocation; node is not null && chain.Count <= RosterMessage.MaxCredential; node = node.Grant)
            chain.Add(node.Statement);
        return new([.. chain]);
    }

    /// <returns>Null if it is malformed. The signatures are not checked.</returns>
    public static RevocationProof? Read(RosterMessage.Removed message) => Read(message.Grants.Prepend(message.Statement));

    /// <inheritdoc cref="Read(RosterMessage.Removed)" />
    public static RevocationProof? Read(ReadOnlyMemory<byte> encoded)
    {
        List<ReadOnlyMemory<byte>> statements = [];
        for (var fields = new BinaryFieldReader(encoded); !fields.Remaining.IsEmpty && !fields.HasFailed;)
            statements.Add(fields.ReadBlock());
        return Read(statements);
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var output = new ArrayBufferWriter<byte>();
        foreach (RosterStatement statement in Chain)
            output.WriteBlock(statement.Encoded.Span);
        return output.WrittenMemory;
    }

    public RosterMessage.Removed ToMessage() => new(Revocation.Encoded) { Grants = [.. Chain.Skip(1).Select(grant => grant.Encoded)] };

    /// <summary>The same as ordinary statements, which a member can add if it has their parents.</summary>
    public RosterMessage.Batch ToBatch() => new([.. Chain.Reverse().Select(statement => statement.Encoded)], [], HasMore: false);

    /// <summary>Whether its signatures lead to the recovery key, or to a grant that the graph has.</summary>
    public bool IsSigned(RosterSignatures signatures, StatementGraph graph)
    {
        for (var i = 0; i < Chain.Length; i++)
        {
            StatementNode? known = graph.Find(Chain[i].Grant);
            if (!signatures.IsSigned(Chain[i], known?.Statement ?? Chain.ElementAtOrDefault(i + 1)))
                return false;
            if (known is not null || Chain[i].Grant is null)
                return true;
        }

        return false;
    }

    /// <summary>Whether the proof applies: the roster does not have this revocation yet, and has revoked none of its signers.</summary>
    public bool Stands(StatementGraph graph, Roster roster)
    {
        if (graph.Find(Revocation.Id) is not null)
            return false;
        foreach (RosterStatement link in Chain)
        {
            if (link != Revocation && roster.RemovalOf(link.Subject) is not null)
                return false;
            if (graph.Find(link.Grant) is { } known)
                return roster.IsAdmin(known.Statement.Subject);
            if (link.Grant is null)
                return true;
        }

        return false;
    }

    private static RevocationProof? Read(IEnumerable<ReadOnlyMemory<byte>> statements) =>
        statements.Select(RosterStatement.Read).TakeWhile(statement => statement is not null).ToArray() is [{ IsRevocation: true }, ..] chain
            ? new([.. chain.OfType<RosterStatement>()])
            : null;
}
