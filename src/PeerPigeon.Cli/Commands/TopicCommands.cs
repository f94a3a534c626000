using System.Collections.Concurrent;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Messaging;
using PeerPigeon.Cli.Output;

namespace PeerPigeon.Cli.Commands;

/// <summary>Runs the topic and request commands of <c>pigeon join --json</c>. Commands are started by one thread at a time.</summary>
/// <param name="messaging">The peer's topics and requests.</param>
/// <param name="events">Receives the events that follow the commands.</param>
/// <param name="output">The writer that buffers those events, if there is one.</param>
internal sealed class TopicCommands(MessagingCommands messaging, MeshEventLines events, LineWriter? output) : IDisposable
{
    private const int MaxTopics = 1024;

    private static readonly string[] Failures = ["error", "reject", "retryAfterMs"];

    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<string, ReceiveOptions> _subscribed = new(StringComparer.Ordinal), _served = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Unanswered> _unanswered = new(StringComparer.Ordinal);
    private volatile bool _isAbandoned;

    public JObject Subscribe(CommandFields fields) => Subscribe(fields.Text("topic"), WithDurable(MessagingFields.SubscribeOptions(fields), fields));

    public JObject Serve(CommandFields fields) =>
        StartOnce(isHandler: true, fields.Text("topic"), WithDurable(MessagingFields.ServeOptions(fields), fields), Serve);

    /// <summary>Fails the requests that the script has not answered, so that the peer need not wait for them before it leaves.</summary>
    public void AbandonRequests()
    {
        _isAbandoned = true;
        foreach (Unanswered request in _unanswered.Values)
            request.Answer.TrySetException(Abandoned());
    }

    /// <summary>Stops all subscriptions and handlers.</summary>
    public void Dispose()
    {
        _stopping.Cancel();
        _stopping.Dispose();
    }

    private static AddressedException Abandoned() => new("the peer stopped before its script had answered");

    private static ReceiveOptions WithDurable(ReceiveOptions options, CommandFields fields) => options with
    {
        AcceptDurable = fields.Has("acceptDurable") ? fields.Flag("acceptDurable") : null,
        MaxAttempts = MessagingFields.MaxAttempts(fields),
    };

    // A repeated command changes nothing, so that a script does not get every event twice.
    private JObject StartOnce(bool isHandler, string topic, ReceiveOptions options, Action<string, ReceiveOptions> start)
    {
        if (options.MaxAttempts is not null && !(options.AcceptDurable ?? isHandler))
            throw new MeshException(MeshErrors.BadCommand, "'maxAttempts' applies only to durable messages; omit it, or add \"acceptDurable\":true");
        Dictionary<string, ReceiveOptions> started = isHandler ? _served : _subscribed;

        // Neither a topic, a group nor a subscriber contains a space.
        string key = To.NormalizeName($"{Payloads.CheckTopic(topic, allowsWildcards: true)} {options.Group} {options.Subscriber}")!;
        if (!started.TryGetValue(key, out ReceiveOptions? earlier))
        {
            if (started.Count >= MaxTopics)
                throw new MeshException(MeshErrors.Busy, $"the limit of {MaxTopics} topics is reached; use a wildcard, such as 'orders.*'");
            start(topic, options);
            started.Add(key, options);
        }
        else if ((earlier.AcceptDurable ?? isHandler, earlier.MaxAttempts) != (options.AcceptDurable ?? isHandler, options.MaxAttempts))
        {
            throw new MeshException(
                MeshErrors.Conflict,
                $"'{Printable.Brief(topic)}' is already received with another 'acceptDurable' or 'maxAttempts'; restart the peer to change them");
        }

        JObject result = new() { ["topic"] = topic };
        if (options.Group is { } group)
            result["group"] = group;
        if (options.Subscriber is { } subscriber)
            result["subscriber"] = subscriber;
        return result;
    }

    // The enumerator registers the subscription, so a refusal fails the command.
    private JObject Subscribe(string topic, ReceiveOptions options) => StartOnce(
        isHandler: false, topic, options, (pattern, given) => _ = ReportFailureAsync(EmitMessagesAsync(
            messaging.SubscribeAsync(pattern, given, _stopping.Token).GetAsyncEnumerator(CancellationToken.None), given.Group)));

    private void Serve(string topic, ReceiveOptions options)
    {
        IAsyncDisposable handler = messaging.Handle(topic, options, WaitForAnswerAsync);
        _stopping.Token.Register(() => _ = handler.DisposeAsync().AsTask());
    }

    private async Task EmitMessagesAsync(IAsyncEnumerator<TopicMessage<JToken>> subscription, string? group)
    {
        CancellationToken stopping = _stopping.Token;
        await using IAsyncEnumerator<TopicMessage<JToken>> messages = subscription;
        while (await messages.MoveNextAsync())
        {
            events.Emit("message", EventFields.FieldsOf(messages.Current, group));
            // Asking for the next message acknowledges a durable one, so its event must have left the process.
            if (messages.Current.MessageId is not null && output is not null)
                await output.FlushAsync(stopping);
        }
    }

    private async Task ReportFailureAsync(Task background)
    {
        try
        {
            await background;
        }
        catch (Exception fault) when (fault is not OperationCanceledException)
        {
            (string code, string message) = Faults.Describe(fault);
            events.Emit("error", ("code", code), ("message", message));
        }
    }

    private async Task<JToken> WaitForAnswerAsync(TopicMessage<JToken> request, CancellationToken cancel)
    {
        // Random, so that a late answer cannot match another request after a restart of the peer.
        var id = Guid.NewGuid().ToString("N");
        TaskCompletionSource<JToken> answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _unanswered[id] = new(request, answer);
        try
        {
            events.Emit(
                "request", ("requestId", id), ("topic", request.Topic), ("from", request.From.ToString()), ("fromName", request.FromName),
                ("fromRoles", new JArray(request.FromRoles)),
                ("content", request.Value), ("headers", EventFields.Of(request.Headers)), ("networkName", request.NetworkName.Value),
                ("timeLeftMs", (long?)request.TimeLeft?.TotalMilliseconds), ("messageId", request.MessageId),
                ("attempt", EventFields.AttemptOf(request)), ("subscriber", request.Subscriber), ("isReplay", request.IsReplay),
                ("user", request.User));
            return _isAbandoned ? throw Abandoned() : await answer.Task.WaitAsync(cancel);
        }
        finally
        {
            _unanswered.TryRemove(id, out _);
        }
    }

    // The content is checked first, so that the script can answer again after an error.
    public JObject Answer(CommandFields fields)
    {
        string id = fields.Text("requestId");
        if (Failures.Count(fields.Has) > 1)
            throw new MeshException(MeshErrors.BadCommand, "give only one of 'error', 'reject' and 'retryAfterMs'");
        if (fields.OptionalText("error") is { } error)
        {
            Take(id).Answer.TrySetException(new AddressedException(error));
        }
        else if (fields.OptionalText("reject") is { } reason)
        {
            Take(id).Decline(request => request.Reject(reason));
        }
        else if (fields.OptionalNumber("retryAfterMs", 0, QueueFields.MaxExpirySeconds * 1000L) is { } delay)
        {
            Take(id).Decline(request => request.RetryAfter(TimeSpan.FromMilliseconds(delay)));
        }
        else
        {
            JToken content = fields.Content("content");
            _ = Payloads.Serialize(content, PayloadSerializer.NewtonsoftJson);
            Take(id).Answer.TrySetResult(content);
        }

        return new() { ["requestId"] = id };
    }

    private Unanswered Take(string id) => _unanswered.TryRemove(id, out Unanswered? request)
        ? request
        : throw new MeshException(MeshErrors.NotFound, $"no request '{Printable.Brief(id)}' is waiting; answer each one once, within its timeLeftMs");

    private sealed record Unanswered(TopicMessage<JToken> Request, TaskCompletionSource<JToken> Answer)
    {
        public void Decline(Action<TopicMessage<JToken>> decline)
        {
            decline(Request);
            Answer.TrySetResult(JValue.CreateNull());
        }
    }
}
