using Newtonsoft.Json.Linq;

namespace PeerPigeon.Lab;

/// <summary>
/// Executes the steps that send messages: <c>say</c>, <c>talk</c>, <c>hush</c> and <c>dm</c>. Each message has a unique text, by which the
/// <see cref="LabLedger"/> identifies it.
/// </summary>
internal sealed class LabSpeech(LabCast cast, LabLedger ledger, LabWatch watch, CancellationToken stop)
{
    private static readonly TimeSpan Answer = TimeSpan.FromSeconds(75);     // a message waits a minute for a link

    private readonly Dictionary<LabProcess, LabTalker> _talkers = [];

    public async Task<string?> PlayAsync(LabStep.Say step, int number)
    {
        (LabProcess Peer, string Text)[] lines = [.. cast.Find(step.From).Select(peer => (peer, $"{step.Line} ({peer.Name}, step {number})"))];
        IReadOnlyList<LabProcess> hearers = cast.Find(step.HeardBy);
        return LabRun.Joined(await Task.WhenAll(lines.Select(line => SendAsync(line.Peer, line.Text)))) ?? await watch.UntilAsync(
            () => lines.SelectMany(line => hearers.Where(hearer => hearer != line.Peer).Select(hearer => Unheard(line.Text, hearer))).FirstOrDefault(
                fault => fault is not null),
            step.Within);
    }

    public string? Play(LabStep.Talk step, int number)
    {
        foreach (LabProcess peer in cast.Find(step.Peers))
        {
            if (_talkers.ContainsKey(peer))
                return $"{peer.Name} talks already; hush it first";
            _talkers[peer] = new(peer, step.Every, text => SendAsync(peer, text), number, stop);
        }

        return null;
    }

    public async Task<string?> PlayAsync(LabStep.Hush step)
    {
        foreach (LabProcess peer in cast.Find(step.Peers))
        {
            if (!_talkers.Remove(peer, out LabTalker? talker))
                return $"{peer.Name} does not talk; let it talk first";
            IReadOnlyList<string> lines = await talker.HushAsync();
            if (await watch.UntilAsync(() => TooLittle(peer, lines, step), step.Within) is { } fault)
                return fault;
        }

        return null;
    }

    public async Task<string?> PlayAsync(LabStep.Direct step, int number)
    {
        IReadOnlyList<LabProcess> from = cast.Find(step.From), to = cast.Find(step.To);
        // In each round every sender has a different recipient, so that even a prefix of the pairs involves every peer.
        (LabProcess From, LabProcess To)[] pairs = [
            .. to.SelectMany((_, round) => from.Select((peer, index) => (peer, to[(index + round) % to.Count])))
            .Where(pair => pair.Item1 != pair.Item2)];
        return pairs.Length == 0 ? "there is no pair of two different peers"
            : LabRun.Joined(
                await Task.WhenAll(
                    Enumerable.Range(0, step.Count ?? pairs.Length).Select(
                        index => DirectAsync(pairs[index % pairs.Length], index + 1, step, number))));
    }

    private string? Unheard(string text, LabProcess by) => ledger.Heard([text], by.Name) == 1 ? null : $"{by.Name} has not heard '{text}'";

    private string? TooLittle(LabProcess peer, IReadOnlyList<string> lines, LabStep.Hush step)
    {
        string[] hearers = [.. cast.Find(step.Hearers).Select(hearer => hearer.Name).Where(name => name != peer.Name)];
        return (step.IsByAny ? [hearers] : hearers.Select(name => new[] { name }))
            .Select(
                some => ledger.Heard(lines, some) is var heard && heard == lines.Count
                    ? null
                    : $"{string.Join(" or ", some)} heard {heard} of {lines.Count} lines of {peer.Name}")
            .FirstOrDefault(fault => fault is not null);
    }

    private async Task<string?> DirectAsync((LabProcess From, LabProcess To) pair, int index, LabStep.Direct step, int number)
    {
        string text = $"{step.Line} {index} ({pair.From.Name} to {pair.To.Name}, step {number})";
        (JToken? result, string? fault) = await SendAsync(pair.From, text, "dm", new() { ["to"] = pair.To.Node.Id, ["content"] = text }, step.Within);
        return fault
            ?? ((bool)result!["acknowledged"]! ? null : $"'{text}' was not acknowledged")
            ?? await watch.UntilAsync(() => Unheard(text, pair.To), step.Within);
    }

    private async Task<string?> SendAsync(LabProcess peer, string text) => (await SendAsync(peer, text, "send", new()
    {
        ["content"] = text
    }, Answer)).Fault;

    private async Task<(JToken? Result, string? Fault)> SendAsync(LabProcess peer, string text, string command, JObject fields, TimeSpan within)
    {
        ledger.Begin(text, peer.Name);
        (JToken? result, string? fault) = await peer.CommandAsync(command, fields, within, stop);
        if (fault is null)
            ledger.Accept(text, (string)result!["networkName"]!);
        return (result, fault);
    }
}
