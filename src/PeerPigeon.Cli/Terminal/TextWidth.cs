using System.Globalization;
using System.Text;
using Spectre.Console;

namespace PeerPigeon.Cli.Terminal;

/// <summary>Measures and clips text by its width in terminal columns.</summary>
internal static class TextWidth
{
    /// <summary>Columns of a whole text.</summary>
    public static int Of(string text)
    {
        int cells = 0;
        for (var i = 0; i < text.Length;)
        {
            int length = StringInfo.GetNextTextElementLength(text, i);
            cells += OfElement(text.AsSpan(i, length));
            i += length;
        }

        return cells;
    }

    /// <summary>The width of one grapheme cluster, which is that of its first character.</summary>
    public static int OfElement(ReadOnlySpan<char> element)
    {
        Rune.DecodeFromUtf16(element, out Rune first, out _);
        return Math.Max(1, first.ToString().GetCellWidth());
    }

    /// <summary>As much of a text as fits, with an ellipsis where something is left out.</summary>
    public static string Clip(string text, int room)
    {
        if (Of(text) <= room)
            return text;
        int cells = 0, i = 0;
        while (i < text.Length)
        {
            int length = StringInfo.GetNextTextElementLength(text, i);
            cells += OfElement(text.AsSpan(i, length));
            if (cells > room - 1)
                break;
            i += length;
        }

        return room < 1 ? "" : text[..i] + "…";
    }
}
