using System.Collections.Concurrent;
using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>An in-process hub client without a real socket.</summary>
public sealed class Client : IHubSocket
{
    private readonly ConcurrentQueue<JObject> _frames = [];
    private readonly SemaphoreSlim _news = new(0);

    public Client(HubGate hub, string id)
    {
        Id = id;
        Session = hub.Open(id, this);
    }

    public string Id { get; }

    internal IHubSession Session { get; }

    public string? RemoteAddress => null;

    public long PendingBytes => 0;

    public (int Code, string Reason)? Closed { get; private set; }

    public bool AnswersPings { get; set; } = true;

    public IEnumerable<JObject> Of(string type) => _frames.Where(frame => (string?)frame["type"] == type);

    /// <summary>Waits for a condition, checking it after each frame and after the close.</summary>
    public async Task<T> HearAsync<T>(Func<Client, T?> find)
    {
        using CancellationTokenSource timeout = new(TimeSpan.FromSeconds(60));
        while (true)
        {
            if (find(this) is { } found)
                return found;
            await _news.WaitAsync(timeout.Token);
        }
    }

    public Task<JObject> HearAsync(string type, Func<JObject, bool>? which = null) =>
        HearAsync(client => client.Of(type).FirstOrDefault(frame => which?.Invoke(frame) ?? true));

    public async Task<Client> JoinAsync(string network, string moreData = "")
    {
        await HearAsync("connected");
        await SendTextAsync($$$"""{"type":"announce","data":{"peerId":"{{{Id}}}"{{{moreData}}}},"networkName":"{{{network}}}"}""");
        return this;
    }

    public Task OfferAsync(Client target, string network, string sdp) => SendTextAsync(
        $$$"""{"type":"offer","data":{"type":"offer","sdp":"{{{sdp}}}"},"networkName":"{{{network}}}","targetPeerId":"{{{target.Id}}}"}""");

    public Task SendTextAsync(string text) => Session.OnMessageAsync(Encoding.UTF8.GetBytes(text), isBinary: false).AsTask();

    public SendOutcome TrySend(ReadOnlyMemory<byte> utf8)
    {
        _frames.Enqueue(JObject.Parse(Encoding.UTF8.GetString(utf8.Span)));
        _news.Release();
        return SendOutcome.Sent;
    }

    public void Ping()
    {
        if (AnswersPings)
            Session.OnActivity();
    }

    public void Close(int code, string reason)
    {
        Closed ??= (code, reason);
        _news.Release();
        Session.OnClosed(code, reason);
    }
}
