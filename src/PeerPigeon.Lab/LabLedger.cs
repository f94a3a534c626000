using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab;

/// <summary>
/// Tracks every message that the lab sends and the peers that receive it. Detects duplicate deliveries and deliveries in the wrong network.
/// </summary>
internal sealed class LabLedger(LabPlan plan)
{
    /// <summary>The maximum number of messages; each needs about a hundred bytes per receiver.</summary>
    public const int MaxLines = 200_000;

    private const int MostShown = 20;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Line> _lines = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LabPeer> _peers = plan.Peers.ToDictionary(peer => peer.Name, StringComparer.Ordinal);

    /// <summary>The number of messages sent, and the number of deliveries.</summary>
    public (int Said, int Heard) Totals
    {
        get
        {
            lock (_gate)
                return (_lines.Count, _lines.Values.Sum(line => line.Hearers.Count));
        }
    }

    /// <summary>Registers a message before it is sent. Its text must be unique.</summary>
    /// <exception cref="LabFault">There are too many messages.</exception>
    public void Begin(string text, string from)
    {
        lock (_gate)
        {
            if (_lines.Count >= MaxLines)
                throw new LabFault($"more than {MaxLines} lines were said; say less, or less often");
            _lines.Add(text, new(from));
        }
    }

    /// <summary>Records the network in which the sender accepted the message.</summary>
    public void Accept(string text, string network)
    {
        lock (_gate)
            _lines[text].Network = network;
    }

    /// <summary>
    /// Creates the handler for one process's <c>message</c> events. Duplicates count per handler, because a restarted peer may receive a message
    /// again.
    /// </summary>
    public Action<JObject> Ear(string name)
    {
        HashSet<string> heard = new(StringComparer.Ordinal);
        return message => Hear(name, heard, message);
    }

    /// <summary>The number of these messages that at least one of the named peers received.</summary>
    public int Heard(IEnumerable<string> texts, params IReadOnlyCollection<string> by)
    {
        lock (_gate)
            return texts.Count(text => _lines[text].Hearers.Exists(hearer => by.Contains(hearer.By)));
    }

    /// <summary>Describes the first violations of the delivery invariants.</summary>
    public IReadOnlyList<string> Violations()
    {
        lock (_gate)
            return [.. _lines.SelectMany(line => Violations(line.Key, line.Value)).Take(MostShown)];
    }

    // Messages that the lab did not send are ignored.
    private void Hear(string name, HashSet<string> heard, JObject message)
    {
        lock (_gate)
        {
            if (message["content"] is JValue { Value: string text } && _lines.TryGetValue(text, out Line? line))
                line.Hearers.Add((name, (string)message["networkName"]!, IsAgain: !heard.Add(text)));
        }
    }

    private IEnumerable<string> Violations(string text, Line line)
    {
        foreach ((string by, string network, bool isAgain) in line.Hearers)
        {
            LabPeer hearer = _peers[by];
            if (isAgain)
                yield return $"{by} heard '{text}' of {line.From} more than once";
            if (line.Network is { } said && said != network && !plan.CarriesOver)
                yield return $"'{text}' of {line.From} was said in {said}, and {by} heard it in {network}";
            if (network != hearer.Network.Value && (hearer.IsStrict || network != NetworkName.Global.Value))
                yield return $"'{text}' of {line.From} reached {by} of {hearer.Network} in {network}";
        }
    }

    private sealed class Line(string from)
    {
        public string From => from;

        /// <summary>The network that it was sent in; null if the sender refused it or did not reply.</summary>
        public string? Network { get; set; }

        public List<(string By, string Network, bool IsAgain)> Hearers { get; } = [];
    }
}
