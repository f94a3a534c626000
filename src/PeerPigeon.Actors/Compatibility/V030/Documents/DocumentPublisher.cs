using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Actors.Internal.Features.Documents;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Compatibility.V030;

/// <summary>
/// Floods local writes while older members are present, because they have no change feeds. Writes above the rate limit are left to comparisons.
/// </summary>
/// <param name="context">Knows the members, and reaches the router.</param>
/// <param name="onPublished">Called after each flood, with whether entries were left out.</param>
internal sealed class DocumentPublisher(StorageContext context, Action<bool> onPublished)
{
    // A flood has no back-pressure, so it stays well below the rate of a slow line.
    private const int BytesPerSecond = 8 * 1024, BurstBytes = 256 * 1024;

    private readonly List<DocumentEntry> _unpublished = [];
    private readonly RateLimit _rate = new(BytesPerSecond, BurstBytes);
    private bool _isDue, _hasLeftOut;

    public bool IsNeeded => context.Bucket.IsDefault && context.Memory.HasV030Holder;

    /// <summary>Queues an entry for the next flood. Members fetch parts at their own pace.</summary>
    /// <returns>Whether it is flooded.</returns>
    public bool Add(DocumentEntry entry)
    {
        if (!IsNeeded)
            return false;
        if (!_isDue)
            context.Clock.Next(Flush);
        bool isFlooded = entry.Kind != DocumentKind.Part && _rate.TryTake(DocumentSlots.SizeOf(entry), context.Clock.Now);
        _isDue = true;
        _hasLeftOut |= !isFlooded;
        if (isFlooded)
            _unpublished.Add(entry);
        return isFlooded;
    }

    private void Flush()
    {
        foreach (IGrouping<bool, DocumentEntry> kinds in _unpublished.GroupBy(entry => entry.Kind > DocumentKind.Part).OrderBy(kinds => kinds.Key))
        {
            foreach (ImmutableArray<RawJson> entries in DocumentBatches.Of(kinds))
            {
                DocumentMessage message =
                    new(DocumentStep.Entries, [], [], kinds.Key ? [] : entries) { IsCausal = true, More = kinds.Key ? entries : [] };
                NetworkRouterProtocol.Flood flood = new(Subtypes.Document, message.Encode());
                context.Networks.Tell(new NetworkProtocol.ToRouter(context.Bucket.Home, flood), ActorRefs.NoSender);
            }
        }

        _unpublished.Clear();
        bool hasLeftOut = _hasLeftOut;
        _isDue = false;
        _hasLeftOut = false;
        onPublished(hasLeftOut);
    }
}
