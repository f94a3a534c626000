using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Networks;

/// <summary>The topology hints in a native peer's offer, for any link kind: the JSON fields <c>need</c> and <c>component</c>.</summary>
/// <param name="IsNative">Whether the offer has the form that only native peers send (a named attempt).</param>
/// <param name="Need">Why the link is wanted.</param>
/// <param name="Component">The leader of the offering peer's component.</param>
internal readonly record struct OfferHints(bool IsNative, LinkNeed Need, PeerId? Component)
{
    public static OfferHints Read(RawJson offer)
    {
        bool isNative = offer.TryGetMember("attempt", out _);
        LinkNeed need = offer.TryGetMember("need", out RawJson text) && text.TryGetString(out string? word) ? ParseNeed(word) : LinkNeed.None;
        PeerId? component = offer.TryGetMember("component", out RawJson id)
            && id.TryGetString(out string? hex) && PeerId.TryParse(hex, out PeerId leader)
            ? leader
            : null;
        return new(isNative, need, component);
    }

    private static LinkNeed ParseNeed(string word) => Enum.TryParse(word, out LinkNeed need) && Enum.IsDefined(need) ? need : LinkNeed.None;
}
