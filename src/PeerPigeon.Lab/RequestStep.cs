using System.Diagnostics;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Lab;

/// <summary>Executes an <c>ask</c> step. Every peer of a lab answers a request with the request's content.</summary>
internal sealed class RequestStep(LabStep.Ask step, ProcessManager processes, ConditionPoller poller, CancellationToken stop)
{
    private const int RequestLength = 1000;

    private readonly long _start = Stopwatch.GetTimestamp();

    private TimeSpan Left => step.Within - Stopwatch.GetElapsedTime(_start) is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;

    /// <returns>The failure; null if the step passed.</returns>
    public async Task<string?> RunAsync()
    {
        IReadOnlyList<LabProcess> handlers = processes.Find(step.To), bystanders = processes.Find(step.By);
        (LabProcess From, LabProcess To)[] pairs =
            [.. processes.Find(step.From).SelectMany(from => handlers.Where(to => to != from).Select(to => (from, to)))];
        if (pairs.Length == 0)
            return "there is no pair of two different peers";

        await Task.WhenAll(handlers.Select(peer => CommandAsync(peer, "serve", new() { ["topic"] = step.Topic })));
        long[] before = await Task.WhenAll(bystanders.Select(ForwardedAsync));
        if (StepRunner.JoinFailures(await Task.WhenAll(pairs.Select(pair => AskAllAsync(pair.From, pair.To)))) is { } fault)
            return fault;
        long[] after = await Task.WhenAll(bystanders.Select(ForwardedAsync));
        return StepRunner.JoinFailures(bystanders.Select((peer, index) =>
            after[index] - before[index] is var bytes && bytes > step.Forwarded ? $"{peer.Name} forwarded {bytes} bytes" : null));
    }

    // Only the first request is repeated, because the new handler takes a moment to become known.
    private async Task<string?> AskAllAsync(LabProcess from, LabProcess to)
    {
        string? fault = await poller.UntilAsync(() => AskAsync(from, to, number: 1), Left);
        for (var number = 2; number <= step.Count && fault is null; number++)
            fault = await AskAsync(from, to, number);
        return fault;
    }

    private async Task<string?> AskAsync(LabProcess from, LabProcess to, int number)
    {
        string text = $"request {number} from {from.Name} to {to.Name}", content = text.PadRight(RequestLength, '.');
        (JToken? reply, string? fault) = await from.CommandAsync(
            "ask", new() { ["to"] = to.Snapshot.Id, ["topic"] = step.Topic, ["content"] = content }, Left, stop);
        return fault ?? ((string?)reply!["content"] == content ? null : $"{text} got no valid reply: {reply["error"]?["message"]}");
    }

    private async Task<long> ForwardedAsync(LabProcess peer) =>
        (long?)(await CommandAsync(peer, "status", [])).SelectToken("traffic.forwarding.sent")
        ?? throw new LabException($"{peer.Name} does not report its traffic; start it with a newer build");

    private async Task<JToken> CommandAsync(LabProcess peer, string name, JObject fields)
    {
        (JToken? result, string? fault) = await peer.CommandAsync(name, fields, step.Within, stop);
        return fault is null ? result! : throw new LabException(fault);
    }
}
