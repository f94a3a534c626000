using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>Asks idle partners, one at a time, whether they have stored the pending writes. An acknowledgement also covers refused ones.</summary>
internal sealed class PendingChecks(PendingEntries pending, OfferedEntries offered, CopyQueries queries, IActorClock clock)
{
    private static readonly TimeSpan RetryWithin = TimeSpan.FromMinutes(1);

    private readonly List<Partner> _idle = [];
    private bool _isAsking;

    public void OnIdle(Partner partner)
    {
        if (pending.Count > 0 && !_idle.Contains(partner))
            _idle.Add(partner);
        Next();
    }

    private void Next()
    {
        for (; !_isAsking && _idle is [var partner, ..]; _idle.RemoveAt(0))
        {
            if (partner.Outgoing is not { } outgoing)
                continue;
            ulong[] places = [.. pending.Between(outgoing.CheckedWrite, outgoing.LastWrite)
                .Where(head => head.Kind == DocumentKind.Part || offered.Offers(head, outgoing.Filter))
                .Select(head => head.Place).Distinct()];
            long last = outgoing.LastWrite;
            _isAsking = places.Length > 0;
            if (!_isAsking)
                continue;
            queries.AskAll(partner.Id, places, isDiskNeeded: false, (_, isAnswered) =>
            {
                _isAsking = false;
                if (isAnswered)
                    outgoing.CheckedWrite = last;
                else if (clock.Now - partner.HeardAt < RetryWithin && !_idle.Contains(partner))
                    _idle.Add(partner);
                Next();
            });
        }
    }
}
