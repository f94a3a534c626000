using Akka.Configuration;
using PeerPigeon.Hocon;

namespace PeerPigeon.Hub;

/// <summary>
/// The settings for introducing peers to each other, <c>peerpigeon.hub.introductions</c>; <c>reference.conf</c> explains each value.
/// </summary>
/// <param name="Sample">The number of peers introduced to a joining peer.</param>
/// <param name="Closest">How many of those are the closest by XOR distance.</param>
/// <param name="TopUp">Random introductions per further round.</param>
/// <param name="TopUpInterval">Time between rounds.</param>
/// <param name="Enough">The rounds end when a session has exchanged signals in both directions with this many peers.</param>
/// <param name="TopUpLimit">The maximum number of peers introduced in rounds, per announce.</param>
/// <param name="Contacts">The maximum number of contacts tracked per session.</param>
internal sealed record IntroductionRules(int Sample, int Closest, int TopUp, TimeSpan TopUpInterval, int Enough, int TopUpLimit, int Contacts)
{
    internal static IntroductionRules From(HoconSettings rules)
    {
        IntroductionRules read = new(
            Read.Count(rules, "sample", 1),
            Read.Count(rules, "closest", 0),
            Read.Count(rules, "top-up", 0),
            Read.Time(rules, "top-up-interval"),
            Read.Count(rules, "enough", 0),
            Read.Count(rules, "top-up-limit", 0),
            Read.Count(rules, "contacts", 1));
        if (read.Contacts < read.Sample)
            throw new ConfigurationException($"peerpigeon.hub.introductions.contacts ({read.Contacts}) must be at least sample ({read.Sample})");
        return read;
    }
}
