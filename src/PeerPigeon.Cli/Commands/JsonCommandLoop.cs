using System.Diagnostics.CodeAnalysis;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Internal.Composition.Hosting;
using PeerPigeon.Cli.Output;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Cli.Commands;

/// <summary>Reads commands as JSON Lines and runs them concurrently. Each gets one <c>reply</c> event with its id.</summary>
internal sealed class JsonCommandLoop : IDisposable
{
    /// <summary>The maximum line length, 17 MiB: the largest document plus its envelope. It bounds the memory of one command.</summary>
    public const int MaxLineBytes = DocumentEntry.MaxDocumentBytes + (1 << 20);

    /// <summary>The maximum number of concurrent commands. Further ones fail with <c>busy</c>.</summary>
    public const int MaxRunning = 256;

    /// <summary>The maximum number of pending requests. They have their own limit, so that they never delay the commands that follow.</summary>
    public const int MaxAsking = 4096;

    /// <summary>
    /// How long a command waits for a free slot before it is refused. A <c>send</c> completes at the pace of the slowest neighbour, so a client that
    /// does not wait for replies can briefly use all slots.
    /// </summary>
    public static readonly TimeSpan SlotTimeout = TimeSpan.FromSeconds(2);

    /// <summary>How long <c>quit</c> waits for running commands, so that earlier piped input still gets its replies.</summary>
    public static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(1);

    private readonly LineReader _input;
    private readonly MeshCommands _mesh;
    private readonly MeshEventLines _events;
    private readonly DocumentCommands _documents;
    private readonly TopicCommands _topics;
    private readonly DurableCommands _durable;
    private readonly TimeProvider _time;
    private readonly HashSet<Task> _running = [], _asking = [];
    private readonly CancellationTokenSource _cancellation = new();
    private bool _isSaturated;
    private int _askingAfterPrune;

    public JsonCommandLoop(LineReader input, MeshCommands mesh, MeshEventLines events, TimeProvider time, LineWriter? output = null)
    {
        _input = input;
        _mesh = mesh;
        _events = events;
        _documents = new(mesh, events, output);
        _topics = new(mesh.Messaging, events, output);
        _durable = new(mesh.Queue, events);
        _time = time;
    }

    /// <summary>Reads until <c>quit</c> (returns true) or the end of the input (returns false, and the peer keeps running).</summary>
    public async Task<bool> RunAsync(CancellationToken stop)
    {
        while (true)
        {
            InputLine line = await _input.ReadAsync(stop);
            if (line.Kind == LineKind.End)
                return false;
            await WaitForSlotAsync(stop);
            PruneRequests();

            // Further large lines wait in the pipe, not in memory.
            using (LargeDocumentLease lease = new(_mesh.Heap))
                _ = await lease.TryAcquireAsync(line.Utf8.Length, stop);
            if (line.Kind == LineKind.TooLong)
                Refuse("null", MeshErrors.TooLarge, $"the line exceeds {_input.MaxBytes} bytes; split it");
            else if (!line.Utf8.AsSpan().Trim(" \t"u8).IsEmpty && TryStart(line.Utf8, out string? id))
                return await QuitAsync(id);
        }
    }

    /// <inheritdoc cref="TopicCommands.AbandonRequests" />
    public void AbandonRequests() => _topics.AbandonRequests();

    public void Dispose()
    {
        _documents.Dispose();
        _topics.Dispose();
        _durable.Dispose();
        _cancellation.Dispose();
    }

    // Reading pauses while waiting. If no command completes in time, they are long-running, so later commands are refused without waiting.
    private async Task WaitForSlotAsync(CancellationToken stop)
    {
        _running.RemoveWhere(task => task.IsCompleted);
        if (_running.Count >= MaxRunning && !_isSaturated)
        {
            await Task.WhenAny(Task.WhenAny(_running), Task.Delay(SlotTimeout, _time, stop));
            await Task.Yield();     // a send may complete on a socket thread, and the next command may block
            _running.RemoveWhere(task => task.IsCompleted);
        }

        _isSaturated = _running.Count >= MaxRunning;
    }

    // Thousands of requests can be pending, so the set is scanned only when it has doubled.
    private void PruneRequests()
    {
        if (_asking.Count <= 2 * _askingAfterPrune)
            return;
        _asking.RemoveWhere(task => task.IsCompleted);
        _askingAfterPrune = _asking.Count;
    }

    /// <summary>Starts one command; true when it is <c>quit</c>.</summary>
    private bool TryStart(byte[] line, [NotNullWhen(true)] out string? quitId)
    {
        quitId = null;
        CommandFields fields;
        var id = "null";
        string name;
        try
        {
            fields = _mesh.WithNames(CommandFields.Read(line, "line"));
            id = fields.RawText("id")?.Replace('\r', ' ') ?? id;     // a CR can only be white space here, but many readers treat it as a line end
            name = fields.Text("cmd");
        }
        catch (MeshException refused)
        {
            Refuse(id, refused.Code, refused.Message);
            return false;
        }

        if (name == "quit")
        {
            quitId = id;
            return true;
        }

        (HashSet<Task> tasks, int limit) = name is "ask" or "askAll" ? (_asking, MaxAsking) : (_running, MaxRunning);
        // An answer completes at once, and other members are waiting for it.
        if (tasks.Count >= limit && tasks.RemoveWhere(task => task.IsCompleted) == 0 && name != "answer")
        {
            Refuse(id, MeshErrors.Busy, $"{limit} commands are in progress; wait for their replies");
            return false;
        }

        LocalRunQueue.Shared.Run(
            static start => start.Tasks.Add(start.Loop.AnswerAsync(start.Id, start.Name, start.Fields, start.Bytes)),
            (Loop: this, Tasks: tasks, Id: id, Name: name, Fields: fields, Bytes: line.Length));
        return false;
    }

    private async Task AnswerAsync(string id, string name, CommandFields fields, int bytes)
    {
        try
        {
            using LargeDocumentLease lease = new(_mesh.Heap);
            if (name == "storePut")
                await lease.AcquireAsync(bytes, _cancellation.Token);
            JToken result = await RunAsync(name, fields, lease, _cancellation.Token);
            _events.Emit("reply", ("id", new JRaw(id)), ("ok", true), ("result", result));
        }
        catch (Exception fault)
        {
            (string code, string message) = Faults.Describe(fault);
            Refuse(id, code, message);
        }
    }

    // Async, so that an invalid field fails the command, not the loop.
    private async Task<JToken> RunAsync(string name, CommandFields fields, LargeDocumentLease lease, CancellationToken stop) => name switch
    {
        "send" => MeshJson.Of(await _mesh.SendAsync(fields.WithoutAddressee(), stop)),
        "dm" => MeshJson.Of(await _mesh.SendDirectAsync(
            fields.Peer("to"), fields.Content("content"), fields.RequiresEncryption(), stop,
            fields.OptionalFlag("allowLegacyEncryption"))),
        "groupKey" => _mesh.AddGroupKey(fields.Value("key")),
        "binary" => await _mesh.SendBinaryAsync(fields.Peer("to"), fields.Bytes("base64"), stop),
        "stream" => await _mesh.SendFileAsync(
            fields.Peer("to"), UserPath.Of(fields.Text("path")), confirm: !fields.Has("confirm") || fields.Flag("confirm"), stop),
        "status" => _mesh.Status(),
        "peers" => _mesh.Peers(fields.OptionalFlag("all")),
        "members" => _mesh.Members(fields.OptionalText("search")),
        "networks" => await _mesh.NetworksAsync(stop),
        "connect" => await _mesh.ConnectAsync(fields.OptionalHub("url"), stop),
        "disconnect" => await _mesh.DisconnectAsync(stop),
        "network" => await _mesh.SetNetworkAsync(fields.Text("name"), stop),
        "fallback" => await _mesh.SetFallbackAsync(fields.Flag("allow"), stop),
        "dhtPut" => await _mesh.DhtPutAsync(fields.Text("key"), fields.Content("value"), DhtFields.PutOptions(fields), stop),
        "dhtGet" => await _mesh.DhtGetAsync(fields.Text("key"), DhtFields.GetOptions(fields), stop) ?? (JToken)JValue.CreateNull(),
        "dhtDelete" => await _mesh.DhtDeleteAsync(fields.Text("key"), fields, stop),
        "dhtSubscribe" => await _mesh.DhtSubscribeAsync(
            fields.Text("key"), DhtFields.GetOptions(fields),
            change => _events.Emit("dht-changed", ("key", change["key"]), ("found", change["found"])), stop),
        _ when TopicCommands.Names.Contains(name) => await _topics.RunAsync(name, fields, stop),
        _ when DurableCommands.Names.Contains(name) => await _durable.RunAsync(name, fields, stop),
        _ when RosterCommands.Names.Contains(name) => await _mesh.Roster.RunAsync(name, fields, stop),
        _ when FleetCommands.Names.Contains(name) => await _mesh.Fleet.RunAsync(name, fields, stop),
        _ when DocumentCommands.Names.Contains(name) => await _documents.RunAsync(name, fields, lease, stop),
        _ => throw new MeshException(
            MeshErrors.UnknownCommand, $"no command '{Printable.Brief(name)}'; use one of {string.Join(", ", Names)}"),
    };

    /// <summary>Every command, in the order in which help lists them.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        "send", "dm", "binary", "stream", "status", "peers", "members", "networks", "connect", "disconnect", "network", "fallback",
        "dhtPut", "dhtGet", "dhtDelete", "dhtSubscribe", .. DocumentCommands.Names, .. TopicCommands.Names, .. DurableCommands.Names,
        .. RosterCommands.Names, .. FleetCommands.Names, "groupKey", "quit",
    ];

    private async Task<bool> QuitAsync(string id)
    {
        Task all = Task.WhenAll(_running.Concat(_asking));
        await _time.WaitAtMostAsync(all, DrainTimeout);
        await _cancellation.CancelAsync();
        await _time.WaitAtMostAsync(all, DrainTimeout);
        _events.Emit("reply", ("id", new JRaw(id)), ("ok", true), ("result", null));
        return true;
    }

    private void Refuse(string id, string code, string message) =>
        _events.Emit("reply", ("id", new JRaw(id)), ("ok", false), ("error", MeshJson.Error(code, message)));
}
