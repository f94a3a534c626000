using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.AspNetCore;

/// <summary>Parses the optional fields of the topic and request commands into options.</summary>
internal static class MessagingFields
{
    private const int MaxUnansweredPerTopic = 256;

    // The host may have chosen a default serializer that cannot handle a JToken.
    private static readonly CallOptions Calling = new() { Serializer = RawTokens.Serializer };

    // These clients cannot set the capacity, so only messaging.receive-bytes limits their queue.
    private static readonly ReceiveOptions Subscribing = new() { Serializer = RawTokens.Serializer, Capacity = int.MaxValue };

    public static ReceiveOptions Serving { get; } = new() { Serializer = RawTokens.Serializer, MaxConcurrency = MaxUnansweredPerTopic };

    /// <summary>The options of a call with these headers, if any.</summary>
    public static CallOptions SendOptions(Dictionary<string, string>? headers) => headers is null ? Calling : WithHeaders(headers);

    public static CallOptions AskOptions(AskRequest request, bool isToAll)
    {
        if (isToAll && request.Idempotent)
            throw new MeshException(MeshErrors.BadCommand, "'idempotent' applies only to a request to one member; omit it");
        if (!isToAll && request.IncludeAbsent)
            throw new MeshException(MeshErrors.BadCommand, "'includeAbsent' applies only to a request to all members; omit it");
        return SendOptions(request.Headers) with
        {
            Timeout = request.TimeoutSeconds is { } seconds ? TimeSpan.FromSeconds(seconds) : Calling.Timeout,
            Idempotent = request.Idempotent,
            IncludeAbsent = request.IncludeAbsent,
        };
    }

    public static int? MaxAttempts(CommandFields fields) => (int?)fields.OptionalNumber("maxAttempts", 1, int.MaxValue);

    /// <summary><c>group</c>, <c>monitor</c>.</summary>
    public static ReceiveOptions SubscribeOptions(CommandFields fields) =>
        SubscribeOptions(fields.OptionalText("group"), fields.Has("monitor") ? fields.Flag("monitor") : null);

    /// <summary><c>subscriber</c>.</summary>
    public static ReceiveOptions ServeOptions(CommandFields fields) =>
        fields.OptionalText("subscriber") is { } name
            ? Serving with { Subscriber = To.Subscriber(name).SubscriberName }
            : Serving;

    /// <exception cref="MeshException">The group's name is invalid, or a group is to be a monitor.</exception>
    public static ReceiveOptions SubscribeOptions(string? group, bool? isMonitor) => group is not null && isMonitor == true
        ? throw new MeshException(MeshErrors.BadCommand, "a monitor skips messages, which a member of a group must not; omit group or monitor")
        : Checked(MeshErrors.BadName, () => Subscribing with { Group = group, IsMonitor = isMonitor });

    /// <exception cref="MeshException">A header is invalid, or they exceed a limit.</exception>
    public static CallOptions WithHeaders(IReadOnlyDictionary<string, string> headers) =>
        Checked(MeshErrors.BadCommand, () => Calling with { Headers = headers });

    /// <summary>Without a field, any member is meant.</summary>
    public static To Selection(ISelection request) => NamesIn(request) switch
    {
        [var one, var other, ..] => throw new MeshException(MeshErrors.BadCommand, $"'{one}' and '{other}' are both given; use only one"),
        _ when request.To is { } to => To.Parse(to),
        _ when request.Tag is { } tag => Tagged(tag),
        _ when request.Role is { } role => To.Role(role),
        _ => To.Any,
    };

    /// <summary>The fields of a selection that are given.</summary>
    public static string[] NamesIn(ISelection request) => Given(("to", request.To), ("tag", request.Tag), ("role", request.Role));

    /// <summary>The names of those fields that are neither null nor false.</summary>
    public static string[] Given(params (string Name, object? Value)[] fields) =>
        [.. fields.Where(field => field.Value is not (null or false)).Select(field => field.Name)];

    /// <summary>Selects the members with a tag, given as <c>KEY=VALUE</c>.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadName"/>.</exception>
    public static To Tagged(string tag)
    {
        (string key, string value) = SplitTag(tag);
        return To.Tag(key, value);
    }

    /// <summary>Splits <c>KEY=VALUE</c> at the first equals sign.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadName"/>.</exception>
    public static (string Key, string Value) SplitTag(string tag) => tag.Split('=', 2) switch
    {
        // A selector in the syntax of Kubernetes would be one tag that no member has.
        [[.., '!'], _] or [_, ['=', _, ..]] => throw BadTag(tag, "has an operator; write KEY=VALUE with one '='"),
        [_, var value] when value.Split('=') is [var first, [_, ..], ..] && first.Contains(',') => throw BadTag(tag, "is a list; give one KEY=VALUE"),
        [var key, var value] => (key, value),
        _ => throw BadTag(tag, "has no '='; write KEY=VALUE"),
    };

    private static MeshException BadTag(string tag, string fault) =>
        new(MeshErrors.BadName, $"tag '{Printable.Brief(tag)}' {fault}, such as role=edge");

    // The options validate themselves. The name of the parameter, which .NET appends to the message, means nothing to a script.
    private static T Checked<T>(string code, Func<T> create)
    {
        try
        {
            return create();
        }
        catch (ArgumentException invalid)
        {
            throw new MeshException(code, invalid.Message.Replace($" (Parameter '{invalid.ParamName}')", "", StringComparison.Ordinal));
        }
    }
}
