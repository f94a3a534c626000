using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace PeerPigeon.Storage;

/// <summary>The table of <c>documents.db</c> and its checksums.</summary>
/// <remarks>
/// <c>head</c> is the index of an entry. It comes before <c>entry</c>, so that a start reads no overflow pages. The table has rowids, because
/// without them SQLite gives every row of more than about 1,000 bytes a page of its own.
/// </remarks>
internal static class DocumentLayout
{
    private const string Table =
        "CREATE TABLE entries (network TEXT NOT NULL, number INTEGER NOT NULL, pending INTEGER NOT NULL, head BLOB NOT NULL, "
        + "head_checksum INTEGER NOT NULL, written INTEGER NOT NULL, proof INTEGER NOT NULL, signer TEXT, checksum INTEGER NOT NULL, "
        + "entry BLOB NOT NULL, UNIQUE (network, number))";

    private static readonly SqliteTable Entries = new(
        "entries", "network, number, pending, head, head_checksum, written, proof, signer, checksum, entry",
        row => row is [string, long number, long, byte[], long, long, long proof, string or null, long checksum, byte[] entry]
            && ChecksumOf(number, proof, row[7] as string, entry) == checksum);

    public static SqliteLayout Current { get; } = new(ApplicationId: 0x50504443, Version: 2, "documents and durable messages", Table)      // "PPDC"
    {
        Tables = [Entries, .. QueueTables.Tables, .. ArchiveTables.Tables, QueueNetworks.Table, DocumentMigration.Table],
        Migrate = DocumentMigration.Run, Shrinks = true, ExtendedVersion = 4,
    };

    // Creating a hash costs more than hashing a small row.
    [field: ThreadStatic]
    private static IncrementalHash Sha256 => field ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    public static long ChecksumOf(long number, long proof, string? signer, byte[] content)
    {
        IncrementalHash hash = Sha256;
        Span<byte> bytes = stackalloc byte[SHA256.HashSizeInBytes];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        BinaryPrimitives.WriteInt64BigEndian(bytes[sizeof(long)..], proof);
        byte[] signerBytes = Encoding.UTF8.GetBytes(signer ?? "");
        hash.AppendData(bytes[..(2 * sizeof(long))]);
        hash.AppendData(signerBytes);
        hash.AppendData(content);
        hash.GetHashAndReset(bytes);
        return BinaryPrimitives.ReadInt64BigEndian(bytes);
    }

    public static long ChecksumOf(long number, byte[] head) => ChecksumOf(number, proof: 0, signer: null, head);
}
