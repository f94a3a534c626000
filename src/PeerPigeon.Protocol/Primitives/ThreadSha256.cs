using System.Security.Cryptography;

namespace PeerPigeon.Protocol;

/// <summary>SHA-256 with one native context for each thread. Creating a context costs more than hashing a short input.</summary>
internal static class ThreadSha256
{
    [ThreadStatic]
    private static IncrementalHash? _context;

    public static void Hash(ReadOnlySpan<byte> data, Span<byte> hash)
    {
        // The context is put back only after success, so that a failure leaves no input in it.
        IncrementalHash context = _context ?? IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        _context = null;
        context.AppendData(data);
        context.GetHashAndReset(hash);
        _context = context;
    }

    public static byte[] Hash(ReadOnlySpan<byte> data)
    {
        var hash = new byte[SHA256.HashSizeInBytes];
        Hash(data, hash);
        return hash;
    }
}
