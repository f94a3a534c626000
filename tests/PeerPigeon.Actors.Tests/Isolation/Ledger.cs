using System.Globalization;
using System.Text.RegularExpressions;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests.Isolation;

internal enum Rule
{
    /// <summary>No value appears in another network, unless its sender asked for that.</summary>
    Isolated,

    /// <summary>No message enters "global" after fallback has been forbidden.</summary>
    Strict,

    /// <summary>A watcher ends up with what a read gives.</summary>
    Watched,

    /// <summary>Whatever a call accepted is delivered, still waiting, or reported as lost.</summary>
    Accounted,
}

/// <summary>Issues the marks, judges where they appear, and collects the first violation of each kind.</summary>
internal sealed partial class Ledger(TimeProvider time, TextWriter? trace)
{
    private readonly HashSet<(Rule, string)> _kinds = [];

    public List<Mark> Marks { get; } = [];

    public List<string> Violations { get; } = [];

    public DateTimeOffset Now => time.GetUtcNow();

    [GeneratedRegex(@"~(?<number>\d+)~", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Marked { get; }

    public Mark Issue(Feature feature, Application sender)
    {
        Marks.Add(new(Marks.Count, feature, sender, Now));
        return Marks[^1];
    }

    public IEnumerable<Mark> MarksIn(string text) =>
        Marked.Matches(text).Select(match => Marks[int.Parse(match.Groups["number"].ValueSpan, CultureInfo.InvariantCulture)]);

    /// <summary>A text has appeared in a network: at an application, or else on a link.</summary>
    public void See(string text, NetworkName network, string place, Application? observer)
    {
        foreach (Mark mark in MarksIn(text))
        {
            if (observer is not null)
                mark.SeenBy.Add(observer);
            if (network != mark.Home && network.IsGlobal && mark.Prohibition is not null && mark.Prohibition == mark.Sender.Prohibition)
                Fail(Rule.Strict, place, $"{mark} entered 'global' at {observer}");
            else if ((network != mark.Home && !(network.IsGlobal && mark.MayEnterGlobal)) || (mark.Network ??= network) != network)
                Fail(Rule.Isolated, place, $"{mark} appeared in '{network}' at {observer}");
        }
    }

    public void Require(bool isTrue, Rule rule, string kind, object detail)
    {
        if (!isTrue)
            Fail(rule, kind, detail);
    }

    public void Fail(Rule rule, string kind, object detail)
    {
        Trace($"violates {rule} ({kind}): {detail}");
        if (_kinds.Add((rule, kind)))
            Violations.Add($"{Now:mm:ss.fff} violates {rule} ({kind}): {detail}");
    }

    public void Trace(string line) => trace?.WriteLine($"{Now:mm:ss.fff} {line}");
}
