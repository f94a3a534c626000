using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;

namespace PeerPigeon.AspNetCore;

/// <summary>Topics and requests with JSON content, shared by JSON Lines and the HTTP API.</summary>
internal sealed class MessagingCommands(IPeerPigeonMesh mesh)
{
    private const int MaxTimeoutSeconds = 86_400, MaxExpirySeconds = 365 * 86_400;
    private const int MaxUnansweredPerTopic = 256;

    private static readonly string[] AskFields = ["topic", "content", "to", "tag", "timeoutSeconds", "idempotent"];

    // The host may have chosen a default serializer that cannot handle a JToken.
    private static readonly CallOptions Calling = new() { Serializer = PayloadSerializer.NewtonsoftJson };
    private static readonly ReceiveOptions Receiving =
        new() { Serializer = PayloadSerializer.NewtonsoftJson, MaxConcurrency = MaxUnansweredPerTopic };

    public async Task<JObject> PublishAsync(CommandFields fields, CancellationToken stop)
    {
        string topic = fields.WithoutAddressee("use ask or enqueue to address a member").Text("topic");
        await mesh.PublishAsync(topic, fields.Value("content"), Calling, stop);
        return new() { ["topic"] = topic };
    }

    public IAsyncEnumerable<TopicMessage<JToken>> SubscribeAsync(string topic, bool acceptsDurable, CancellationToken stop) =>
        mesh.SubscribeAsync<JToken>(topic, Receiving with { AcceptDurable = acceptsDurable }, stop);

    public IAsyncDisposable Handle(string topic, Func<TopicMessage<JToken>, CancellationToken, Task<JToken>> handler) =>
        mesh.Handle<JToken, JToken>(topic, (_, request, cancel) => handler(request, cancel), Receiving);

    public async Task<JObject> AskAsync(CommandFields fields, CancellationToken stop) =>
        MeshJson.Of(await mesh.AskOneAsync<JToken>(Selection(fields), fields.Text("topic"), fields.Value("content"), Options(fields), stop));

    public async Task<JObject> AskAllAsync(CommandFields fields, CancellationToken stop)
    {
        List<MemberReply<JToken>> replies =
            await mesh.AskAllAsync<JToken>(Selection(fields), fields.Text("topic"), fields.Value("content"), Options(fields), stop).ToListAsync(stop);
        return new() { ["replies"] = new JArray(replies.Select(MeshJson.Of)) };
    }

    public async Task<JObject> EnqueueAsync(CommandFields fields, CancellationToken stop)
    {
        EnqueuedMessage sent = await mesh.EnqueueAsync(
            To.Parse(fields.Text("to")), fields.Text("topic"), fields.Value("content"),
            TimeSpan.FromSeconds(fields.Number("expiresInSeconds", 1, MaxExpirySeconds)),
            Calling with { AcceptChangedId = fields.OptionalFlag("acceptChangedId") }, stop);
        return new() { ["messageId"] = sent.MessageId, ["to"] = sent.To.ToString(), ["expiresAt"] = sent.ExpiresAt.ToUnixTimeMilliseconds() };
    }

    public Task WaitForReceiptAsync(string messageId, CancellationToken stop) => mesh.WaitForReceiptAsync(messageId, stop);

    /// <summary>Splits <c>KEY=VALUE</c> at the first equals sign.</summary>
    /// <exception cref="MeshException"><see cref="MeshErrors.BadName"/>.</exception>
    public static (string Key, string Value) SplitTag(string tag) => tag.Split('=', 2) switch
    {
        // Selectors in the syntax of Kubernetes would be one tag that no member has.
        [[.., '!'], _] or [_, ['=', _, ..]] => throw BadTag(tag, "has an operator; write KEY=VALUE with one '='"),
        [_, var value] when value.Split('=') is [var first, [_, ..], ..] && first.Contains(',') => throw BadTag(tag, "is a list; give one KEY=VALUE"),
        [var key, var value] => (key, value),
        _ => throw BadTag(tag, "has no '='; write KEY=VALUE"),
    };

    private static MeshException BadTag(string tag, string fault) =>
        new(MeshErrors.BadName, $"tag '{Printable.Brief(tag)}' {fault}, such as role=edge");

    private static To Selection(CommandFields fields)
    {
        string? to = fields.OptionalText("to");
        if (to is null)
            fields.WithOnly(AskFields);
        if (fields.OptionalText("tag") is not { } tag)
            return to is null ? To.Any : To.Parse(to);
        (string key, string value) = SplitTag(tag);
        return to is null ? To.Tag(key, value) : throw new MeshException(MeshErrors.BadCommand, "'to' and 'tag' are both given; use only one");
    }

    private static CallOptions Options(CommandFields fields) => Calling with
    {
        Timeout = fields.OptionalNumber("timeoutSeconds", 1, MaxTimeoutSeconds) is { } seconds ? TimeSpan.FromSeconds(seconds) : Calling.Timeout,
        Idempotent = fields.OptionalFlag("idempotent"),
    };
}
