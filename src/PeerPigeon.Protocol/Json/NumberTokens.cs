using System.Globalization;
using System.Numerics;
using System.Text;
using Newtonsoft.Json.Linq;

namespace PeerPigeon.Protocol;

/// <summary>Converts between number literals and tokens without changing the value.</summary>
internal static class NumberTokens
{
    // Parsing digits into a BigInteger costs more than linear time.
    private const int MaxIntegerDigits = 1024;

    private static ReadOnlySpan<byte> DecimalSuffix => "e0"u8;

    /// <summary>An integer, a double if JavaScript would write it so, else a decimal, else a double that remembers its literal.</summary>
    public static JValue Read(ReadOnlySpan<byte> text)
    {
        if (!text.ContainsAny(".eE"u8) && text.Length <= MaxIntegerDigits)
        {
            return long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long integer)
                ? new(integer)
                : new(BigInteger.Parse(Encoding.ASCII.GetString(text), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture));
        }

        double nearest = JsonNumber.ToDouble(text);
        if (NumberLiteral.IsStable(text))
            return new(nearest);
        bool fits = NumberLiteral.FitsDouble(text), hasExponent = text.ContainsAny("eE"u8) && !text.EndsWith(DecimalSuffix);
        if (!(fits && hasExponent) && NumberLiteral.TryDecimal(text, out decimal exact))
            return new(exact);
        var token = new JValue(nearest);
        if (!fits)
            token.AddAnnotation(new Literal(Encoding.ASCII.GetString(text), nearest));
        return token;
    }

    /// <summary>The digits of a decimal, in a spelling that reads back as the same decimal.</summary>
    public static byte[] Write(decimal value)
    {
        // A double of -0.0 is read as such a decimal, whose ToString drops the sign.
        if (value == 0 && decimal.IsNegative(value))
            return [(byte)'-', .. Write(decimal.Abs(value))];

        // 25000000.12345678 would read back as a double, and .NET converts only 15 digits of a double to a decimal.
        byte[] text = Encoding.ASCII.GetBytes(value.ToString(CultureInfo.InvariantCulture));
        return value.Scale > 0 && NumberLiteral.IsStable(text) && (decimal)JsonNumber.ToDouble(text) != value ? [.. text, .. DecimalSuffix] : text;
    }

    /// <summary>The literal of a number that no .NET type holds; null for other tokens, and once the application has assigned a value.</summary>
    public static string? LiteralOf(JValue token) =>
        token.Annotation<Literal>() is { } literal && literal.Nearest.Equals(token.Value) ? literal.Text : null;

    /// <summary>A token annotation with the exact text of a number and the double it was rounded to.</summary>
    private sealed record Literal(string Text, double Nearest);
}
