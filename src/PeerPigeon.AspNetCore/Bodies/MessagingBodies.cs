using System.ComponentModel;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

// The bodies of topics and requests.

internal static class MessagingDescriptions
{
    public const string Headers = "A string for each name: up to 128 headers, and 16 KiB in total.";
}

[Description("A message for the subscribers of a topic.")]
internal sealed record PublishRequest(
    [property: Description("Tokens separated by dots, such as telemetry.edge-1.")] string Topic,
    [property: Description("Any JSON value.")] AnyJson? Content,
    [property: Description(MessagingDescriptions.Headers)] Dictionary<string, string>? Headers = null) : IBody;

[Description("A message that was accepted for publishing.")]
internal sealed record PublishedBody([property: Description("Its topic.")] string Topic) : IBody;

[Description("Messages for the subscribers of a topic, which are published in order.")]
internal sealed record PublishBatchRequest(
    [property: Description("Tokens separated by dots, such as telemetry.edge-1.")] string Topic,
    [property: Description("Any JSON value for each message.")] AnyJson[] Contents,
    [property: Description(MessagingDescriptions.Headers)] Dictionary<string, string>? Headers = null) : IBody;

[Description("The first messages of a batch, which were accepted for publishing.")]
internal sealed record PublishedBatchBody(
    [property: Description("Their number. Send the others again, unless there is an error.")] int Published,
    [property: Description("Why the next message was not published; otherwise absent.")] ReplyErrorBody? Error = null) : IBody;

[Description("The members that must know. Without `to` and `tag`, all of them.")]
internal sealed record WaitUntilKnownRequest(
    [property: Description("The name or id of one member.")] string? To = null,
    [property: Description("Selects the members with this tag, as KEY=VALUE.")] string? Tag = null,
    [property: Description("Selects the members with this role, in a managed network.")] string? Role = null)
    : IBody, ISelection;

[Description("The selected members know this peer's subscriptions and handlers.")]
internal sealed record KnownBody([property: Description("Always true.")] bool Known) : IBody;

[Description("A request. Without `to` and `tag`, every member that handles the topic matches.")]
internal sealed record AskRequest(
    [property: Description("The topic of the handler.")] string Topic,
    [property: Description("Any JSON value.")] AnyJson? Content,
    [property: Description("The name or id of one member.")] string? To = null,
    [property: Description("Selects the members with this tag, as KEY=VALUE.")] string? Tag = null,
    [property: Description("Selects the members with this role, in a managed network.")] string? Role = null,
    [property: Description("How long to wait for a reply, 1 to 86400.")]
    [property: DefaultValue(10), Limits(1, 86_400)] int? TimeoutSeconds = null,
    [property: Description("For /api/ask: whether another member may be tried although the request may have run.")] bool Idempotent = false,
    [property: Description("For /api/ask/all: adds the error unknown_peer for each matching member that is offline.")] bool IncludeAbsent = false,
    [property: Description(MessagingDescriptions.Headers)] Dictionary<string, string>? Headers = null)
    : IBody, ISelection;

[Description("The outcome of a request at one member.")]
internal sealed record ReplyBody(
    [property: Description("The member's id.")] string From,
    [property: Description("The name that it claims.")] string? FromName) : IBody
{
    [Description("Its reply, any JSON value; absent after an error.")]
    public AnyJson? Content { get; init; }

    [Description("For /api/ask/all: why this member gave no reply; otherwise absent.")]
    public ReplyErrorBody? Error { get; init; }

    public static ReplyBody Of(MemberReply<JToken> reply) => new(reply.From.ToString(), reply.FromName)
    {
        Content = reply.Error is null ? new(reply.Value) : null,
        Error = reply.Error is { } error ? new(error.Code, error.Message) : null,
    };
}

[Description("Why a member gave no reply, or a message was not published.")]
internal sealed record ReplyErrorBody(
    [property: Description("The error code, as in a problem document.")] string Code,
    [property: Description("What went wrong.")] string Message) : IBody;

[Description("The outcomes of a request to all matching members.")]
internal sealed record RepliesBody([property: Description("In order of arrival; empty if no member handles the topic.")] ReplyBody[] Replies) : IBody;
