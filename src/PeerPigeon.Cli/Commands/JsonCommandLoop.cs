using System.Diagnostics.CodeAnalysis;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Hosting;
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
    private readonly DocumentWatches _documents;
    private readonly TopicCommands _topics;
    private readonly DurableReceipts _durable;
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
            if (name == LineCommands.Quit)
                KnownFields.Require(fields.Names, ["id", "cmd"]);
        }
        catch (MeshException refused)
        {
            Refuse(id, refused.Code, refused.Message);
            return false;
        }

        if (name == LineCommands.Quit)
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
            LineCommand command = LineCommands.Find(name);
            KnownFields.Require(fields.Names, command.KnownFields);
            using LargeDocumentLease lease = new(_mesh.Heap);
            if (name == "storePut")
                await lease.AcquireAsync(bytes, _cancellation.Token);
            JToken result = await command.Run(new LineCall(_mesh, _events, _documents, _topics, _durable, fields, lease, _cancellation.Token));
            _events.Emit("reply", ("id", new JRaw(id)), ("ok", true), ("result", result));
        }
        catch (Exception fault)
        {
            (string code, string message) = Faults.Describe(fault);
            Refuse(id, code, message);
        }
    }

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
        _events.Emit("reply", ("id", new JRaw(id)), ("ok", false), ("error", EventFields.Error(code, message)));
}
