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

    public static bool IsOffer(RawJson data) => data.StringField("type") == OfferType;

    public static bool TryGetAttempt(RawJson data, [NotNullWhen(true)] out string? attempt) =>
        (attempt = data.StringField("attempt") ?? data.StringField("session")) is not null;

    /// <summary>Whether an answer of any type declines the offer, and the reason.</summary>
    public static bool Declines(RawJson data, out string reason)
    {
        reason = data.StringField("reason") ?? "no reason given";
        return data.TryGetMember("accepted", out RawJson accepted) && accepted.Kind == RawJsonKind.False;
    }
}
