using System.Globalization;

namespace PeerPigeon.Protocol;

/// <summary>A topic pattern, and the profile version that added it. <c>PATTERN VERSION</c> on the wire.</summary>
internal sealed record TopicInterest(string Pattern, long Version)
{
    /// <summary>The subscription group, or null.</summary>
    public string? Group { get; init; }

    /// <summary>For a handler, the durable subscriber of which it is a replica, or null.</summary>
    public string? Subscriber { get; init; }

    /// <summary>Whether the subscription never paces a publisher.</summary>
    public bool IsMonitor { get; init; } = IsMonitorByDefault(Pattern);

    /// <summary>The entry in the profile's <c>modes</c>. It is empty for the pattern's default.</summary>
    public string Mode => Group is not null ? $"={Group}" : IsMonitor == IsMonitorByDefault(Pattern) ? "" : IsMonitor ? "m" : "p";

    public static bool IsMonitorByDefault(string pattern) => pattern == ">";

    public static TopicInterest? Parse(string text, string mode) =>
        text.Split(' ') is [var pattern, var digits] && Topics.Validate(pattern, allowsWildcards: true) is null
        && long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long version)
            ? mode switch
            {
                ['=', .. var group] => ValidateGroup(group) is null ? new(pattern, version) { Group = group, IsMonitor = false } : null,
                "m" or "p" => new(pattern, version) { IsMonitor = mode == "m" },
                _ => new(pattern, version),
            }
            : null;

    /// <summary>Returns why the text is not the name of a subscription group, or null if it is one.</summary>
    public static string? ValidateGroup(string group) =>
        group.Length is > 0 and <= Labels.MaxNameLength && Labels.IsPrintable(group, allowsSpaces: false)
            ? null
            : $"group name {Labels.Quote(group)} is not valid; use 1 to {Labels.MaxNameLength} characters without white space, such as 'billing'";

    /// <summary>Returns why the text is not the name of a durable subscriber, or null if it is one.</summary>
    public static string? ValidateSubscriber(string? name) =>
        name is { Length: > 0 and <= Labels.MaxNameLength } && Labels.IsPrintable(name, allowsSpaces: false) && !name.AsSpan().ContainsAny('*', '=')
            ? null
            : $"subscriber name {Labels.Quote(name ?? "")} is not valid; use 1 to {Labels.MaxNameLength} characters without white space, '*' or "
                + "'=', such as 'billing'";

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Pattern} {Version}");
}
