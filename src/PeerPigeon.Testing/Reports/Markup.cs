using System.Globalization;
using System.Text;
using System.Xml;
using System.Xml.Linq;

namespace PeerPigeon.TestKit;

/// <summary>Builds the HTML and XML of reports. All text is escaped, so user input never becomes markup.</summary>
internal static class Markup
{
    private const int MaxTextLength = 4000;

    /// <summary>A self-contained page with the style of all reports.</summary>
    public static string Page(string title, params IEnumerable<object?> body)
    {
        using StreamReader style = new(typeof(Markup).Assembly.GetManifestResourceStream("report.css")!);
        XElement head = new(
            "head",
            Element("meta", At("charset", "utf-8")),
            Element("meta", At("name", "viewport"), At("content", "width=device-width, initial-scale=1")),
            Element("title", title),
            new XElement("style", style.ReadToEnd()));
        return "<!DOCTYPE html>\n" + new XElement("html", At("lang", "en"), head, Element("body", body)).ToString(SaveOptions.DisableFormatting);
    }

    public static XElement Table(IEnumerable<string> titles, IEnumerable<XElement> rows)
    {
        XElement head = Element("thead", Element("tr", titles.Select(title => Element("th", title))));
        return Element("div", Class("wide"), Element("table", head, Element("tbody", rows)));
    }

    /// <summary>An entry of a legend: a bar of one colour, and its meaning.</summary>
    public static XElement Sample(string color, string text) => Element("span", Element("i", Class(color), ""), text);

    /// <param name="content">Texts, attributes, elements, and lists of these two.</param>
    public static XElement Element(string name, params IEnumerable<object?> content) =>
        new(name, content.Select(part => part is string text ? Text(text) : part));

    /// <summary>Escaped text that keeps its line feeds.</summary>
    public static XText Lines(IEnumerable<string> lines) => new(string.Join('\n', lines.Select(Text)));

    public static XAttribute At(string name, string value) => new(name, Text(value));

    public static XAttribute At(string name, IFormattable value) => new(name, value.ToString(null, CultureInfo.InvariantCulture));

    public static XAttribute Class(string value) => new("class", value);

    /// <summary>Escapes invisible characters and those that XML forbids.</summary>
    public static string Text(string text)
    {
        string shown = text.Length <= MaxTextLength ? text : string.Concat(text.AsSpan(0, MaxTextLength), "…");
        StringBuilder safe = new(shown.Length);
        for (var index = 0; index < shown.Length; index++)
        {
            char c = shown[index];
            if (XmlConvert.IsXmlChar(c) && !IsInvisible(c))
                safe.Append(c);
            else if (index + 1 < shown.Length && XmlConvert.IsXmlSurrogatePair(shown[index + 1], c))
                safe.Append(c).Append(shown[++index]);
            else
                safe.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
        }

        return safe.ToString();
    }

    // Control characters, and those that change the direction of the text.
    private static bool IsInvisible(char c) =>
        char.IsControl(c) || c is '\u061c' or '\u200e' or '\u200f' or (>= '\u2028' and <= '\u202e') or (>= '\u2066' and <= '\u2069');
}
