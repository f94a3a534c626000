using Newtonsoft.Json.Linq;

namespace PeerPigeon.Lab;

/// <summary>
/// Executes the steps that send messages: <c>say</c>, <c>talk</c>, <c>hush</c> and <c>dm</c>. Each message has a unique text, by which the
/// <see cref="DeliveryTracker"/> identifies it.
/// </summary>
internal sealed class MessageSteps(ProcessManager processes, DeliveryTracker tracker, ConditionPoller poller, CancellationToken stop)
{
    private const string NoPair = "there is no pair of two different peers";

    private static readonly TimeSpan ReplyTimeout = TimeSpan.FromSeconds(75);     // a message waits a minute for a link

    private readonly Dictionary<LabProcess, PeriodicSender> _senders = [];

    public async Task<string?> RunAsync(LabStep.Say step, int number)
    {
        (LabProcess Peer, string Text)[] lines = [.. processes.Find(step.From).Select(peer => (peer, $"{step.Line} ({peer.Name}, step {number})"))];
        IReadOnlyList<LabProcess> receivers = processes.Find(step.Receivers);
        if (!lines.Any(line => receivers.Any(receiver => receiver != line.Peer)))
            return NoPair;
        return StepRunner.JoinFailures(await Task.WhenAll(lines.Select(line => SendAsync(line.Peer, line.Text)))) ?? await poller.UntilAsync(
            () => lines
                .SelectMany(line => receivers.Where(receiver => receiver != line.Peer).Select(receiver => CheckReceived(line.Text, receiver)))
                .FirstOrDefault(fault => fault is not null),
            step.Within);
    }

    public string? Run(LabStep.Talk step, int number)
    {
        foreach (LabProcess peer in processes.Find(step.Peers))
        {
            if (_senders.ContainsKey(peer))
                return $"{peer.Name} is already broadcasting; add a hush step first";
            _senders[peer] = new(peer, step.Every, text => SendAsync(peer, text), number, stop);
        }

        return null;
    }

    public async Task<string?> RunAsync(LabStep.Hush step)
    {
        foreach (LabProcess peer in processes.Find(step.Peers))
        {
            if (!_senders.Remove(peer, out PeriodicSender? sender))
                return $"{peer.Name} is not broadcasting; add a talk step first";
            IReadOnlyList<string> lines = await sender.StopAsync();
            if (await poller.UntilAsync(() => CheckAllReceived(peer, lines, step), step.Within) is { } fault)
                return fault;
        }

        return null;
    }

    public async Task<string?> RunAsync(LabStep.Direct step, int number)
    {
        IReadOnlyList<LabProcess> from = processes.Find(step.From), to = processes.Find(step.To);
        // In each round every sender has a different recipient, so that even a prefix of the pairs involves every peer.
        (LabProcess From, LabProcess To)[] pairs = [
            .. to.SelectMany((_, round) => from.Select((peer, index) => (peer, to[(index + round) % to.Count])))
            .Where(pair => pair.Item1 != pair.Item2)];
        return pairs.Length == 0 ? NoPair
            : StepRunner.JoinFailures(
                await Task.WhenAll(
                    Enumerable.Range(0, step.Count ?? pairs.Length).Select(
                        index => DirectAsync(pairs[index % pairs.Length], index + 1, step, number))));
    }

    private string? CheckReceived(string text, LabProcess by) => tracker.Received([text], by.Name) == 1 ? null : $"{by.Name} did not receive '{text}'";

    private string? CheckAllReceived(LabProcess peer, IReadOnlyList<string> lines, LabStep.Hush step)
    {
        string[] receivers = [.. processes.Find(step.Receivers).Select(receiver => receiver.Name).Where(name => name != peer.Name)];
        if (receivers.Length == 0)
            throw new LabException(NoPair);
        return (step.IsByAny ? [receivers] : receivers.Select(name => new[] { name }))
            .Select(
                some => tracker.Received(lines, some) is var received && received == lines.Count
                    ? null
                    : $"{string.Join(" or ", some)} received {received} of {lines.Count} messages from {peer.Name}")
            .FirstOrDefault(fault => fault is not null);
    }

    private async Task<string?> DirectAsync((LabProcess From, LabProcess To) pair, int index, LabStep.Direct step, int number)
    {
        string text = $"{step.Line} {index} ({pair.From.Name} to {pair.To.Name}, step {number})";
        (JToken? result, string? fault) = await SendAsync(pair.From, text, "dm", new() { ["to"] = pair.To.Snapshot.Id, ["content"] = text }, step.Within);
        return fault
            ?? ((bool)result!["acknowledged"]! ? null : $"'{text}' was not acknowledged")
            ?? await poller.UntilAsync(() => CheckReceived(text, pair.To), step.Within);
    }

    private async Task<string?> SendAsync(LabProcess peer, string text) => (await SendAsync(peer, text, "send", new()
    {
        ["content"] = text
    }, ReplyTimeout)).Fault;

    private async Task<(JToken? Result, string? Fault)> SendAsync(LabProcess peer, string text, string command, JObject fields, TimeSpan within)
    {
        tracker.Begin(text, peer.Name);
        (JToken? result, string? fault) = await peer.CommandAsync(command, fields, within, stop);
        if (fault is null)
            tracker.Accept(text, (string)result!["networkName"]!);
        return (result, fault);
    }
}
