using System.Collections.Immutable;
using System.Globalization;
using System.Text.RegularExpressions;

namespace PeerPigeon.Lab.Machines;

/// <summary>Reads the line of a machine, and the <c>line</c> steps. It tracks the changes, to validate each step against its line.</summary>
internal sealed partial class LineReader(ImmutableArray<LabMachine> machines)
{
    /// <summary>The fields that describe a line.</summary>
    public static readonly string[] Fields = ["bandwidth", "delay", "jitter", "loss"];

    private const string Unlimited = "unlimited";
    private const long MinBitsPerSecond = 8_000, MaxBitsPerSecond = 1_000_000_000;
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, NetworkImpairment> _lines =
        machines.ToDictionary(machine => machine.Name, machine => machine.Impairment, StringComparer.Ordinal);

    /// <summary>Reads a line.</summary>
    /// <param name="before">Supplies the values of the fields that are absent.</param>
    public static NetworkImpairment Read(LabFileSection fields, NetworkImpairment before)
    {
        TimeSpan delay = fields.Time("delay", before.Delay, TimeSpan.Zero, MaxDelay);
        if (!fields.Has("jitter") && before.Jitter > delay)
        {
            string jitter = string.Create(CultureInfo.InvariantCulture, $"{before.Jitter.TotalMilliseconds:0.###} ms");
            throw fields.Fault("delay", $"'{Printable.Input(fields.Format("delay"))}' is less than the line's jitter of {jitter}; set jitter too");
        }

        return new(delay, fields.Time("jitter", before.Jitter, TimeSpan.Zero, delay), fields.Has("loss") ? fields.Percent("loss") : before.Loss)
        {
            BitsPerSecond = fields.Has("bandwidth") ? ReadBandwidth(fields) : before.BitsPerSecond,
        };
    }

    /// <summary>Reads the next <c>line</c> step.</summary>
    /// <param name="names">The machines that it changes.</param>
    public LabStep.ChangeLine Step(string text, LabFileSection fields, ImmutableArray<string> names)
    {
        if (!Fields.Any(fields.Has))
            throw fields.Fault($"changes nothing; add at least one of {string.Join(", ", Fields)}");
        string[] changed = [.. names.Distinct(StringComparer.Ordinal)];
        foreach (string name in changed)
            _lines[name] = Read(fields, _lines[name]);
        return new(text, [.. changed.Select(name => (name, _lines[name]))]);
    }

    private static long? ReadBandwidth(LabFileSection fields)
    {
        string text = fields.Format("bandwidth");
        if (text == Unlimited)
            return null;
        Match match = Bandwidth().Match(text);
        double factor = match.Groups["prefix"].Value switch { "k" => 1e3, "M" => 1e6, "G" => 1e9, _ => 1 };
        double bits = match.Success ? double.Parse(match.Groups["number"].Value, CultureInfo.InvariantCulture) * factor : 0;
        if (bits is >= MinBitsPerSecond and <= MaxBitsPerSecond)
            return (long)Math.Round(bits);
        throw fields.Fault(
            "bandwidth",
            $"'{Printable.Input(text)}' must be from 8 kbit/s to 1 Gbit/s; write a number with kbit/s, Mbit/s or Gbit/s, or {Unlimited}");
    }

    [GeneratedRegex(@"^(?<number>[0-9]+(\.[0-9]+)?) *(?<prefix>[kMG]?)bit/s$", RegexOptions.NonBacktracking | RegexOptions.ExplicitCapture)]
    private static partial Regex Bandwidth();
}
