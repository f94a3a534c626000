using System.Text;
using Newtonsoft.Json.Linq;
using PeerPigeon.ActorKernel;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Cluster.Tests;

/// <summary>A client of a <see cref="VirtualCluster"/>, and its socket.</summary>
public sealed class VirtualClient : IHubSocket
{
    private readonly DeterministicRuntime _time;

    public VirtualClient(string id, HubGate hub, DeterministicRuntime time)
    {
        (Id, _time) = (id, time);
        Session = hub.Open(id, this);
    }

    public string Id { get; }

    internal IHubSession Session { get; }

    public List<JObject> Frames { get; } = [];

    public (int Code, string Reason)? Closed { get; private set; }

    /// <summary>Whether it answers every ping, as a live client does.</summary>
    public bool AnswersPings { get; set; } = true;

    public string? RemoteAddress => null;

    public long PendingBytes => 0;

    /// <summary>Whether the hub has granted its id.</summary>
    public bool IsConnected => Of("connected").Any() && Closed is null;

    /// <summary>The home counts that it received, as active+away.</summary>
    public IEnumerable<string> Counts => Of("network-counts").Select(frame => $"{frame["data"]!["active"]}+{frame["data"]!["away"]}");

    /// <summary>The peers that it was introduced to, latest first.</summary>
    public IEnumerable<string?> Discovered => Of("peer-discovered").Select(frame => (string?)frame["data"]!["peerId"]);

    public IEnumerable<string?> Offers => Of("offer").Select(frame => (string?)frame["data"]!["sdp"]);

    public static string Name(int number) => number.ToString("x40", null);

    public IEnumerable<JObject> Of(string type) => Frames.Where(frame => (string?)frame["type"] == type);

    public void Announce(string network, string moreData = "") =>
        SendText($$$"""{"type":"announce","data":{"peerId":"{{{Id}}}"{{{moreData}}}},"networkName":"{{{network}}}"}""");

    public void Offer(VirtualClient target, string network, string sdp = "v=0") => SendText(
        $$$"""{"type":"offer","data":{"type":"offer","sdp":"{{{sdp}}}"},"networkName":"{{{network}}}","targetPeerId":"{{{target.Id}}}"}""");

    public void SendText(string text)
    {
        _ = Session.OnMessageAsync(Encoding.UTF8.GetBytes(text), isBinary: false).AsTask();
        _time.RunUntilIdle();
    }

    /// <summary>Whether the connection has broken.</summary>
    public bool IsBroken { get; private set; }

    /// <summary>Breaks the connection.</summary>
    public void Break()
    {
        if (IsBroken || Closed is not null)
            return;
        IsBroken = true;
        Session.OnClosed(null, "disconnected");
        _time.RunUntilIdle();
    }

    public SendOutcome TrySend(ReadOnlyMemory<byte> utf8)
    {
        if (Closed is not null)
            return SendOutcome.Closed;
        Frames.Add(JObject.Parse(Encoding.UTF8.GetString(utf8.Span)));
        return SendOutcome.Sent;
    }

    public void Ping()
    {
        if (AnswersPings)
            Session.OnActivity();
    }

    public void Close(int code, string reason) => Closed ??= (code, reason);
}
