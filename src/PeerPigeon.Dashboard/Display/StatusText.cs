using System.Globalization;
using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Display;

/// <summary>Formats a peer's status, times and sizes for display.</summary>
internal static class StatusText
{
    /// <summary>One or two sentences: where the peer is, since when, why, and what comes next.</summary>
    /// <param name="zone">The time zone for display.</param>
    public static string Of(MeshStatus status, DateTimeOffset now, TimeZoneInfo zone)
    {
        string home = status.OriginalNetworkName.Value, active = status.NetworkName.Value;
        if (!status.IsActive)
            return $"Not connected. Home is {home}.";
        string since = status.Fallback.Since is { } at ? $" since {Clock(at, zone)}" : "";
        string next = status.Fallback.NextCheck is { } check ? In(check, now) : "";
        string why = status.Fallback.UnreachableHomePeers is > 0 and var unreachable
            ? $"{home} has {Count(unreachable, "peer")} that cannot be reached"
            : $"{home} is empty";
        return status.Fallback.State switch
        {
            FallbackPhase.Fallback when status.IsInFallbackMode => $"In {active}{since}, because {why}; {(next.Length > 0 ? $"checking again {next}" : $"returning as soon as {home} has peers")}.",
            FallbackPhase.Fallback => $"Falling back to global, because {why}.",
            FallbackPhase.Returning => $"In {active}; {home} has peers again{(next.Length > 0 ? $", returning {next}" : ", returning")}.",
            FallbackPhase.Thin when status.Fallback.UnreachableHomePeers > 0 => $"Without a link{since}: {why}.",
            FallbackPhase.Thin when status is { OriginalNetworkName.IsGlobal: true, Hub.Connected: true } => $"Alone in {home}{since}.",
            FallbackPhase.Thin when !status.AllowGlobalFallback => $"Alone in {home}{since}. Fallback is off, so this peer waits here.",
            FallbackPhase.Thin when status is { Hub.Connected: false, LanPeerCount: null } => $"Alone in {home}{since}. The hub cannot be reached, so other peers cannot be discovered.",
            FallbackPhase.Thin when !status.Hub.Connected => $"Alone in {home}{since}. The hub cannot be reached, so only peers in the LAN are found.",
            FallbackPhase.Thin => $"Alone in {home}{since}{(next.Length > 0 ? $"; falling back to global {next}, unless a peer joins" : "")}.",
            _ => $"At home in {home}{since}{(status.ConnectedCount == 0 ? ", looking for peers" : "")}.",
        };
    }

    /// <summary>Whether the global network is used, in a word or two.</summary>
    public static string Fallback(MeshStatus status) => status.Fallback.State switch
    {
        _ when status.OriginalNetworkName.IsGlobal => "does not apply",
        _ when !status.AllowGlobalFallback => "off",
        _ when !status.IsActive => "allowed",
        FallbackPhase.Home => "not needed",
        FallbackPhase.Thin => status is { Hub.Connected: true, Fallback.NextCheck: not null } ? "about to begin" : "allowed",
        FallbackPhase.Fallback => "in use",
        _ => "about to end",
    };

    /// <summary>A network's name with invisible characters escaped, so that different names never look alike.</summary>
    public static string Name(string network) => NetworkName.TryParse(network, out NetworkName name, out _) ? NameSpelling.Visible(name) : network;

    /// <summary>Describes the effect of the fallback setting.</summary>
    public static string FallbackHint(MeshStatus status) => status.OriginalNetworkName.Value is var home && status.OriginalNetworkName.IsGlobal
        ? "The home network is global, so fallback does not apply."
        : status.AllowGlobalFallback ? $"When {home} has no other peers, this peer falls back to global and returns automatically."
        : $"Off: when {home} has no other peers, this peer waits there.";

    /// <summary>The hub connection in words.</summary>
    public static string Hub(MeshStatus status) =>
        status.Hub.Connected ? "Hub connected"
        : !status.IsActive ? "Disconnected"
        : status.IsLanOnly ? "LAN only"
        : status.Hub.IsOwnAddress ? "Waiting for others"
        : status.Hub.HasRefusedToken ? "The hub refused the token"
        : "Hub unreachable, trying again";

    /// <summary>Who can read what this peer sends.</summary>
    public static string Privacy(MeshStatus status) => status.IsInFallbackMode
        ? $"The home network is {status.Privacy}. Anyone can join global, and read what is sent there."
        : $"The network is {status.Privacy}.";

    /// <summary>The offset in which times are shown.</summary>
    public static string Zone(TimeProvider time) => time.GetLocalNow().ToString("'UTC'zzz", CultureInfo.InvariantCulture);

    /// <summary>The size of the active network, including this peer. Legacy peers are not members, so only links and the hub show them.</summary>
    public static int CountPeers(IPeerPigeonMesh mesh)
    {
        MeshStatus status = mesh.GetStatus();
        int atHub = status.IsInFallbackMode ? 0 : status.Hub.HomeCount ?? 0;
        int linked = mesh.GetPeers().Count(link => link.NetworkName == status.NetworkName);
        MeshMembers members = mesh.GetMembers();
        return Math.Max(members.NetworkName == status.NetworkName ? members.Estimate : 0, Math.Max(atHub, linked + 1));
    }

    /// <summary>A round-trip time; a dash if it is unknown.</summary>
    public static string RoundTrip(double? milliseconds) =>
        milliseconds is { } known ? string.Create(CultureInfo.InvariantCulture, $"{Math.Round(known, known < 10 ? 1 : 0)} ms") : "–";

    /// <summary>A number with its noun.</summary>
    public static string Count(long number, string one, string? many = null) =>
        string.Create(CultureInfo.InvariantCulture, $"{number:N0} {(number == 1 ? one : many ?? one + "s")}");

    /// <summary>The time of day.</summary>
    public static string Clock(DateTimeOffset at, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(at, zone).ToString("HH:mm:ss", CultureInfo.InvariantCulture);

    /// <summary>The time of day, preceded by the date if that is not today.</summary>
    public static string Moment(DateTimeOffset at, DateTimeOffset now, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(at, zone) is var there && there.Date == TimeZoneInfo.ConvertTime(now, zone).Date
            ? Clock(at, zone)
            : there.ToString("yyyy-MM-dd HH:mm", CultureInfo.InvariantCulture);

    /// <summary>How long, roughly.</summary>
    public static string Span(TimeSpan time) =>
        time.TotalSeconds < 60 ? $"{Math.Max(0, (int)time.TotalSeconds)} s"
        : time.TotalMinutes < 60 ? $"{(int)time.TotalMinutes} min"
        : time.TotalHours < 48 ? $"{(int)time.TotalHours} h {time.Minutes} min"
        : $"{(int)time.TotalDays} days";

    /// <summary>Bytes, roughly.</summary>
    public static string Bytes(long bytes) => bytes < 10_000 ? $"{bytes} B"
        : bytes < 10_000_000 ? string.Create(CultureInfo.InvariantCulture, $"{bytes / 1000.0:0.#} kB")
        : bytes < 10_000_000_000 ? string.Create(CultureInfo.InvariantCulture, $"{bytes / 1_000_000.0:0.#} MB")
        : string.Create(CultureInfo.InvariantCulture, $"{bytes / 1e9:0.#} GB");

    private static string Clock(long milliseconds, TimeZoneInfo zone) =>
        TimeZoneInfo.ConvertTime(DateTimeOffset.FromUnixTimeMilliseconds(milliseconds), zone).ToString("HH:mm", CultureInfo.InvariantCulture);

    private static string In(long milliseconds, DateTimeOffset now)
    {
        double seconds = Math.Ceiling((DateTimeOffset.FromUnixTimeMilliseconds(milliseconds) - now).TotalSeconds);
        return seconds <= 0 ? "now" : seconds < 120 ? $"in {seconds} s" : $"in {Math.Round(seconds / 60)} min";
    }
}
