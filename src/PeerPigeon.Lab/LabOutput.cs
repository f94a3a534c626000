using System.Collections.Concurrent;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Lab.Clients;

namespace PeerPigeon.Lab;

/// <summary>Parses the JSON Lines on one process's standard output: tracks its state and matches replies to commands.</summary>
/// <param name="name">Its name in the lab.</param>
/// <param name="heard">Called for every message that a peer receives.</param>
/// <param name="journal">Records when the process is ready, and each network that a peer enters.</param>
internal sealed class LabOutput(string name, Action<JObject> heard, LabJournal journal)
{
    private readonly Lock _gate = new();
    private readonly TaskCompletionSource<JObject> _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ConcurrentDictionary<long, TaskCompletionSource<JObject>> _replies = new();
    private readonly HashSet<(string Peer, string Network)> _links = [];
    private int _lostLinks;
    private ClientsReport? _clients;
    private string _peer = "";
    private string? _network;

    /// <summary>Completes with the <c>ready</c> event.</summary>
    public Task<JObject> Ready => _ready.Task;

    /// <summary>The peer's current state. For a hub only the name is set.</summary>
    public LabNode Node
    {
        get
        {
            lock (_gate)
                return new(name, _peer, _network, [.. _links.Where(link => link.Network == _network).Select(link => link.Peer)]);
        }
    }

    /// <summary>How many of its links a peer has lost.</summary>
    public int LostLinks => Volatile.Read(ref _lostLinks);

    /// <summary>The latest report of a client group; null before the first one, and for other processes.</summary>
    public ClientsReport? Clients => Volatile.Read(ref _clients);

    /// <summary>Registers a command, and returns the task for its reply.</summary>
    public Task<JObject> ReplyTo(long id) => (_replies[id] = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Stops waiting for a reply.</summary>
    public void Forget(long id) => _replies.TryRemove(id, out _);

    /// <summary>Handles one line of output.</summary>
    public void Take(string line)
    {
        if (Parse(line) is not { } said)
            return;
        switch ((string?)said["event"])
        {
            case "ready":
                lock (_gate)
                    _peer = (string?)said["peer"] ?? "";
                journal.Add(name, LabNoteKind.Ready);
                _ready.TrySetResult(said);
                break;
            case "status":
                Enter((string?)said["status"]!["networkName"]);
                break;
            case "peer-connected":
                lock (_gate)
                    _links.Add(((string)said["peerId"]!, (string)said["networkName"]!));
                break;
            case "peer-disconnected":
                lock (_gate)
                    _links.Remove(((string)said["peerId"]!, (string)said["networkName"]!));
                Interlocked.Increment(ref _lostLinks);
                break;
            case "clients":
                Volatile.Write(ref _clients, ClientsReport.Of(said));
                break;
            case "message":
                heard(said);
                break;
            case "reply" when (long?)said["id"] is { } id && _replies.TryGetValue(id, out TaskCompletionSource<JObject>? waiting):
                waiting.TrySetResult(said);
                break;
        }
    }

    private void Enter(string? network)
    {
        lock (_gate)
        {
            if (_network == network)
                return;
            _network = network;
        }

        journal.Add(name, LabNoteKind.Network, network ?? "");
    }

    // A killed process may leave an incomplete line.
    private static JObject? Parse(string line)
    {
        try
        {
            using JsonTextReader reader = new(new StringReader(line)) { DateParseHandling = DateParseHandling.None };
            return JObject.Load(reader);
        }
        catch (JsonReaderException)
        {
            return null;
        }
    }
}
