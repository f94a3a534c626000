using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Messaging;

/// <summary>
/// The baggage, user, deduplication key, creation time and replay of a message. They travel as reserved headers, and are hidden
/// from <see cref="TopicMessage{T}.Headers"/>.
/// </summary>
internal static class MessageMetadata
{
    private const string BaggageHeader = "peerpigeon-baggage", KeyHeader = "peerpigeon-deduplication-key", CreatedHeader = "peerpigeon-created-at";

    private const string TimeLimitHeader = "peerpigeon-time-limit", ReplayHeader = "peerpigeon-replay", UserHeader = "peerpigeon-user";

    // The sizes that W3C Baggage requires a platform to propagate.
    private const int MaxBaggageItems = 64, MaxBaggageBytes = 8192;

    /// <summary>The headers of an outgoing message. Baggage that would exceed their limits is left out.</summary>
    /// <param name="home">The sender's home network.</param>
    /// <param name="isDurable">Whether it is a durable message, which never leaves that network.</param>
    /// <exception cref="MeshException">An option of a durable message does not fit beside the application's headers.</exception>
    public static ImmutableSortedDictionary<string, string> HeadersOf(CallOptions options, NetworkName home, bool isDurable)
    {
        ImmutableSortedDictionary<string, string> headers = AddRequired(Strip(options.SortedHeaders), UserHeader, options.User);
        if (isDurable)
        {
            headers = AddRequired(headers, KeyHeader, options.ReceiverKey ?? options.DeduplicationKey);
            headers = AddRequired(headers, CreatedHeader, Format(options.CreatedAt));
            headers = AddRequired(headers, ReplayHeader, options.ReplayRound);
        }

        if (isDurable && options.TimeLimit is { } limit)
            headers = AddRequired(headers, TimeLimitHeader, Math.Ceiling(limit.TotalMilliseconds).ToString(CultureInfo.InvariantCulture));

        // Baggage often identifies users or tenants, and anyone can subscribe in "global".
        bool mayReachStrangers = home.IsGlobal || (options.InGlobal && !isDurable);
        return mayReachStrangers ? headers : AddIfValid(headers, BaggageHeader, FormatBaggage(Activity.Current));
    }

    /// <summary>The application's own headers.</summary>
    public static ImmutableSortedDictionary<string, string> Strip(ImmutableSortedDictionary<string, string> headers) =>
        headers.IsEmpty ? headers : headers.RemoveRange([TimeLimitHeader, BaggageHeader, KeyHeader, CreatedHeader, ReplayHeader, UserHeader]);

    public static string? UserOf(TopicPayload payload) => payload.Headers.GetValueOrDefault(UserHeader);

    public static string? KeyOf(Delivery delivery) => delivery.MessageId is null ? null : KeyOf(delivery.Payload);

    public static string? KeyOf(TopicPayload payload) => payload.Headers.GetValueOrDefault(KeyHeader);

    public static string? ReplayRoundOf(Delivery delivery) =>
        delivery.Subscriber is null ? null : delivery.Payload.Headers.GetValueOrDefault(ReplayHeader);

    /// <summary>The time at which an outbox saved the message; null if it has none, or the header is malformed.</summary>
    public static DateTimeOffset? CreationOf(TopicPayload payload) =>
        long.TryParse(payload.Headers.GetValueOrDefault(CreatedHeader), NumberStyles.None, CultureInfo.InvariantCulture, out long time)
        && time <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
            ? DateTimeOffset.FromUnixTimeMilliseconds(time)
            : null;

    /// <summary>The time limit of each attempt; null if the message has none, or the header is malformed.</summary>
    public static TimeSpan? TimeLimitOf(TopicPayload payload) =>
        int.TryParse(payload.Headers.GetValueOrDefault(TimeLimitHeader), NumberStyles.None, CultureInfo.InvariantCulture, out int limit) && limit > 0
            ? TimeSpan.FromMilliseconds(limit)
            : null;

    public static TopicPayload WithoutTimeLimit(TopicPayload payload) => payload with { Headers = payload.Headers.Remove(TimeLimitHeader) };

    /// <summary>Dates a scheduled message by its due time, or a receiver would take it for older than the keys that it has deleted.</summary>
    public static TopicPayload CreatedAt(TopicPayload payload, DateTimeOffset time) =>
        payload with { Headers = AddRequired(payload.Headers.Remove(CreatedHeader), CreatedHeader, Format(time)) };

    /// <summary>Adds the time of creation, unless the headers have one or are full.</summary>
    public static ImmutableSortedDictionary<string, string> AddCreation(ImmutableSortedDictionary<string, string> headers, DateTimeOffset time) =>
        headers.ContainsKey(CreatedHeader) ? headers : AddIfValid(headers, CreatedHeader, Format(time));

    /// <summary>The encoded baggage of a message. In "global" it is ignored, because this peer's own calls would pass it on.</summary>
    public static string? BaggageOf(Delivery delivery) =>
        delivery.Payload.Headers.GetValueOrDefault(BaggageHeader) is { Length: <= MaxBaggageBytes } baggage && !delivery.Network.IsGlobal
            ? baggage
            : null;

    /// <summary>Adds encoded baggage to a span. Malformed items are skipped.</summary>
    public static void AddBaggage(Activity span, string baggage)
    {
        // An activity lists its newest item first.
        foreach (string item in baggage.Split(',').Take(MaxBaggageItems).Reverse())
        {
            if (item.Split(';')[0].Split('=', 2, StringSplitOptions.TrimEntries) is [{ Length: > 0 } name, var value])
                span.SetBaggage(Uri.UnescapeDataString(name), Uri.UnescapeDataString(value));
        }
    }

    private static string? Format(DateTimeOffset? time) =>
        time is { } at ? Math.Max(at.ToUnixTimeMilliseconds(), 0).ToString(CultureInfo.InvariantCulture) : null;

    private static string? FormatBaggage(Activity? span)
    {
        if (span is null || !span.Baggage.Any())
            return null;
        StringBuilder text = new();
        foreach ((string name, string? value) in span.Baggage.DistinctBy(item => item.Key, StringComparer.Ordinal).Take(MaxBaggageItems))
        {
            if (string.IsNullOrEmpty(name) || name.Length + (value?.Length ?? 0) > MaxBaggageBytes)
                continue;
            string item = $"{(text.Length > 0 ? "," : "")}{Uri.EscapeDataString(name)}={Uri.EscapeDataString(value ?? "")}";
            if (text.Length + item.Length <= MaxBaggageBytes)
                text.Append(item);
        }

        return text.Length > 0 ? text.ToString() : null;
    }

    private static ImmutableSortedDictionary<string, string> AddRequired(
        ImmutableSortedDictionary<string, string> headers, string name, string? value)
    {
        if (value is null)
            return headers;

        ImmutableSortedDictionary<string, string> added = headers.Add(name, value);
        return MessageHeaders.Validate(added) is { } error
            ? throw new MeshException(MeshErrors.TooLarge, $"an option travels as the header '{name}', and with it {error}")
            : added;
    }

    private static ImmutableSortedDictionary<string, string> AddIfValid(ImmutableSortedDictionary<string, string> headers, string name, string? value)
    {
        if (value is null)
            return headers;

        ImmutableSortedDictionary<string, string> added = headers.Add(name, value);
        return MessageHeaders.Validate(added) is null ? added : headers;
    }
}
