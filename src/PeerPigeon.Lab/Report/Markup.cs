using System.Globalization;
using System.Text;
using System.Xml;
using System.Xml.Linq;

namespace PeerPigeon.Lab.Report;

/// <summary>Builds HTML and XML elements. All text is escaped, so user input never becomes markup.</summary>
internal static class Markup
{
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
        string printable = Printable.Of(text);
        StringBuilder safe = new(printable.Length);
        for (var index = 0; index < printable.Length; index++)
        {
            char c = printable[index];
            if (XmlConvert.IsXmlChar(c))
                safe.Append(c);
            else if (index + 1 < printable.Length && XmlConvert.IsXmlSurrogatePair(printable[index + 1], c))
                safe.Append(c).Append(printable[++index]);
            else
                safe.Append(CultureInfo.InvariantCulture, $"\\u{(int)c:x4}");
        }

        return safe.ToString();
    }
}
