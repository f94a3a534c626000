using System.Buffers.Text;
using System.Collections.Immutable;
using PeerPigeon.Core;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Common;

/// <summary>Verifies the signatures of one managed network.</summary>
/// <param name="root">The id of its recovery key.</param>
internal sealed class RosterSignatures(PeerId root, ISignatureVerifier verifier)
{
    /// <param name="grant">The statement that it names as its grant; null if that is unknown, or it names none.</param>
    public bool IsSigned(RosterStatement statement, RosterStatement? grant) => statement.Grant is null
        ? IsSignedBy(root, Base64Url.EncodeToString(statement.RootKey.Span), statement.SignedBytes(root), statement.Signature)
        : grant is { IsGrant: true } && grant.Id == statement.Grant
            && verifier.Verify(grant.SubjectKeyText, statement.SignedBytes(root), statement.Signature);

    /// <param name="admission">A statement with the public key of its creator.</param>
    public bool IsSigned(SignedKey key, RosterStatement admission) => verifier.Verify(admission.SubjectKeyText, key.SignedBytes(root), key.Signature);

    public bool IsSignedBy(PeerId signer, string publicKey, ReadOnlySpan<byte> data, ReadOnlySpan<byte> signature) =>
        IdOf(publicKey)?.SameBytes(signer) == true && verifier.Verify(publicKey, data, signature);

    public PeerId? IdOf(string publicKey) => verifier.TryGetId(publicKey, out PeerId id) ? id : null;

    /// <summary>Whether a chain of admissions leads from a current admin or the recovery key to a peer that the roster does not know.</summary>
    public bool Vouches(ImmutableArray<ReadOnlyMemory<byte>> credential, PeerId peer, StatementGraph graph, Roster roster)
    {
        RosterStatement?[] chain = [.. credential.Select(RosterStatement.Read)];
        if (chain is not [{ Kind: StatementKind.Admit } first, ..] || !first.Subject.SameBytes(peer))
            return false;
        for (var i = 0; i < chain.Length; i++)
        {
            if (chain[i] is not { } link || graph.Find(link.Id) is not null || roster.RemovalOf(link.Subject) is not null)
                break;
            StatementNode? known = graph.Find(link.Grant);
            if (!IsSigned(link, known?.Statement ?? chain.ElementAtOrDefault(i + 1)))
                return false;
            if (link.Grant is null || known is not null)
                return known is null || roster.IsAdmin(known.Statement.Subject);
        }

        return false;
    }
}
