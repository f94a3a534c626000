using System.Globalization;
using System.Text.RegularExpressions;
using PeerPigeon.Protocol;

namespace PeerPigeon.TestKit;

/// <summary>Gives each process of a world a unique name, and puts those names in place of peer ids in logs and reports.</summary>
internal sealed partial class PeerNames
{
    private const int ShortIdLength = 8;

    private readonly HashSet<string> _used = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _byShortId = new(StringComparer.Ordinal);

    /// <summary>Returns the name, with a number if it is taken: replicas often share theirs.</summary>
    public string Reserve(string wanted)
    {
        string name = wanted;
        for (int number = 2; _used.Contains(name); number++)
            name = string.Create(CultureInfo.InvariantCulture, $"{wanted}-{number}");
        _used.Add(name);
        return name;
    }

    public void Assign(PeerId id, string name) => _byShortId[id.ToString()[..ShortIdLength]] = name;

    /// <summary>Replaces the full and the abbreviated ids of this world's peers.</summary>
    public string Replace(string text) => Ids.Replace(text, id => _byShortId.GetValueOrDefault(id.Value[..ShortIdLength], id.Value));

    [GeneratedRegex(@"\b[0-9a-f]{8}(?:[0-9a-f]{32})?\b", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Ids { get; }
}
