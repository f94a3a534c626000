using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

/// <summary>The latest digest of each member's registry: the announced one, or that of a later answer.</summary>
internal sealed class RegistryDigests
{
    private readonly Dictionary<PeerIdentity, Queries> _queries = [];

    public static long AnnouncedBy(MemberFact member) => member.Profile?.RegistryDigest ?? 0;

    public long Of(MemberFact member) =>
        _queries.GetValueOrDefault(member.Id) is { Answered: { } answered } last && last.Announced == AnnouncedBy(member)
            ? answered
            : AnnouncedBy(member);

    public void OnAsked(MemberFact member)
    {
        Queries queries = _queries.GetValueOrDefault(member.Id) ?? new();
        _queries[member.Id] = queries;
        queries.Unanswered++;
        queries.Announced = AnnouncedBy(member);
        queries.Answered = null;
    }

    public void OnPage(PeerId member)
    {
        if (_queries.GetValueOrDefault(member) is { Unanswered: > 0 } queries)
            queries.Unanswered--;
    }

    /// <summary>Call it when a whole registry has arrived. The answer to an earlier query could be older than the announcement.</summary>
    public void OnAnswered(PeerId member, long digest)
    {
        if (_queries.GetValueOrDefault(member) is { Unanswered: 0 } queries)
            queries.Answered = digest;
    }

    /// <summary>Forgets the members that have left, and the answers of those that have announced another digest.</summary>
    public void Prune(MemberFact[] members)
    {
        if (_queries.Count == 0)
            return;
        ILookup<PeerIdentity, long> announced = members.ToLookup(member => (PeerIdentity)member.Id, AnnouncedBy);
        foreach ((PeerIdentity member, Queries queries) in _queries)
        {
            if (!announced.Contains(member) || (queries.Unanswered == 0 && !announced[member].Contains(queries.Announced)))
                _queries.Remove(member);
        }
    }

    private sealed class Queries
    {
        public int Unanswered { get; set; }

        /// <summary>What the member had announced at the last query.</summary>
        public long Announced { get; set; }

        public long? Answered { get; set; }
    }
}
