using System.Security.Cryptography;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Interop.Tests.Members;

/// <summary>A native member: a <c>pigeon join</c> process, driven through JSON Lines.</summary>
internal sealed class NativePeer : IMember
{
    private readonly PigeonProcess _process;
    private readonly DirectoryInfo _files;

    private NativePeer(PigeonProcess process, string network, DirectoryInfo files) => (_process, Network, _files) = (process, network, files);

    public string PeerId => _process.PeerId;

    public string Network { get; }

    /// <summary>The process, for operations that only a native member supports.</summary>
    public PigeonProcess Process => _process;

    public static async Task<NativePeer> JoinAsync(Uri hub, string network, string link, params IEnumerable<string> more)
    {
        DirectoryInfo files = Directory.CreateTempSubdirectory("pigeon-files-");
        string[] arguments = ["join", hub.AbsoluteUri, "--network", network, "--link", link, "--save", files.FullName, .. more];
        return new(await PigeonProcess.ReadyAsync(arguments), network, files);
    }

    public Task<IReadOnlyCollection<string>> LinksAsync() => Task.FromResult<IReadOnlyCollection<string>>(Links(_process.Events));

    public Task<bool> IsOfferingAsync() => Task.FromResult(false);      // its offers never close an existing link

    public Task LinkedAsync(IReadOnlyCollection<string> peers, TimeSpan within) =>
        _process.UntilAsync($"links with {string.Join(", ", peers)}", events => peers.All(Links(events).Contains), within);

    public Task UnlinkedAsync(string peer) =>
        _process.UntilAsync($"end of the link with {peer}", events => !Links(events).Contains(peer), BrowserTimeouts.Loss);

    public Task BroadcastAsync(string content) => CommandAsync("send", ("content", content));

    public Task DirectAsync(string to, string content) => CommandAsync("dm", ("to", to), ("content", content));

    public Task<IReadOnlyList<ReceivedText>> ReceivedAsync() => Task.FromResult(Received(_process.Events));

    public Task ReceivesAsync(IReadOnlyCollection<string> contents) => _process.UntilAsync(
        $"{contents.Count} texts, the last one '{contents.Last()}'",
        events => contents.Except(Received(events).Select(text => text.Content)).FirstOrDefault() is null,
        BrowserTimeouts.Event);

    public async Task<string> SendBinaryAsync(string to, int size, int seed)
    {
        byte[] bytes = SeededBytes.Of(size, seed);
        Assert.Equal(size, (int)(await CommandAsync("binary", ("to", to), ("base64", Convert.ToBase64String(bytes))))["result"]!["size"]!);
        return Convert.ToHexStringLower(SHA256.HashData(bytes));
    }

    public async Task<ReceivedBinary> BinaryAsync(string from, int size)
    {
        JObject came = await _process.EventAsync("binary", line => ((string?)line["from"], (int)line["size"]!) == (from, size), BrowserTimeouts.Event);
        return new(from, size, (string)came["sha256"]!);
    }

    public async Task<string> SendStreamAsync(string to, int size, int seed)
    {
        byte[] bytes = SeededBytes.Of(size, seed);
        string file = Path.GetTempFileName();
        try
        {
            await File.WriteAllBytesAsync(file, bytes);
            await CommandAsync("stream", ("to", to), ("path", file));
        }
        finally
        {
            File.Delete(file);
        }

        return Convert.ToHexStringLower(SHA256.HashData(bytes));
    }

    public async Task<ReceivedStream> StreamAsync(string from)
    {
        JObject came = await _process.EventAsync("stream", line => (string?)line["from"] == from, BrowserTimeouts.Stream);
        return new(from, (long)came["size"]!, (string?)came["sha256"]);
    }

    public Task KillAsync()
    {
        _process.ForceKill();
        return Task.CompletedTask;
    }

    public Task<string> DescribeAsync()
    {
        IReadOnlyList<JObject> events = _process.Events;
        JToken? status = events.LastOrDefault(line => (string?)line["event"] == "status")?["status"];
        return Task.FromResult(
            $"{this}: links [{string.Join(", ", Links(events))}], heard {Received(events).Count}, status {status?.ToString(Newtonsoft.Json.Formatting.None)},"
            + $" last lines:\n  {string.Join("\n  ", _process.Lines.TakeLast(10))}\n  errors: {_process.Errors}");
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        if (Directory.Exists(_files.FullName))
            _files.Delete(recursive: true);
    }

    public override string ToString() => $"process {PeerId[..8]} in {Network}";

    private static IReadOnlyList<ReceivedText> Received(IEnumerable<JObject> events) =>
    [
        .. events.Where(line => (string?)line["event"] == "message")
            .Select(line => new ReceivedText((string)line["from"]!, Text(line["content"]!), (bool)line["direct"]!)),
    ];

    private static string Text(JToken content) =>
        content.Type == JTokenType.String ? (string)content! : content.ToString(Newtonsoft.Json.Formatting.None);

    private static HashSet<string> Links(IEnumerable<JObject> events)
    {
        HashSet<string> links = [];
        foreach (JObject line in events)
        {
            if ((string?)line["event"] == "peer-connected")
                links.Add((string)line["peerId"]!);
            else if ((string?)line["event"] == "peer-disconnected")
                links.Remove((string)line["peerId"]!);
        }

        return links;
    }

    private async Task<JObject> CommandAsync(string name, params (string Name, JToken Value)[] fields)
    {
        JObject reply = await _process.CommandAsync(name, fields);
        return (bool)reply["ok"]! ? reply : throw new InvalidOperationException($"{this} refused '{name}': {reply["error"]}");
    }
}
