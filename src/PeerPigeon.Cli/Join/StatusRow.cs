using System.Globalization;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Core;

namespace PeerPigeon.Cli.Join;

/// <summary>Formats a peer's status as one row: network, fallback state, links and hub.</summary>
internal static class StatusRow
{
    public static string Of(MeshStatus status, DateTimeOffset now, TimeZoneInfo zone, int room, AnsiColors colors)
    {
        string links = status.ConnectedCount == 1 ? "1 link" : $"{status.ConnectedCount} links";
        string hub = status.Connected ? "hub connected"
            : status.Hub.IsOwnAddress ? "waiting for others"
            : status is { IsActive: true, IsLanOnly: true } ? "LAN only"
            : status.IsActive ? "connecting to the hub"
            : "disconnected, use /connect";
        if (!status.UnreachablePeers.IsEmpty)
            links += $", {status.UnreachablePeers.Length} unreachable";
        string self = MemberNames.Label(status.PeerId, status.Name);
        var text = $"{self}  {Where(status, now, zone)}  ·  {links}, {status.DiscoveredCount} known  ·  {hub}";
        if (TextWidth.Of(text) > room)
            text = $"{Printable.Of(status.NetworkName.Value)}  ·  {links}  ·  {hub}";
        string clipped = TextWidth.Clip(text, room);
        return !status.IsActive ? colors.Fault(clipped)
            : status is { Connected: false, IsLanOnly: false } || status.IsInFallbackMode ? colors.Warning(clipped)
            : colors.Dim(clipped);
    }

    private static string Where(MeshStatus status, DateTimeOffset now, TimeZoneInfo zone)
    {
        string home = Printable.Of(status.OriginalNetworkName.Value), here = Printable.Of(status.NetworkName.Value);
        string next = status.Fallback.NextCheck is { } at && DateTimeOffset.FromUnixTimeMilliseconds(at) - now is var wait && wait > TimeSpan.Zero
            ? ProgressText.Time(wait)
            : "";
        string why = status.Fallback.UnreachableHomePeers > 0 ? "cannot be reached" : "is empty";
        return status.Fallback.State switch
        {
            FallbackPhase.Thin when status.AllowGlobalFallback => $"{here}, alone{(next.Length > 0 ? $"; fallback in {next}" : "")}",
            FallbackPhase.Thin => $"{here}, alone",
            FallbackPhase.Fallback => $"in {here}{Since(status, zone)}, because {home} {why}{(next.Length > 0 ? $"; next check in {next}" : "")}",
            FallbackPhase.Returning => $"in {here}, returning to {home}{(next.Length > 0 ? $" in {next}" : "")}",
            _ => here,
        };
    }

    private static string Since(MeshStatus status, TimeZoneInfo zone) => status.Fallback.Since is { } since
        ? $" since {TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(since), zone).ToString("HH:mm", CultureInfo.InvariantCulture)}"
        : "";
}
