using System.Globalization;
using System.Text;

namespace PeerPigeon.Tests;

/// <summary>JSON texts at and beyond the limits, which ordinary tests do not send.</summary>
internal static class Oddities
{
    /// <summary>JSON-escaped string fragments without quotes, from which longer strings are built.</summary>
    private static readonly string[] Pieces =
    [
        "", " ", "a", "\\u0000", "\\u001b[2J", "\\n", "\\ud800", "\\udc00", "\\ud83d\\udd4a", "🕊", "𝒳", "\u0080", "\u009b31m", "\u009f", "\u007f",
        "\u202e", "\u2028", "\ufeff", "\uffff",
        "e\u0301", "\\\\", "\\\"", "/", ":", "%", "..", "<b>", "null", "undefined", "__proto__",
    ];

    private static readonly string[] Numbers =
    [
        "0", "-0", "-1", "0.5", "-0.5", "1e0", "1E+2", "9007199254740991", "9007199254740992", "-9007199254740993", "9223372036854775808",
        "123456789012345678901234567890",
        "1e308", "1e309", "1e400", "-1e400", "1e-400", "0.1e1",
    ];

    private static readonly string[] Words = ["true", "false", "null", "[]", "{}", "[null]", "{\"a\":1}", "{\"\":\"\"}"];

    /// <summary>Nesting depths around the frame limit, around the parser limit, and far beyond.</summary>
    public static IReadOnlyList<int> Depths { get; } = [1, .. Enumerable.Range(26, 9), .. Enumerable.Range(60, 11), 1000];

    /// <summary>Each odd scalar, each odd string alone and between letters, and small containers.</summary>
    public static IEnumerable<string> Values() =>
        [.. Numbers, .. Words, .. Pieces.Select(piece => $"\"{piece}\""), .. Pieces.Select(piece => $"\"a{piece}z\"")];

    /// <summary>Arrays in arrays, or objects in objects.</summary>
    public static string Nested(int depth, bool objects) => objects
        ? string.Concat(Enumerable.Repeat("{\"a\":", depth - 1)) + "{}" + new string('}', depth - 1)
        : new string('[', depth) + new string(']', depth);

    /// <summary>Texts that are not valid JSON.</summary>
    public static IEnumerable<byte[]> Broken() =>
    [
        .. ((string[])[
            "", " ", "{", "[", "\"", "\"\\ud8\"", "\"\n\"", "nul", "01", "+1", "1.", ".5", "NaN", "Infinity", "{}{}", "{} x", "[1,]", "{\"a\":1,}",
            "{a:1}", "'a'", "/**/{}", "\ufeff{}", "\0", "\u009b"]).Select(Encoding.UTF8.GetBytes),
        [0xff], [0xc0, 0x80], [.. "\"\u00ed"u8[..1], 0xed, 0xa0, 0x80, (byte)'"'], [(byte)'"', 0xf0, 0x9f, (byte)'"'],
    ];

    /// <summary>A random value built from all of these.</summary>
    public static string Any(Random random, int levels = 4) => random.Next(levels > 0 ? 6 : 3) switch
    {
        0 => Numbers[random.Next(Numbers.Length)],
        1 => Words[random.Next(Words.Length)],
        2 => Text(random),
        3 => $"[{string.Join(',', Enumerable.Range(0, random.Next(5)).Select(_ => Any(random, levels - 1)))}]",
        4 => $"{{{string.Join(',', Enumerable.Range(0, random.Next(5)).Select(i => string.Create(CultureInfo.InvariantCulture, $"\"{i}{Text(random)[1..]}:{Any(random, levels - 1)}")))}}}",
        _ => string.Create(CultureInfo.InvariantCulture, $"{random.NextInt64(long.MinValue, long.MaxValue)}"),
    };

    private static string Text(Random random) =>
        $"\"{string.Concat(Enumerable.Range(0, random.Next(6)).Select(_ => Pieces[random.Next(Pieces.Length)]))}\"";
}
