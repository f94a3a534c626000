using System.Security.Cryptography;

namespace PeerPigeon.Actors.Common;

/// <summary>Computes the SHA-256 checksum of a stream's content.</summary>
internal static class Checksums
{
    private const int BufferBytes = 256 * 1024;

    public static IncrementalHash Create() => IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    /// <summary>The hash of what was added so far, in lower-case hex.</summary>
    public static string Of(IncrementalHash hash) => Convert.ToHexStringLower(hash.GetCurrentHash());

    /// <summary>Adds the next bytes of a stream.</summary>
    /// <param name="hash">The hash to append to.</param>
    /// <param name="content">The stream to read.</param>
    /// <param name="count">The maximum number of bytes.</param>
    /// <param name="advanced">Called after each read.</param>
    /// <returns>How many were added.</returns>
    public static async Task<long> AppendAsync(IncrementalHash hash, Stream content, long count, Action? advanced, CancellationToken stop)
    {
        var buffer = new byte[BufferBytes];
        long added = 0;
        while (added < count && await content.ReadAsync(buffer.AsMemory(0, (int)Math.Min(buffer.Length, count - added)), stop) is > 0 and var read)
        {
            hash.AppendData(buffer, 0, read);
            added += read;
            advanced?.Invoke();
        }

        return added;
    }
}
