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
    // A smaller batch shows that the input is slower than the peer.
    private const int MinLinesToRest = 256;

    private static readonly TimeSpan MaxRest = TimeSpan.FromMilliseconds(100);

    private bool _hasJson, _hasText;

    public long Published { get; private set; }

    public string Progress => $"after publishing {Counted.Of(Published, "message")}";

    /// <exception cref="CliException">A line was not published, or its answer was lost.</exception>
    public async Task PublishAsync(List<ValueLine> lines)
    {
        lines.ForEach(WarnIfMixed);
        while (lines.Count > 0)
        {
            long start = env.Time.GetTimestamp();
            PublishedBatchBody answer = await SendAsync(lines);
            TimeSpan took = env.Time.GetElapsedTime(start);
            List<ValueLine> confirmed = [.. lines.Take(answer.Published)];
            lines.RemoveRange(0, confirmed.Count);
            await ReportAsync(confirmed);
            if (answer.Error is { } error && lines is [var refused, ..])
                throw Failed($"{Printable.Of(error.Message)} ({Printable.Of(error.Code)})", $"at line {refused.Number}");

            // Only connections pace a publisher, and readers do not. Printing a small message takes twice as long as publishing it, so without
            // this rest a long input would overflow the queue of a pigeon sub on a similar machine.
            if (confirmed.Count >= MinLinesToRest)
                await Task.Delay(took < MaxRest ? took : MaxRest, env.Time, node.Stopping);
        }
    }

    private static string Uncertain(List<ValueLine> lines) => lines is [var only]
        ? $"line {only.Number} may have been published"
        : $"lines {lines[0].Number} to {lines[^1].Number} may have been published";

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
        catch (CliException invalid) when (invalid.ErrorCode == MeshErrors.BadCommand && lines.Count > 1)
        {
            // One line can make the whole request invalid. Halving publishes those before it, and finds it.
            return await SendAsync(lines[..(lines.Count / 2)]);
        }
        catch (CliException lost) when (lost.MayHaveRun)
        {
            // After an answer, the causes that a first request suggests, such as a wrong URL, are ruled out.
            throw Failed(Published == 0 ? lost.Detail : "the peer has stopped answering; check that it is running", Uncertain(lines));
        }
        catch (OperationCanceledException)
        {
            env.Error.WriteLine($"pigeon pub: interrupted ({Uncertain(lines)}, {Progress})");
            throw;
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
