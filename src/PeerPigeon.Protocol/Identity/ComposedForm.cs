using System.Text;

namespace PeerPigeon.Protocol;

/// <summary>
/// Unicode normalization form NFC (UAX #15). <see cref="string.Normalize()"/> does nothing under <c>InvariantGlobalization</c>, and members must
/// agree on the result however their hosts are configured.
/// </summary>
internal static class ComposedForm
{
    // No character below the first combining mark changes, or changes the one before it.
    private const char FirstAffected = '\u0300';

    // The limit of the Stream-Safe Text Format. It keeps the sorting of a hostile run of marks linear.
    private const int MaxMarks = 30;

    // Hangul syllables are composed arithmetically, from a leading consonant, a vowel and an optional trailing consonant.
    private const int Syllables = 0xac00, Leads = 0x1100, Vowels = 0x1161, Trails = 0x11a7, LeadCount = 19, VowelCount = 21, TrailCount = 28;

    /// <summary>Compares texts by their normalized form.</summary>
    public static IEqualityComparer<string?> Comparer { get; } =
        EqualityComparer<string?>.Create(AreEquivalent, static text => Normalize(text ?? "").GetHashCode(StringComparison.Ordinal));

    public static bool AreEquivalent(string? one, string? other) =>
        one == other || (one is not null && other is not null && Normalize(one) == Normalize(other));

    /// <summary>Returns the text in NFC. ASCII and Latin text that needs no change costs one vectorized scan, and no allocation.</summary>
    public static string Normalize(string text) => IsUnaffected(text) ? text : Compose(text);

    /// <inheritdoc cref="Normalize(string)" />
    public static ReadOnlySpan<char> Normalize(ReadOnlySpan<char> text) => IsUnaffected(text) ? text : Compose(text);

    /// <summary>Whether NFC has another character in place of this one, or of this one and that before it.</summary>
    public static bool Rewrites(char before, char character) => character >= FirstAffected && !char.IsSurrogate(character)
        && (Compose([character]) != character.ToString() || Composite(before, character) is not null);

    private static bool IsUnaffected(ReadOnlySpan<char> text) => !text.ContainsAnyInRange(FirstAffected, char.MaxValue);

    private static string Compose(ReadOnlySpan<char> text)
    {
        List<int> codes = new(text.Length);
        foreach (Rune rune in text.EnumerateRunes())
            AddDecomposed(codes, rune.Value);

        int length = 0, starter = -1;
        for (var i = 0; i < codes.Count; i++)
        {
            int code = codes[i], order = CanonicalForms.ClassOf(code);
            bool isBlocked = starter < 0 || (starter < length - 1 && CanonicalForms.ClassOf(codes[length - 1]) >= order);
            if (!isBlocked && Composite(codes[starter], code) is { } composite)
            {
                codes[starter] = composite;
                continue;
            }

            starter = order == 0 ? length : starter;
            codes[length++] = code;
        }

        return string.Concat(codes.Take(length).Select(char.ConvertFromUtf32));
    }

    // Keeps each run of combining marks sorted by class. Hangul syllables stay whole, because composition would only restore them.
    private static void AddDecomposed(List<int> codes, int code)
    {
        if (CanonicalForms.PartsOf(code) is { } parts)
        {
            foreach (int part in parts)
                AddDecomposed(codes, part);
            return;
        }

        int place = codes.Count, order = CanonicalForms.ClassOf(code);
        while (order > 0 && place > Math.Max(0, codes.Count - MaxMarks) && CanonicalForms.ClassOf(codes[place - 1]) > order)
            place--;
        codes.Insert(place, code);
    }

    private static int? Composite(int first, int second) => (first, second) switch
    {
        ( >= Leads and < Leads + LeadCount, >= Vowels and < Vowels + VowelCount) =>
            Syllables + ((((first - Leads) * VowelCount) + (second - Vowels)) * TrailCount),
        ( >= Syllables and < Syllables + (LeadCount * VowelCount * TrailCount), > Trails and < Trails + TrailCount) =>
            (first - Syllables) % TrailCount == 0 ? first + (second - Trails) : null,
        _ => CanonicalForms.CompositeOf(first, second),
    };
}
