using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.AspNetCore;

/// <summary>Parses the optional fields of the topic and request commands into options.</summary>
internal static class MessagingFields
{
    private const int MaxTimeoutSeconds = 86_400, MaxUnansweredPerTopic = 256;

    // The host may have chosen a default serializer that cannot handle a JToken.
    private static readonly CallOptions Calling = new() { Serializer = RawTokens.Serializer };

    public static ReceiveOptions Serving { get; } = new() { Serializer = RawTokens.Serializer, MaxConcurrency = MaxUnansweredPerTopic };

    /// <summary><c>headers</c>.</summary>
    public static CallOptions SendOptions(CommandFields fields) => fields.OptionalTextMap("headers") is { } headers ? WithHeaders(headers) : Calling;

    /// <summary><c>headers</c>, <c>timeoutSeconds</c>, and <c>idempotent</c> for one member or <c>includeAbsent</c> for all.</summary>
    public static CallOptions AskOptions(CommandFields fields, bool isToAll)
    {
        if (isToAll && fields.OptionalFlag("idempotent"))
            throw new MeshException(MeshErrors.BadCommand, "'idempotent' applies only to a request to one member; omit it");
        if (!isToAll && fields.OptionalFlag("includeAbsent"))
            throw new MeshException(MeshErrors.BadCommand, "'includeAbsent' applies only to a request to all members; omit it");
        long? seconds = fields.OptionalNumber("timeoutSeconds", 1, MaxTimeoutSeconds);
        return SendOptions(fields) with
        {
            Timeout = seconds is null ? Calling.Timeout : TimeSpan.FromSeconds(seconds.Value),
            Idempotent = fields.OptionalFlag("idempotent"),
            IncludeAbsent = fields.OptionalFlag("includeAbsent"),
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
        : Checked(MeshErrors.BadName, () => new ReceiveOptions { Serializer = RawTokens.Serializer, Group = group, IsMonitor = isMonitor });

    /// <exception cref="MeshException">A header is invalid, or they exceed a limit.</exception>
    public static CallOptions WithHeaders(IReadOnlyDictionary<string, string> headers) =>
        Checked(MeshErrors.BadCommand, () => Calling with { Headers = headers });

    /// <summary><c>to</c>, <c>tag</c> or <c>role</c>.</summary>
    public static To Selection(CommandFields fields)
    {
        if (Array.FindAll<string>(["to", "tag", "role"], fields.Has) is [var one, var other, ..])
            throw new MeshException(MeshErrors.BadCommand, $"'{one}' and '{other}' are both given; use only one");
        return fields.OptionalText("to") is { } to ? To.Parse(to)
            : fields.OptionalText("tag") is { } tag ? Tagged(tag)
            : fields.OptionalText("role") is { } role ? To.Role(role)
            : To.Any;
    }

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
