using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Splits entries into batches that are small enough for any link.</summary>
internal static class DocumentBatches
{
    /// <summary>A batch is closed at this size. Even with one more entry and encryption, a message stays within half the frame limit.</summary>
    public const int EnoughBytes = 48 * 1024;

    /// <summary>The entries of each message, in order.</summary>
    public static IEnumerable<ImmutableArray<RawJson>> Of(IEnumerable<DocumentEntry> entries)
    {
        var batch = ImmutableArray.CreateBuilder<RawJson>();
        var bytes = 0;
        foreach (RawJson entry in entries.Select(entry => entry.Encode()))
        {
            if (batch.Count == DocumentMessage.MaxEntries || bytes >= EnoughBytes)
            {
                yield return batch.ToImmutable();
                batch.Clear();
                bytes = 0;
            }

            batch.Add(entry);
            bytes += entry.Utf8.Length;
        }

        if (batch.Count > 0)
            yield return batch.ToImmutable();
    }
}
