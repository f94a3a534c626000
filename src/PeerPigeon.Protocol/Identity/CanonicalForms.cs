using System.Globalization;

namespace PeerPigeon.Protocol;

/// <summary>The Unicode data that <see cref="ComposedForm"/> needs. It is loaded when the first text needs it.</summary>
internal static class CanonicalForms
{
    private static readonly Dictionary<int, int> Classes = [];
    private static readonly Dictionary<int, int[]> Parts = [];
    private static readonly Dictionary<(int First, int Second), int> Composites = [];

    static CanonicalForms()
    {
        using StreamReader table = new(typeof(CanonicalForms).Assembly.GetManifestResourceStream("CanonicalForms.txt")!);
        while (table.ReadLine() is { } line)
        {
            foreach (string entry in line.StartsWith('#') ? [] : line.Split(' '))
                Add(entry);
        }
    }

    /// <summary>The canonical combining class, which is 0 for a base character.</summary>
    public static int ClassOf(int code) => Classes.GetValueOrDefault(code);

    /// <summary>One step of the canonical decomposition, or null.</summary>
    public static int[]? PartsOf(int code) => Parts.GetValueOrDefault(code);

    public static int? CompositeOf(int first, int second) => Composites.TryGetValue((first, second), out int code) ? code : null;

    private static void Add(string entry)
    {
        int[] numbers = Array.ConvertAll(
            entry.Split('-', ':', '=', '>', '+'), number => int.Parse(number, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture));
        if (entry.Contains(':'))
        {
            for (int code = numbers[0]; code <= numbers[1]; code++)
                Classes[code] = numbers[2];
            return;
        }

        Parts[numbers[0]] = numbers[1..];
        if (entry.Contains('='))
            Composites[(numbers[1], numbers[2])] = numbers[0];
    }
}
