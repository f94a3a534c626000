using System.Diagnostics.CodeAnalysis;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport;

/// <summary>Builds and parses in-memory offers and answers. Fields other than <c>type</c> have the same names as for direct links.</summary>
/// <remarks>A simulated legacy peer sends no <c>attempt</c> field. Its offers carry the id as <c>session</c>, like the session id in SDP.</remarks>
internal static class MemorySignal
{
    private const string OfferType = "memory-offer";

    public static RawJson Offer(string attempt, LinkHandshake handshake, bool isNamed)
    {
        var data = new JObject { ["type"] = OfferType, [isNamed ? "attempt" : "session"] = attempt };
        if (handshake.Component is { } component)
            data["component"] = component.ToString();
        if (handshake.Need is { } need)
            data["need"] = need;
        return RawJson.From(data);
    }

    public static RawJson Answer(string attempt, LinkHandshake handshake)
    {
        var data = new JObject { ["type"] = "memory-answer", ["attempt"] = attempt, ["accepted"] = true };
        if (handshake.Component is { } component)
            data["component"] = component.ToString();
        return RawJson.From(data);
    }

    public static bool IsOffer(RawJson data) => TryGetText(data, "type", out string? type) && type == OfferType;

    public static bool TryGetAttempt(RawJson data, [NotNullWhen(true)] out string? attempt) =>
        TryGetText(data, "attempt", out attempt) || TryGetText(data, "session", out attempt);

    /// <summary>Whether an answer of any type declines the offer, and the reason.</summary>
    public static bool Declines(RawJson data, out string reason)
    {
        reason = TryGetText(data, "reason", out string? text) ? text : "no reason given";
        return data.Kind == RawJsonKind.Object && data.TryGetMember("accepted", out RawJson accepted) && accepted.Kind == RawJsonKind.False;
    }

    private static bool TryGetText(RawJson data, string member, [NotNullWhen(true)] out string? text)
    {
        text = null;
        return data.Kind == RawJsonKind.Object && data.TryGetMember(member, out RawJson value) && value.TryGetString(out text);
    }
}
