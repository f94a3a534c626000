using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab;

/// <summary>
/// Tracks every message that the lab sends and the peers that receive it. Detects duplicate deliveries and deliveries in the wrong network.
/// </summary>
internal sealed class DeliveryTracker(LabPlan plan)
{
    /// <summary>The maximum number of messages; each needs about a hundred bytes per receiver.</summary>
    public const int MaxMessages = 200_000;

    private const int MaxReported = 20;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, TrackedMessage> _messages = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LabPeer> _peers = plan.Peers.ToDictionary(peer => peer.Name, StringComparer.Ordinal);

    /// <summary>The number of messages sent, and the number of deliveries.</summary>
    public (int Sent, int Received) Totals
    {
        get
        {
            lock (_gate)
                return (_messages.Count, _messages.Values.Sum(tracked => tracked.Receivers.Count));
        }
    }

    /// <summary>Registers a message before it is sent. Its text must be unique.</summary>
    /// <exception cref="LabException">There are too many messages.</exception>
    public void Begin(string text, string from)
    {
        lock (_gate)
        {
            if (_messages.Count >= MaxMessages)
                throw new LabException($"more than {MaxMessages} messages were sent; send fewer, or less often");
            _messages.Add(text, new(from));
        }
    }

    /// <summary>Records the network in which the sender accepted the message.</summary>
    public void Accept(string text, string network)
    {
        lock (_gate)
            _messages[text].Network = network;
    }

    /// <summary>
    /// Creates the handler for one process's <c>message</c> events. Duplicates count per handler, because a restarted peer may receive a message
    /// again.
    /// </summary>
    public Action<JObject> CreateHandler(string name)
    {
        HashSet<string> received = new(StringComparer.Ordinal);
        return message => OnMessage(name, received, message);
    }

    /// <summary>The number of these messages that at least one of the named peers received.</summary>
    public int Received(IEnumerable<string> texts, params IReadOnlyCollection<string> by)
    {
        lock (_gate)
            return texts.Count(text => _messages[text].Receivers.Exists(receiver => by.Contains(receiver.By)));
    }

    /// <summary>Describes the first violations of the delivery invariants.</summary>
    public IReadOnlyList<string> Violations()
    {
        lock (_gate)
            return [.. _messages.SelectMany(tracked => Violations(tracked.Key, tracked.Value)).Take(MaxReported)];
    }

    // Messages that the lab did not send are ignored.
    private void OnMessage(string name, HashSet<string> received, JObject message)
    {
        lock (_gate)
        {
            if (message["content"] is JValue { Value: string text } && _messages.TryGetValue(text, out TrackedMessage? tracked))
                tracked.Receivers.Add((name, (string)message["networkName"]!, IsDuplicate: !received.Add(text)));
        }
    }

    private IEnumerable<string> Violations(string text, TrackedMessage tracked)
    {
        foreach ((string by, string network, bool isDuplicate) in tracked.Receivers)
        {
            LabPeer receiver = _peers[by];
            if (isDuplicate)
                yield return $"{by} received '{text}' from {tracked.From} more than once";
            if (tracked.Network is { } sent && sent != network && !plan.CarriesOver)
                yield return $"'{text}' from {tracked.From} was sent in {sent}, and {by} received it in {network}";
            if (network != receiver.Network.Value && (receiver.IsStrict || network != NetworkName.Global.Value))
                yield return $"'{text}' from {tracked.From} reached {by} (home network {receiver.Network}) in {network}";
        }
    }

    private sealed class TrackedMessage(string from)
    {
        public string From => from;

        /// <summary>The network that it was sent in; null if the sender refused it or did not reply.</summary>
        public string? Network { get; set; }

        public List<(string By, string Network, bool IsDuplicate)> Receivers { get; } = [];
    }
}
