using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>Decides from which member the inbox takes a sender's messages: the sender itself, or one of its custodians.</summary>
/// <param name="context">The shared components.</param>
/// <param name="isKnown">Whether a message is in the inbox, or has been there.</param>
internal sealed class MessageSources(QueueContext context, Func<ItemKey, bool> isKnown)
{
    public static readonly TimeSpan SourceTimeout = TimeSpan.FromSeconds(5);

    private const int MinBytesPerSecond = 8000;

    private static readonly TimeSpan GapTimeout = TimeSpan.FromMinutes(10);

    private readonly TwoGenerationDictionary<PeerIdentity, Source> _sources = new(4096);
    private readonly TwoGenerationDictionary<ItemKey, MonotonicTime> _gaps = new(4096);

    /// <summary>One member at a time sends a sender's messages, because its custodians all notice at once that this peer is back.</summary>
    public bool TryBecomeSource(PeerId member, PeerId sender, int bytes)
    {
        MonotonicTime now = context.Clock.Now;
        bool hasSource = _sources.TryGetValue(sender, out Source source);
        if (!hasSource || source.Member != member)
        {
            bool isTaken = hasSource && source.Until > now;
            if (isTaken && member != sender && context.Members.IsPresent(source.Member))
                return false;
            source = new(member, now, Bytes: 0);
        }

        _sources.Set(sender, source with { Bytes = Math.Max(source.Bytes, bytes) });
        return true;
    }

    public void OnSupplied(PeerId member, PeerId sender) => _sources.Set(sender, new Source(member, context.Clock.Now, Bytes: 0));

    /// <summary>Whether a custodian's message must wait for an earlier one. If no member supplies that, the later ones go ahead.</summary>
    public bool HasGap(ItemKey key, DurableId? after)
    {
        if (after is null || after.Expires <= context.Now || isKnown(key with { Id = after }))
            return false;
        if (!_gaps.TryGetValue(key, out MonotonicTime since))
        {
            since = context.Clock.Now;
            _gaps.Set(key, since);
        }

        if (context.Clock.Now - since < GapTimeout)
            return true;
        context.Warn(after, $"no member has supplied it while its sender {key.From} is away, so later messages go ahead");
        return false;
    }

    /// <summary>
    /// The member that is transferring a sender's messages, when it began or last supplied one, and the largest that it has offered since.
    /// </summary>
    private readonly record struct Source(PeerId Member, MonotonicTime Since, int Bytes)
    {
        public MonotonicTime Until =>
            Since + SourceTimeout + TimeSpan.FromSeconds((double)Math.Min(Bytes, SessionMessage.MaxBytes) / MinBytesPerSecond);
    }
}
