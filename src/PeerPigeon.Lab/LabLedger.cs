using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Lab;

/// <summary>
/// Every line that the lab had said, and who heard it: nobody twice, and nobody in another network than the one that it was said in.
/// </summary>
internal sealed class LabLedger(LabPlan plan)
{
    /// <summary>Lines of one lab at most; each takes some hundred bytes for each who hears it.</summary>
    public const int MaxLines = 200_000;

    private const int MostShown = 20;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Line> _lines = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LabPeer> _peers = plan.Peers.ToDictionary(peer => peer.Name, StringComparer.Ordinal);

    /// <summary>Lines said, and the times that one was heard.</summary>
    public (int Said, int Heard) Totals
    {
        get
        {
            lock (_gate)
                return (_lines.Count, _lines.Values.Sum(line => line.Hearers.Count));
        }
    }

    /// <summary>A line is about to be said; no other one is the same.</summary>
    /// <exception cref="LabFault">Too many were said.</exception>
    public void Begin(string text, string from)
    {
        lock (_gate)
        {
            if (_lines.Count >= MaxLines)
                throw new LabFault($"more than {MaxLines} lines were said; say less, or less often");
            _lines.Add(text, new(from));
        }
    }

    /// <summary>It was accepted, in this network.</summary>
    public void Accept(string text, string network)
    {
        lock (_gate)
            _lines[text].Network = network;
    }

    /// <summary>What one process is to tell of every message that it hears. Who is started again may hear again, and has another ear.</summary>
    public Action<JObject> Ear(string name)
    {
        HashSet<string> heard = new(StringComparer.Ordinal);
        return message => Hear(name, heard, message);
    }

    /// <summary>How many of these lines at least one of the named heard.</summary>
    public int Heard(IEnumerable<string> texts, params IReadOnlyCollection<string> by)
    {
        lock (_gate)
            return texts.Count(text => _lines[text].Hearers.Exists(hearer => by.Contains(hearer.By)));
    }

    /// <summary>What must never be, the first of it.</summary>
    public IReadOnlyList<string> Violations()
    {
        lock (_gate)
            return [.. _lines.SelectMany(line => Violations(line.Key, line.Value)).Take(MostShown)];
    }

    // What the lab did not have said is none of its business.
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

        /// <summary>Where it was said; null: it was not accepted, or nobody answered.</summary>
        public string? Network { get; set; }

        public List<(string By, string Network, bool IsAgain)> Hearers { get; } = [];
    }
}
