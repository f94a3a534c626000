using System.Diagnostics;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Output;
using PeerPigeon.Lab.Clients;

namespace PeerPigeon.Lab;

/// <summary>The outcome of one step.</summary>
/// <param name="Number">The step's number, from 1.</param>
/// <param name="Text">The step as written in the file.</param>
/// <param name="Fault">The failure; null if the step passed.</param>
/// <param name="At">When it began, from the beginning of the lab.</param>
/// <param name="Took">How long it took.</param>
internal sealed record LabOutcome(int Number, string Text, string? Fault, TimeSpan At, TimeSpan Took);

/// <summary>Executes the steps of a lab against its processes and machines.</summary>
internal sealed class LabRun
{
    private readonly LabCast _cast;
    private readonly LabWatch _watch;
    private readonly LabSpeech _speech;
    private readonly LabJournal _journal;
    private readonly CancellationToken _stop;

    public LabRun(LabCast cast, LabLedger ledger, LabJournal journal, CancellationToken stop)
    {
        _journal = journal;
        _cast = cast;
        _watch = new(cast, stop);
        _speech = new(cast, ledger, _watch, stop);
        _stop = stop;
    }

    /// <summary>Executes one step.</summary>
    /// <exception cref="OperationCanceledException">The lab was cancelled.</exception>
    public async Task<LabOutcome> PlayAsync(int number, LabStep step)
    {
        TimeSpan begins = _journal.Now;
        string? fault;
        try
        {
            fault = await PlayAsync(step, number) ?? _cast.Lost();
        }
        catch (LabFault known)
        {
            fault = known.Message;
        }

        _stop.ThrowIfCancellationRequested();
        return new(number, step.Text, fault, begins, _journal.Now - begins);
    }

    /// <summary>Joins the first few failures into one message; null if there are none.</summary>
    public static string? Joined(IEnumerable<string?> faults) => faults.OfType<string>().ToArray() is { Length: > 0 } some
        ? string.Join("; ", some.Take(3)) + (some.Length > 3 ? $"; and {some.Length - 3} more" : "")
        : null;

    private async Task<string?> PlayAsync(LabStep step, int number)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        switch (step)
        {
            case LabStep.Start start:
                await _cast.StartAsync(start.Names, start.Build, start.Within, _stop);
                return null;
            case LabStep.Stop end:
                return Joined(await Task.WhenAll(_cast.Find(end.Names).Select(process => _cast.StopAsync(process, end.Within, _stop))));
            case LabStep.Kill kill:
                await _cast.KillAsync(_cast.Find(kill.Names));
                return null;
            case LabStep.Ends ends:
                return Joined(await Task.WhenAll(_cast.Find(ends.Names).Select(process => _cast.AwaitEndAsync(process, ends.Within, _stop))));
            case LabStep.Freeze freeze:
                foreach (LabProcess process in _cast.Find(freeze.Names))
                    process.Freeze();
                return null;
            case LabStep.Thaw thaw:
                foreach (LabProcess process in _cast.Find(thaw.Names))
                    process.Thaw();
                return null;
            case LabStep.Cut cut:
                await _cast.Machines!.ConnectAsync(cut.Machines, cut.From, isConnected: false);
                return null;
            case LabStep.Heal heal:
                await _cast.Machines!.ConnectAsync(heal.Machines, heal.From, isConnected: true);
                return null;
            case LabStep.Move move:
                await _cast.Machines!.Routers!.MoveAsync(move.Machine, move.To);
                return null;
            case LabStep.Renumber renumber:
                await _cast.Machines!.Routers!.RenumberAsync(renumber.Router);
                return null;
            case LabStep.Wait wait:
                return await _watch.HoldsAsync(static string? () => null, wait.Time);
            case LabStep.Linked linked:
                return await _watch.UntilAsync(() => LabLinks.Lacking([.. _cast.Find(linked.Peers).Select(peer => peer.Node)]), linked.Within);
            case LabStep.Unbroken unbroken:
                return Joined(_cast.Find(unbroken.Peers).Select(
                    static peer => peer.LostLinks is > 0 and var lost ? $"{peer.Name} has lost {Counted.Of(lost, "link")}" : null));
            case LabStep.Path path:
                return await _watch.UntilAsync(() => OffPathAsync(path), path.Within)
                    ?? await _watch.HoldsAsync(() => OffPathAsync(path), path.Lasts);
            case LabStep.Connected connected:
                return await _watch.UntilAsync(() => Lacking(connected.Names, report => report.NotConnected(now)), connected.Within);
            case LabStep.Served served:
                return await _watch.UntilAsync(() => Lacking(served.Names, report => report.NotServed(now)), served.Within);
            case LabStep.Counted counted:
                return await _watch.UntilAsync(() => Lacking(counted.Names, static report => report.NotCounted()), counted.Within);
            case LabStep.Network network:
                return await _watch.UntilAsync(() => Elsewhere(network), network.Within)
                    ?? await _watch.HoldsAsync(() => Elsewhere(network), network.Lasts);
            case LabStep.Say say:
                return await _speech.PlayAsync(say, number);
            case LabStep.Talk talk:
                return _speech.Play(talk, number);
            case LabStep.Hush hush:
                return await _speech.PlayAsync(hush);
            case LabStep.Direct direct:
                return await _speech.PlayAsync(direct, number);
            case LabStep.Put put:
                IReadOnlyList<LabProcess> writers = _cast.Find(put.By);
                return Joined(
                    await Task.WhenAll(put.Records.Select((record, index) => PutAsync(writers[index % writers.Count], record, put.Within))));
            case LabStep.Get get:
                return Joined(await Task.WhenAll(_cast.Find(get.By).Select(peer => GetAsync(peer, get))));
            default:
                throw new UnreachableException(step.GetType().Name);
        }
    }

    private string? Lacking(IEnumerable<string> clients, Func<ClientsReport, string?> lacking) => Joined(_cast.Find(clients).Select(
        process => process.Clients is { } report ? lacking(report) : $"{process.Name} have said nothing yet"));

    private Task<string?> OffPathAsync(LabStep.Path step) => LabPaths.LackingAsync(_cast.Find(step.Between), step.Name, _stop);

    private string? Elsewhere(LabStep.Network step) =>
        _cast.Find(step.Of).Select(peer => peer.Node).FirstOrDefault(peer => peer.Network != step.Name.Value) is { } other
            ? $"{other.Name} is in {other.Network ?? "no network yet"}"
            : null;

    private async Task<string?> PutAsync(LabProcess peer, (string Key, string Value) record, TimeSpan within) =>
        (await peer.CommandAsync("dhtPut", new() { ["key"] = record.Key, ["value"] = record.Value }, within, _stop)).Fault;

    // Sequential, because concurrent reads would test the neighbours' rate limits instead of the presence of the records.
    private async Task<string?> GetAsync(LabProcess peer, LabStep.Get step)
    {
        long start = Stopwatch.GetTimestamp();
        TimeSpan Left() => step.Within - Stopwatch.GetElapsedTime(start) is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;
        foreach ((string Key, string? Value) record in step.Records)
        {
            if (await _watch.UntilAsync(() => GetAsync(peer, record, Left()), Left()) is { } fault)
                return fault;
        }

        return null;
    }

    private async Task<string?> GetAsync(LabProcess peer, (string Key, string? Value) record, TimeSpan within)
    {
        (JToken? result, string? fault) = await peer.CommandAsync("dhtGet", new() { ["key"] = record.Key }, within, _stop);
        string? found = result is JObject ? result["value"]!.ToString() : null;
        return fault ?? (found == record.Value ? null : $"{peer.Name} found {(found is null ? "nothing" : $"'{found}'")} under {record.Key}");
    }
}
