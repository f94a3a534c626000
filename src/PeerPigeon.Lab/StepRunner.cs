using System.Diagnostics;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Output;
using PeerPigeon.Lab.Clients;
using PeerPigeon.Lab.Faults;
using PeerPigeon.Lab.Machines;
using PeerPigeon.Lab.Programs;

namespace PeerPigeon.Lab;

/// <summary>The outcome of one step.</summary>
/// <param name="Number">The step's number, from 1.</param>
/// <param name="Text">The step as written in the file.</param>
/// <param name="Fault">The failure; null if the step passed. A command's output follows on further lines.</param>
/// <param name="At">When it began, from the beginning of the lab.</param>
/// <param name="Took">How long it took.</param>
internal sealed record StepOutcome(int Number, string Text, string? Fault, TimeSpan At, TimeSpan Took)
{
    /// <summary>The seed of a <c>faults</c> step; null for other steps.</summary>
    public int? Seed { get; init; }

    /// <summary>The faults that it injected.</summary>
    public IReadOnlyList<InjectedFault> Injected { get; init; } = [];
}

/// <summary>Executes the steps of a lab against its processes and machines.</summary>
internal sealed class StepRunner
{
    public const string Interrupted = "the lab was interrupted";

    private readonly ProcessManager _processes;
    private readonly ConditionPoller _poller;
    private readonly MessageSteps _messageSteps;
    private readonly MeshChecks _meshChecks;
    private readonly CommandRunner _commands;
    private readonly LabEventLog _eventLog;
    private readonly CancellationToken _stop;

    public StepRunner(ProcessManager processes, DeliveryTracker tracker, LabEventLog eventLog, CancellationToken stop)
    {
        _eventLog = eventLog;
        _processes = processes;
        _poller = new(processes, stop);
        _messageSteps = new(processes, tracker, _poller, stop);
        _meshChecks = new(processes, stop);
        _commands = new(processes, stop);
        _stop = stop;
    }

    /// <summary>Executes one step. It fails if the lab is cancelled, so that the report still has the earlier ones.</summary>
    public async Task<StepOutcome> RunAsync(int number, LabStep step, bool isLast)
    {
        TimeSpan begins = _eventLog.Now;
        _processes.Mark($"step {number}: {step.Text}");
        var faults = step as LabStep.InjectFaults;
        FaultInjector? injector = faults is null ? null : new(faults, number, _processes, _eventLog);
        string? fault;
        try
        {
            fault = await (injector?.RunAsync(_poller, _stop) ?? RunAsync(step, number));
            fault ??= await _processes.FindFailedStartAsync(isLast ? null : [], _stop);
        }
        catch (LabException known)
        {
            fault = known.Message;
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            fault = Interrupted;
        }

        // Ctrl+C on a terminal also ends the processes, which would be taken for the cause.
        if (_stop.IsCancellationRequested)
            fault = Interrupted;
        if (fault is not null)
            _processes.Mark($"step {number} failed: {fault.Split('\n')[0]}");
        return new(number, step.Text, fault, begins, _eventLog.Now - begins) { Seed = faults?.Seed, Injected = injector?.Injected ?? [] };
    }

    /// <summary>Joins the first few failures into one message; null if there are none.</summary>
    public static string? JoinFailures(IEnumerable<string?> faults)
    {
        string[] some = [.. faults.OfType<string>()];
        string separator = some.Any(fault => fault.Contains('\n', StringComparison.Ordinal)) ? "\n" : "; ";
        return some.Length == 0 ? null : string.Join(separator, some.Take(3)) + (some.Length > 3 ? $"{separator}and {some.Length - 3} more" : "");
    }

    private static string? CheckCluster(IReadOnlyList<LabProcess> hubs) => JoinFailures(hubs.Select(
        hub => hub.ReachableHubs is var count && count != hubs.Count - 1
            ? $"{hub.Name} reaches {Counted.Of(count, "other member")} instead of {hubs.Count - 1}"
            : null));

    private async Task<string?> RunAsync(LabStep step, int number)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        switch (step)
        {
            case LabStep.Start start:
                await _processes.StartAsync(start, number, _stop);
                return null;
            case LabStep.Restart restart:
                return await RestartAsync(restart, number);
            case LabStep.Run run:
                IEnumerable<LabPeer?> peers = run.On.IsEmpty ? [null] : _processes.PeersOf(run.On).Cast<LabPeer?>();
                return JoinFailures(await Task.WhenAll(
                    peers.Select(peer => _commands.RunAsync(run.Command, peer, run.Repeats ? run.Within : null, run.Timeout, number))));
            case LabStep.Stop end:
                return await _processes.FindFailedStartAsync(_processes.FindAny(end.Names), _stop) ?? JoinFailures(
                    await Task.WhenAll(_processes.FindAny(end.Names).Select(process => _processes.StopAsync(process, end.Within, _stop))));
            case LabStep.Kill kill:
                await _processes.KillAsync(_processes.FindAny(kill.Names));
                return null;
            case LabStep.Ends ends:
                return JoinFailures(
                    await Task.WhenAll(_processes.FindAny(ends.Names).Select(process => _processes.AwaitEndAsync(process, ends.Within, _stop))));
            case LabStep.Freeze freeze:
                foreach (SupervisedProcess process in _processes.FindAny(freeze.Names))
                    process.Freeze();
                return null;
            case LabStep.Thaw thaw:
                foreach (SupervisedProcess process in _processes.FindAny(thaw.Names))
                    process.Thaw();
                return null;
            case LabStep.Cut cut:
                await _processes.Machines!.ConnectAsync(cut.Machines, cut.From, isConnected: false, cut.Directions);
                return null;
            case LabStep.Heal heal:
                await _processes.Machines!.ConnectAsync(heal.Machines, heal.From, isConnected: true, heal.Directions);
                return null;
            case LabStep.ChangeLine change:
                foreach ((string machine, NetworkImpairment line) in change.Lines)
                    _processes.Machines!.Lines.Change(machine, line);
                return null;
            case LabStep.Move move:
                await _processes.Machines!.Routers!.MoveAsync(move.Machine, move.To);
                return null;
            case LabStep.Renumber renumber:
                await _processes.Machines!.Routers!.RenumberAsync(renumber.Router);
                return null;
            case LabStep.Wait wait:
                return await _poller.HoldsAsync(static string? () => null, wait.Time);
            case LabStep.Clustered clustered:
                return await _poller.UntilAsync(() => CheckCluster(_processes.Find(clustered.Hubs)), clustered.Within);
            case LabStep.Linked linked:
                return await _poller.UntilAsync(() => _meshChecks.CheckAsync(linked), linked.Within);
            case LabStep.Unbroken unbroken:
                return _meshChecks.Check(unbroken);
            case LabStep.Path path:
                return await _poller.UntilAsync(() => _meshChecks.CheckAsync(path), path.Within)
                    ?? await _poller.HoldsAsync(() => _meshChecks.CheckAsync(path), path.Lasts);
            case LabStep.Connected connected:
                return await _poller.UntilAsync(() => Check(connected.Names, report => report.CheckConnected(now)), connected.Within);
            case LabStep.Served served:
                return await _poller.UntilAsync(() => Check(served.Names, report => report.CheckServed(now)), served.Within);
            case LabStep.Counted counted:
                return await _poller.UntilAsync(() => Check(counted.Names, static report => report.CheckCounted()), counted.Within);
            case LabStep.Network network:
                return await _poller.UntilAsync(() => _meshChecks.Check(network), network.Within)
                    ?? await _poller.HoldsAsync(() => _meshChecks.Check(network), network.Lasts);
            case LabStep.Say say:
                return await _messageSteps.RunAsync(say, number);
            case LabStep.Talk talk:
                return _messageSteps.Run(talk, number);
            case LabStep.Hush hush:
                return await _messageSteps.RunAsync(hush);
            case LabStep.Direct direct:
                return await _messageSteps.RunAsync(direct, number);
            case LabStep.Ask ask:
                return await new RequestStep(ask, _processes, _poller, _stop).RunAsync();
            case LabStep.Put put:
                IReadOnlyList<LabProcess> writers = _processes.Find(put.By);
                return JoinFailures(
                    await Task.WhenAll(put.Records.Select((record, index) => PutAsync(writers[index % writers.Count], record, put.Within))));
            case LabStep.Get get:
                return JoinFailures(await Task.WhenAll(_processes.Find(get.By).Select(peer => GetAsync(peer, get))));
            default:
                throw new UnreachableException(step.GetType().Name);
        }
    }

    private async Task<string?> RestartAsync(LabStep.Restart step, int number)
    {
        foreach (SupervisedProcess process in _processes.FindAny(step.Names))
        {
            if ((await _processes.FindFailedStartAsync([process], _stop) ?? await _processes.StopAsync(process, step.Within, _stop)) is { } fault)
                return fault;
            await _processes.StartAsync(new(step.Text, [process.Name], step.Build) { Change = step.Change, Within = step.Within }, number, _stop);
            if (step.Ready is { } ready
                && await _commands.RunAsync(ready, _processes.PeersOf([process.Name]).Single(), step.Within, step.Within, number) is { } unready)
                return unready;
        }

        return null;
    }

    private string? Check(IEnumerable<string> clients, Func<ClientsReport, string?> check) => JoinFailures(_processes.Find(clients).Select(
        process => process.Clients is { } report ? check(report) : $"{process.Name} has not reported yet"));

    private async Task<string?> PutAsync(LabProcess peer, (string Key, string Value) record, TimeSpan within) =>
        (await peer.CommandAsync("dhtPut", new() { ["key"] = record.Key, ["value"] = record.Value }, within, _stop)).Fault;

    // Sequential, because concurrent reads would test the neighbours' rate limits instead of the presence of the records.
    private async Task<string?> GetAsync(LabProcess peer, LabStep.Get step)
    {
        long start = Stopwatch.GetTimestamp();
        TimeSpan Left() => step.Within - Stopwatch.GetElapsedTime(start) is var left && left > TimeSpan.Zero ? left : TimeSpan.Zero;
        foreach ((string Key, string? Value) record in step.Records)
        {
            if (await _poller.UntilAsync(() => GetAsync(peer, record, Left()), Left()) is { } fault)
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
