using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Range-based set reconciliation: finds the versions that a partner has and this peer may lack.</summary>
/// <remarks>
/// The requester sends hashes of ranges. The responder lists its versions in a small range that differs, and has a large one split. Each range is
/// visited once, so a comparison ends however many differences remain, and none hides another.
/// </remarks>
internal sealed class RangeComparison
{
    private const int SmallRange = 32, MinRanges = 16, MaxRanges = 256;

    private readonly List<PlaceRange> _ranges = [PlaceRange.All];      // in ascending order
    private int _batch = MaxRanges;

    public bool IsDone => _ranges.Count == 0;

    /// <summary>Whether the partner has not answered yet.</summary>
    public bool IsNew => _ranges is [var only] && only == PlaceRange.All;

    /// <summary>Answers for as many ranges as the requester's limit allows.</summary>
    public static DocumentMessage Answer(DocumentMessage request, OfferedEntries offered, PartnerFilter filter)
    {
        int limit = Math.Clamp(request.Limit ?? 0, SmallRange, VersionNotice.MaxCount);
        int answered = 0;
        List<VersionNotice> versions = [];
        List<int> split = [];
        for (ulong? last = null; (2 * answered) + 1 < request.Numbers.Length; answered++)
        {
            PlaceRange range = new(request.Numbers[2 * answered]);
            ulong theirs = request.Numbers[(2 * answered) + 1];
            if (range.Number == 0 || range.First <= last)
                break;      // overlapping ranges would multiply the work
            last = range.Last;
            (ulong hash, int count) = offered.Summarize(range, filter);
            if (hash == theirs || count == 0)
                continue;
            bool hasRequesterNone = theirs == 0;
            bool isWorthListing = hasRequesterNone || count <= SmallRange || !range.CanSplit;
            VersionNotice[]? listed = isWorthListing ? List(range, hasRequesterNone ? request.Room : null) : null;
            if (range.CanSplit && (listed is null || listed.Length > limit))
                split.Add(answered);
            else if (versions.Count > 0 && versions.Count + listed!.Length > limit)
                break;
            else
                versions.AddRange(listed!.Take(VersionNotice.MaxCount));
        }

        return new(DocumentStep.Compared, [.. split], [], []) { Request = request.Request, Answered = answered, Versions = [.. versions] };

        // The size of the smallest version that does not fit shows a full requester when to try again.
        VersionNotice[] List(PlaceRange range, long? room)
        {
            IEnumerable<VersionNotice> all = offered.In(range, filter).Select(offered.NoticeOf);
            if (room is null)
                return [.. all.Take(range.CanSplit ? limit + 1 : int.MaxValue)];
            ILookup<bool, VersionNotice> byFit = all.ToLookup(version => version.IsExempt || version.Size <= room);
            return [.. byFit[true], .. byFit[false].OrderBy(version => version.Size).Take(1)];
        }
    }

    /// <summary>The next ranges, each followed by its hash.</summary>
    public ImmutableArray<ulong> Next(OfferedEntries offered, PartnerFilter filter, int limit) =>
        [.. _ranges.Take(Math.Min(_batch, limit)).SelectMany(range => (ulong[])[range.Number, offered.Summarize(range, filter).Hash])];

    /// <param name="asked">The number of ranges in the request.</param>
    public void OnAnswer(int asked, DocumentMessage answer)
    {
        int answered = Math.Clamp(answer.Answered ?? 0, Math.Min(1, asked), asked);
        PlaceRange[] split =
            [.. _ranges.Take(answered).Where((range, index) => range.CanSplit && answer.Places.Contains(index)).SelectMany(range => range.Split())];
        _ranges.RemoveRange(0, answered);
        _ranges.InsertRange(0, split);
        _batch = answered < asked ? Math.Max(MinRanges, answered) : Math.Min(2 * _batch, MaxRanges);
    }
}
