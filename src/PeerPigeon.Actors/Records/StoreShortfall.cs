using PeerPigeon.Core;

namespace PeerPigeon.Actors.Records;

/// <summary>Counts, by cause, the members that did not store a record they were sent.</summary>
internal sealed class StoreShortfall
{
    private const string Ahead = "ahead";
    private const string Expired = "expired";
    private const string Full = "full";
    private const string TooLarge = "too-large";
    private const string Forged = "forged";
    private const string Other = "other";
    private const string Silent = "silent";

    private readonly SortedDictionary<string, int> _members = new(StringComparer.Ordinal);

    /// <summary>Returns the wire name of a rejection's cause.</summary>
    public static string CauseOf(RecordVerdict verdict) => verdict switch
    {
        RecordVerdict.TooFarAhead => Ahead,
        RecordVerdict.Expired => Expired,
        RecordVerdict.Full => Full,
        RecordVerdict.TooLarge => TooLarge,
        RecordVerdict.Forged or RecordVerdict.NotOwner => Forged,
        _ => Other,
    };

    /// <summary>A member refused.</summary>
    /// <param name="cause">The wire name of the cause; empty if none was given. An unknown name is treated as none.</param>
    public void Refused(string cause) => Add(cause is Ahead or Expired or Full or TooLarge or Forged ? cause : Other);

    /// <summary>A member did not answer.</summary>
    public void Unanswered() => Add(Silent);

    /// <summary>Adds the counts of another instance to this one.</summary>
    public StoreShortfall Plus(StoreShortfall more)
    {
        foreach ((string cause, int members) in more._members)
            _members[cause] = _members.GetValueOrDefault(cause) + members;
        return this;
    }

    /// <summary>Describes the causes and their remedies in a sentence.</summary>
    public string Describe() => _members.Count == 0
        ? "no other member is available to store it"
        : string.Join("; ", _members.Select(cause => $"{cause.Value} {(cause.Value == 1 ? "member" : "members")} {DescribeCause(cause.Key)}"));

    private static string DescribeCause(string cause) => cause switch
    {
        Ahead => "refused it because its timestamp is ahead of their clocks; check this machine's clock and theirs",
        Expired => "refused it because it has expired by their clocks; check this machine's clock and theirs",
        Full => "had no room for it",
        TooLarge => "refused the value as too large",
        Forged => "found its signature invalid",
        Silent => "did not answer in time",
        _ => "refused it",
    };

    private void Add(string cause) => _members[cause] = _members.GetValueOrDefault(cause) + 1;
}
