using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Microsoft.Extensions.Logging.Abstractions;
using Newtonsoft.Json.Linq;
using PeerPigeon.ActorKernel;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;

namespace PeerPigeon.Hub.Tests;

/// <summary>A hub in virtual time, on one thread: the real actors and sessions, with sockets that only record frames.</summary>
public sealed class VirtualHub : IDisposable
{
    private readonly ActorSystem _system;

    public VirtualHub(string hubSettings = "", ulong seed = 1, IHubAdmission? admission = null)
    {
        Config config = HoconConfig.Parse($"peerpigeon.hub {{ {hubSettings} }}\nakka.loglevel = WARNING").WithFallback(
            DeterministicRuntime.Config(seed));
        _system = ActorSystem.Create("hub", config);
        Time = DeterministicRuntime.Of(_system)!;
        Gate = HubGate.Start(_system, HubSettings.From(config), new Random((int)seed));
        Desk = admission is null ? null : Gate.CreateAdmissionService(admission, NullLogger.Instance);
    }

    public DeterministicRuntime Time { get; }

    public HubGate Gate { get; }

    internal AdmissionService? Desk { get; }

    /// <summary>The token expiry for clients that connect from now on.</summary>
    public DateTimeOffset? AdmittedUntil { get; set; }

    public HubSnapshot Snapshot => Time.Run(Gate.GetSnapshotAsync, TimeSpan.FromSeconds(1));

    public VirtualClient Connect(string id, string? address = null)
    {
        VirtualClient client = new(id, this, address);
        Time.RunUntilIdle();
        return client;
    }

    public VirtualClient Join(string id, string network, string moreData = "", string? address = null)
    {
        VirtualClient client = Connect(id, address);
        client.Announce(network, moreData);
        return client;
    }

    /// <summary>Connects this hub to a legacy hub through a connector.</summary>
    internal void Federate(Uri hub, ISignalingConnector connector) => _system.ActorOf(LegacyHubActor.Props(hub, Gate, connector, new Random(1)));

    /// <summary>Returns a list that receives the messages of all later dead letters.</summary>
    public List<object> RecordDeadLetters()
    {
        List<object> messages = [];
        _system.EventStream.Subscribe(_system.ActorOf(Props.Create(() => new DeadLetterRecorder(messages))), typeof(DeadLetter));
        return messages;
    }

    /// <summary>Makes the hub actor throw.</summary>
    public void Fail()
    {
        Time.AllowException<NullReferenceException>();
        _system.ActorSelection("/user/hub").Tell(new HubProtocol.Ended(null!, "planted"), ActorRefs.NoSender);
        Time.RunUntilIdle();
    }

    public void Dispose()
    {
        Time.Terminate();
    }

    private sealed class DeadLetterRecorder : ReceiveActor
    {
        public DeadLetterRecorder(List<object> messages) => Receive<DeadLetter>(letter => messages.Add(letter.Message));
    }
}

/// <summary>A client of a <see cref="VirtualHub"/>, and its socket.</summary>
public sealed class VirtualClient : IHubSocket
{
    private readonly VirtualHub _hub;

    public VirtualClient(string id, VirtualHub hub, string? address = null)
    {
        Id = id;
        RemoteAddress = address;
        _hub = hub;
        Session = hub.Desk is { } desk
            ? hub.Gate.Open(id, this, hub.Gate.TryConnect(address, id).Lease!, new(desk, new(PeerId.Parse(id), address), hub.AdmittedUntil))
            : hub.Gate.Open(id, this);
    }

    public string Id { get; }

    internal IHubSession Session { get; }

    public List<string> Frames { get; } = [];

    public int Pings { get; private set; }

    public (int Code, string Reason)? Closed { get; private set; }

    /// <summary>Whether it refuses frames, like a client that does not read.</summary>
    public bool IsFull { get; set; }

    /// <summary>Whether it answers every ping, as a live client does.</summary>
    public bool AnswersPings { get; set; } = true;

    public string? RemoteAddress { get; }

    public long PendingBytes => 0;

    public IEnumerable<JObject> Of(string type) => Frames.Select(JObject.Parse).Where(frame => (string?)frame["type"] == type);

    public Task SendText(string text)
    {
        Task taken = Session.OnMessageAsync(Encoding.UTF8.GetBytes(text), isBinary: false).AsTask();
        _hub.Time.RunUntilIdle();
        return taken;
    }

    public void Announce(string network, string moreData = "") =>
        _ = SendText($$$"""{"type":"announce","data":{"peerId":"{{{Id}}}"{{{moreData}}}},"networkName":"{{{network}}}"}""");

    public void Offer(VirtualClient target, string network) =>
        _ = SendText($$$"""{"type":"offer","data":{"type":"offer","sdp":"v=0"},"networkName":"{{{network}}}","targetPeerId":"{{{target.Id}}}"}""");

    /// <summary>Breaks the connection.</summary>
    public void Break()
    {
        Session.OnClosed(null, "disconnected");
        _hub.Time.RunUntilIdle();
    }

    public SendOutcome TrySend(ReadOnlyMemory<byte> utf8)
    {
        if (Closed is not null)
            return SendOutcome.Closed;
        if (IsFull)
            return SendOutcome.Full;
        Frames.Add(Encoding.UTF8.GetString(utf8.Span));
        return SendOutcome.Sent;
    }

    public void Ping()
    {
        Pings++;
        if (AnswersPings)
            Session.OnActivity();
    }

    public void Close(int code, string reason) => Closed ??= (code, reason);
}
