using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.Logging;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Commands;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.NodeApi;
using PeerPigeon.Cli.Output;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Dashboard;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Join;

/// <summary>The session of <c>pigeon join</c>: connects one peer, displays its events and runs commands from standard input.</summary>
internal sealed class JoinSession
{
    /// <summary>How long a stopping peer waits for running requests. It leaves the rest of <see cref="StopSignals.Deadline"/> for leaving.</summary>
    public static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(3);

    // Do not wait longer for neighbours that do not read the leave notice.
    private static readonly TimeSpan DisconnectTimeout = TimeSpan.FromSeconds(2);

    // A send may complete on a thread that reads links, and the next read may block.
    private const ConfigureAwaitOptions AfterYield = ConfigureAwaitOptions.ForceYielding;

    private readonly IPeerPigeonMesh _mesh;
    private readonly JoinArguments _arguments;
    private readonly CliEnvironment _env;
    private readonly Action<ILoggingBuilder> _logging;
    private readonly ActorSystem? _system;

    /// <param name="env">The process environment.</param>
    /// <param name="system">The peer's actor system. If null, new peers cannot bootstrap through this one.</param>
    public JoinSession(
        IPeerPigeonMesh mesh, JoinArguments arguments, CliEnvironment env, Action<ILoggingBuilder> logging, ActorSystem? system = null)
    {
        _system = system;
        _mesh = mesh;
        _arguments = arguments;
        _env = env;
        _logging = logging;
    }

    /// <summary>Runs until <c>quit</c> (true) or <paramref name="stopping"/> (false).</summary>
    public async Task<bool> RunAsync(CancellationToken stopping)
    {
        using Prompt? prompt = !_arguments.Json && _env.IsInteractive ? Prompt.OfConsole(_env.Out, OpenHistory()) : null;
        int maxPendingChars = (int)Math.Min(LineWriter.MaxPendingChars, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 64);
        await using LineWriter output = prompt is null ? new(_env.Out, maxPendingChars, _env.OutHasRoom) : new(prompt);
        if (!await ServeAsync(output, prompt, stopping))
            return false;
        if (!await output.DrainAsync(_env.Time, stopping))
        {
            // Standard error may be the same full pipe, so a direct write could block forever.
            await using LineWriter error = new(_env.Error);
            error.Write($"pigeon join: output was discarded, because its reader stalled for {LineWriter.StallTimeout.TotalSeconds:0} s; "
                + "read it to the end, or redirect it to a file");
        }

        return true;
    }

    private async Task<bool> ServeAsync(LineWriter output, Prompt? prompt, CancellationToken stopping)
    {
        using MeshCommands commands = new(_mesh, _env.Time);
        using MeshEventLines events = new(_mesh, _env.Time);
        await using LineWriter? notices = _arguments.Json ? new(_env.Error) : null;
        using IDisposable? files = notices is null ? null : ReceiveFiles(new(_env.Time), notices.Write, AnsiColors.None, events);
        using NodeApiEndpoints api = new(_mesh, commands, events, _env.Time, new() { Token = _arguments.HttpToken });
        TaskCompletionSource connecting = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await using NodeApiServer? http = _arguments.Http is { } address
            ? await NodeApiServer.StartAsync(address, api, ConfigureDashboard, _logging, stopping, CreateNewcomerHub(), connecting.Task)
            : null;

        TaskCompletionSource quit = new(TaskCreationOptions.RunContinuationsAsynchronously);
        using JsonCommandLoop? script =
            _arguments.Json ? new(new LineReader(_env.In, JsonCommandLoop.MaxLineBytes), commands, events, _env.Time, output) : null;
        // A script can still answer requests after a signal, so its input is read until the session ends.
        using CancellationTokenSource reading = new();
        Task<bool>? input = script is null ? null : AfterAsync(connecting.Task, () => script.RunAsync(reading.Token));
        using IDisposable shown = input is not null
            ? StartJson(events, output, http, quit, input)
            : StartText(commands, output, prompt, http, quit, connecting.Task, stopping);
        await _mesh.ConnectAsync(_arguments.Hub, CancellationToken.None);
        connecting.SetResult();
        _ = FollowAsync(FollowAdmissionAsync(events, output, reading.Token), quit);
        await VerbLifetime.FirstAsync(output, quit.Task, stopping);
        await FinishRequestsAsync(commands.Messaging, script, input);
        await reading.CancelAsync();
        await Task.WhenAny(_mesh.DisconnectAsync(CancellationToken.None), Task.Delay(DisconnectTimeout, _env.Time, CancellationToken.None));
        return quit.Task.IsCompletedSuccessfully;
    }

    // A removed member keeps running, because the recovery key can void its removal.
    private async Task<bool> FollowAdmissionAsync(MeshEventLines events, LineWriter output, CancellationToken stop)
    {
        for (MeshRoster? roster = _mesh.FindRoster(); roster is not null;)
        {
            MeshRoster.Admission state = roster.State;
            string? reason = roster.Reason;
            if (_arguments.Json)
                events.Emit("admission", ("state", RosterCommands.TextOf(state)), ("reason", reason));
            else
                output.Write(Printable.Of(reason ?? $"member of the managed network, with {(roster.Roles.Count == 0 ? "no role" : string.Join(", ", roster.Roles))}"));
            if (state == MeshRoster.Admission.Refused)
                throw new CliException(ExitCodes.Failed, Printable.Of($"pigeon join: {reason}"));
            await roster.WaitWhileAsync(now => now == state, stop);
        }

        return false;
    }

    // Withdraws the handlers, and waits for the requests in both directions.
    private async Task FinishRequestsAsync(MessagingCommands messaging, JsonCommandLoop? script, Task? input)
    {
        if (_mesh is not PeerPigeonMesh mesh)
            return;
        using CancellationTokenSource giveUp = new(RequestTimeout, _env.Time);
        Task finished = Task.WhenAll(mesh.DrainAsync(TimeProvider.System, giveUp.Token), messaging.WhenAnsweredAsync().WaitAsync(giveUp.Token));
        // No answer can come after quit or the end of the input.
        await Task.WhenAny(finished, input ?? finished);
        script?.AbandonRequests();
        await finished.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private NewcomerHub? CreateNewcomerHub()
    {
        if (_system is null)
            return null;
        NodeAccess? newcomers = _arguments.NewcomerToken is { } token ? new(token) : null;
        try
        {
            return new(_mesh, _system, new(_arguments.AllowsAnyNewcomer, newcomers, new(_arguments.HttpToken)));
        }
        catch (ConfigurationException refused)
        {
            throw ConfigOverlay.Refused("join", _arguments.Config, refused);
        }
    }

    private void ConfigureDashboard(DashboardOptions page)
    {
        page.Mesh = _mesh;
        page.Token = _arguments.HttpToken;
        page.PeerPackageDirectory = _arguments.NpmDirectory ?? page.PeerPackageDirectory;
    }

    private HubOutageReporter StartJson(MeshEventLines events, LineWriter output, NodeApiServer? http, TaskCompletionSource quit, Task<bool> input)
    {
        events.Add(output.Write);
        if (http is null)
            (_mesh as PeerPigeonMesh)?.PromiseQuickHandlers(() => output.HasRoom);
        events.Emit("ready", ("http", http?.BaseUrl));
        _ = FollowAsync(input, quit);
        return new(_mesh, message => output.Write(events.Of("error", ("code", MeshErrors.HubUnreachable), ("message", message))));
    }

    private CompositeDisposable StartText(
        MeshCommands commands, LineWriter output, Prompt? prompt, NodeApiServer? http,
        TaskCompletionSource quit, Task connecting, CancellationToken stopping)
    {
        output.Write($"{_mesh.LabelOf(_mesh.PeerId)} in {NameSpelling.Visible(_mesh.NetworkName)}{(_mesh.NetworkName.IsPrivate ? " (private)" : "")}"
            + ((_arguments.IsManaged ? _mesh.GetStatus().SignalingUrl : _arguments.Hub) is { } hub ? $", hub {Printable.Of(HubAddress.WithoutToken(hub).OriginalString)}" : "")
            + (_mesh.GetStatus().LanPeerCount is null ? "" : ", LAN discovery")
            + (http is null ? "" : $", HTTP API {http.BaseUrl}"));
        foreach (MeshStatus.Port port in _mesh.GetStatus().Ports)
            output.Write(port.Member is null ? $"exposing {port.Address} as {port.Service}" : $"forwarding {port.Address} to {port.Member}/{port.Service}");
        if (_env.InIsTerminal)
            output.Write(
                $"type a line to broadcast it; /help lists the commands{(prompt is null ? "" : ", Tab completes")}");
        Transfers transfers = new(_env.Time);
        Func<CancellationToken, Task<InputLine>> readAsync = prompt is null ? new LineReader(_env.In).ReadAsync : prompt.ReadAsync;
        TextCommands typed = new(_mesh, commands, output.Write, transfers, _env.Colors);
        _ = FollowAsync(AfterAsync(connecting, () => ReadLinesAsync(readAsync, typed, output, stopping)), quit);
        return new CompositeDisposable(
            new TextView(_mesh, output.Write, _env.Colors, showsMessages: _env.Service is null),
            ReceiveFiles(transfers, output.Write, _env.Colors, events: null),
            prompt is null ? null : new JoinFooter(prompt, _mesh, transfers, _env));
    }

    private IDisposable ReceiveFiles(Transfers transfers, Action<string> show, AnsiColors colors, MeshEventLines? events)
    {
        if (_arguments.SavePath is not { } directory)
            return new FileRefuser(_mesh, show);
        return new FileReceiver(_mesh, directory, _arguments.SaveQuotaBytes, transfers, show, colors)
        {
            Saved = (file, path) => events?.Emit("file-saved", ("from", file.Sender.ToString()), ("streamId", file.StreamId), ("path", path)),
        };
    }

    private History OpenHistory() =>
        _arguments is { StatePath: { } state, NetworkKey: null, IsManaged: false } && Directory.Exists(state)
            ? History.Open(Path.Combine(state, "history"))
            : History.InMemory();

    // Read input only after ConnectAsync, so that a command right after `ready` waits in the outbox instead of failing with not_connected.
    private static async Task<bool> AfterAsync(Task connecting, Func<Task<bool>> readAsync)
    {
        await connecting;
        return await readAsync();
    }

    private async Task<bool> ReadLinesAsync(
        Func<CancellationToken, Task<InputLine>> readAsync, TextCommands commands, LineWriter output, CancellationToken stopping)
    {
        HashSet<Task> running = [];
        List<Task> files = [];
        while (true)
        {
            InputLine line = await readAsync(stopping);
            running.RemoveWhere(task => task.IsCompleted);
            files.RemoveAll(task => task.IsCompleted);
            string text = Encoding.UTF8.GetString(line.Utf8);
            if (line.Kind == LineKind.End)
                return false;
            if (TextCommands.IsQuit(text))
                break;
            // A pipe can wait. A person must still be able to type /quit.
            if (running.Count >= JsonCommandLoop.MaxRunning && !_env.InIsTerminal)
                running.Remove(await Task.WhenAny(running).WaitAsync(stopping).ConfigureAwait(AfterYield));
            if (line.Kind == LineKind.TooLong)
            {
                output.Write($"! the line exceeds {LineReader.MaxLineBytes} bytes; split it");
            }
            else if (running.Count >= JsonCommandLoop.MaxRunning)
            {
                output.Write($"! {running.Count} lines are waiting to be sent; this one was dropped");
            }
            else
            {
                Task command = commands.RunAsync(text, stopping);
                running.Add(command);
                if (TextCommands.IsFile(text))
                    files.Add(command);
            }
        }

        await FinishAsync(running, files, output, stopping);
        return true;
    }

    private async Task FinishAsync(HashSet<Task> running, List<Task> files, LineWriter output, CancellationToken stopping)
    {
        if (files.Count > 0)
            output.Write($"waiting for {Counted.Of(files.Count, "file")} to arrive; Ctrl+C exits immediately");
        await Task.WhenAll(files).WaitAsync(stopping);
        // Keep waiting while sends still complete.
        do
            await Task.WhenAny(Task.WhenAll(running), Task.Delay(JsonCommandLoop.DrainTimeout, _env.Time, stopping));
        while (running.RemoveWhere(task => task.IsCompleted) > 0 && running.Count > 0);
        if (running.Count > 0)
            output.Write($"! {Counted.Of(running.Count, "line")} may not have been sent");
    }

    // The peer keeps running at the end of the input, but stops if reading fails.
    private static async Task FollowAsync(Task<bool> input, TaskCompletionSource quit)
    {
        try
        {
            if (await input)
                quit.TrySetResult();
        }
        catch (OperationCanceledException)
        {
            // The peer is shutting down for another reason.
        }
        catch (Exception fault)
        {
            quit.TrySetException(fault);
        }
    }

    private sealed class CompositeDisposable(params IReadOnlyList<IDisposable?> parts) : IDisposable
    {
        public void Dispose()
        {
            foreach (IDisposable? part in parts)
                part?.Dispose();
        }
    }
}
