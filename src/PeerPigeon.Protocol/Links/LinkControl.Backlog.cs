using System.Collections.Immutable;
using System.Globalization;

namespace PeerPigeon.Protocol;

// Slow members (capability backlog/1).
internal abstract partial record LinkControl
{
    /// <summary>Notifies the receiver that broadcasts are queued for it, because the link is too slow.</summary>
    internal sealed record Behind : LinkControl
    {
        private protected override void Write(ref JsonOutput output) => output.Text("kind"u8, "behind");
    }

    /// <summary>Broadcasts that exist and that the sender will not push to the other side.</summary>
    /// <param name="Ranges">At most <see cref="MaxRanges"/>.</param>
    internal sealed record Skipped(ImmutableArray<BroadcastRange> Ranges) : LinkControl
    {
        public const int MaxRanges = 256;

        private protected override void Write(ref JsonOutput output)
        {
            output.Text("kind"u8, "skipped");
            output.Texts("ranges"u8, [.. Ranges.Select(range => range.ToString())]);
        }
    }

    private static Skipped ReadSkipped(ref JsonFieldReader fields)
    {
        ImmutableArray<BroadcastRange>.Builder ranges = ImmutableArray.CreateBuilder<BroadcastRange>();
        foreach (string text in fields.Texts("ranges", Skipped.MaxRanges, ProtocolLimits.MaxNameLength))
        {
            if (BroadcastRange.Parse(text) is { } range)
                ranges.Add(range);
            else
                fields.Refuse(RejectReason.BadValue, "ranges must contain only 'ORIGIN COUNT' or 'ORIGIN COUNT FIRST'");
        }

        return new(ranges.DrainToImmutable());
    }
}

/// <summary>Consecutive broadcasts of one origin.</summary>
/// <param name="Origin">The peer that sent them.</param>
/// <param name="Count">How many, at least 1.</param>
/// <param name="First">The sequence number of the first; null if the origin does not number its broadcasts.</param>
internal readonly record struct BroadcastRange(PeerId Origin, long Count, long? First)
{
    public static BroadcastRange? Parse(string text)
    {
        string[] parts = text.Split(' ');
        long first = 0;
        return parts.Length is 2 or 3 && PeerId.TryParse(parts[0], out PeerId origin) && TryNumber(parts[1], out long count)
            && count is > 0 and <= uint.MaxValue && (parts.Length == 2 || TryNumber(parts[2], out first))
                ? new(origin, count, parts.Length == 2 ? null : first)
                : null;

        static bool TryNumber(string digits, out long number) =>
            long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out number) && number <= JsonNumber.MaxSafeInteger;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Origin} {Count} {First}").TrimEnd();
}
