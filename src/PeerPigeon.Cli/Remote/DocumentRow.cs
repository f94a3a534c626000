using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Terminal;

namespace PeerPigeon.Cli.Remote;

/// <summary>Formats a document, or a document change, as one line. The name is the last column because it may be long.</summary>
internal static class DocumentRow
{
    // Timestamps are clamped to this, so that any value can be displayed.
    private static readonly long MaxTimestamp = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>The header row.</summary>
    public static string Header { get; } = Row("space", "written", "size", "read", "name");

    public static string Of(DocumentInfoBody document) => Row(
        NodeText.Of(document.Space),
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(document.Timestamp, 0, MaxTimestamp))
            .ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture),
        ProgressText.Bytes(document.Bytes),
        Readable(document),
        NodeText.Of(document.Name));

    /// <param name="isClipped">Whether a long value is cut, as on a terminal.</param>
    public static string OfChange(JObject change, bool isClipped)
    {
        string name = NodeJson.Text(change["name"]);
        if (NodeJson.Flag(change["isDeleted"]))
            return $"{name} deleted";
        if (change["document"] is not JObject document)
            return $"{name} changed, not readable by this peer";
        string value = JsonText.Of(document["value"] ?? JValue.CreateNull());
        return $"{name} = {(isClipped ? Printable.Of(value) : value)}";
    }

    private static string Readable(DocumentInfoBody document) => document switch
    {
        { IsReadable: true } => "yes",
        _ when document.Arrived < document.Bytes => string.Create(CultureInfo.InvariantCulture, $"{100 * document.Arrived / document.Bytes}%"),
        _ => "no",
    };

    private static string Row(string space, string written, string size, string read, string name) =>
        $"{space,-7}  {written,-16}  {size,9}  {read,-4}  {name}";
}
