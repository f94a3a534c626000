using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Remote;

/// <summary>Publishes the batches of <c>pigeon pub --lines</c> in order, and reports only what the peer has confirmed.</summary>
/// <param name="message">The topic and the headers.</param>
/// <param name="isJson">Whether to print an event for each line.</param>
internal sealed class LinePublisher(NodeClient node, PublishRequest message, bool isJson, CliEnvironment env)
{
    private bool _hasJson, _hasText;

    public long Published { get; private set; }

    public string Progress => $"after publishing {Counted.Of(Published, "message")}";

    /// <exception cref="CliException">A line was not published, or its answer was lost.</exception>
    public async Task PublishAsync(List<ValueLine> lines)
    {
        lines.ForEach(WarnIfMixed);
        while (lines.Count > 0)
        {
            PublishedBatchBody answer = await SendAsync(lines);
            List<ValueLine> confirmed = [.. lines.Take(answer.Published)];
            lines.RemoveRange(0, confirmed.Count);
            await ReportAsync(confirmed);
            if (answer.Error is { } error && lines is [var refused, ..])
                throw Failed($"{Printable.Of(error.Message)} ({Printable.Of(error.Code)})", $"at line {refused.Number}");
        }
    }

    private async Task<PublishedBatchBody> SendAsync(List<ValueLine> lines)
    {
        AnyJson[] contents = [.. lines.Select(line => new AnyJson(new JRaw(line.Json)))];
        try
        {
            return await node.CallAsync(MessagingOperations.PublishBatch, new PublishBatchRequest(message.Topic, contents, message.Headers));
        }
        catch (CliException unknown) when (unknown.ErrorCode == MeshErrors.NotFound && Published == 0)
        {
            // A missing room has the same code, and fails here too.
            await node.CallAsync(PeerOperations.Status);
            throw Failed("--lines needs a peer of version 0.8.0 or later; upgrade that peer", $"at line {lines[0].Number}");
        }
        catch (CliException lost) when (lost.MayHaveRun)
        {
            string uncertain = lines is [var only] ? $"line {only.Number}" : $"lines {lines[0].Number} to {lines[^1].Number}";
            throw Failed(lost.Detail, $"{uncertain} may have been published");
        }
        catch (CliException refused)
        {
            throw Failed(refused.Detail, $"at line {lines[0].Number}");
        }
    }

    private async Task ReportAsync(List<ValueLine> confirmed)
    {
        Published += confirmed.Count;
        if (!isJson)
            return;
        foreach (ValueLine line in confirmed)
            env.WriteEvent("published", ("topic", message.Topic), ("line", line.Number));
        await env.Out.FlushAsync(node.Stopping);
    }

    private void WarnIfMixed(ValueLine line)
    {
        bool wasMixed = _hasJson && _hasText;
        _hasJson |= line.Json[0] is '{' or '[';
        _hasText |= line.Json[0] == '"';
        if (_hasJson && _hasText && !wasMixed)
            env.Error.WriteLine($"pigeon pub: warning: by line {line.Number}, the input has both JSON and text lines; --text publishes all as text");
    }

    private CliException Failed(string reason, string where) => new(ExitCodes.Failed, $"pigeon pub: {reason} ({where}, {Progress})");
}
