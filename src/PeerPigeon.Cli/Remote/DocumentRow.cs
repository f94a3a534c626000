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

    public static string Of(JObject document) => Row(
        NodeJson.Text(document["space"]),
        DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(NodeJson.Number(document["timestamp"]) ?? 0, 0, MaxTimestamp))
            .ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture),
        ProgressText.Bytes(NodeJson.Number(document["bytes"]) ?? 0),
        Readable(document),
        NodeJson.Text(document["name"]));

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

    private static string Readable(JObject document) => NodeJson.Flag(document["isReadable"]) ? "yes"
        : NodeJson.Number(document["arrived"]) is { } arrived && NodeJson.Number(document["bytes"]) is { } all && arrived < all
            ? string.Create(CultureInfo.InvariantCulture, $"{100 * arrived / all}%")
        : "no";

    private static string Row(string space, string written, string size, string read, string name) =>
        $"{space,-7}  {written,-16}  {size,9}  {read,-4}  {name}";
}
