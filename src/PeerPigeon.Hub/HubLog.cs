using System.Globalization;
using System.Net;
using Akka.Event;
using Microsoft.Extensions.Logging;
using PeerPigeon.Hocon;
using PeerPigeon.Transport;
using LogLevel = Akka.Event.LogLevel;

namespace PeerPigeon.Hub;

/// <summary>The log messages of a hub's actors at level Information or above. Event ids and names must stay stable.</summary>
internal static class HubLog
{
    /// <summary>Connected to a hub in <c>foreign-hubs</c>.</summary>
    public static void ForeignHubJoined(ILoggingAdapter log, Uri hub) => log.Log(
        LogLevel.InfoLevel, null, "Connected to hub {Hub}; its clients are now visible here",
        [WebSocketSignalingConnector.Describe(hub), new EventId(2002, nameof(ForeignHubJoined))]);

    /// <summary>A hub in <c>foreign-hubs</c> is unreachable; logged once per outage.</summary>
    /// <remarks>Check that hub. This hub keeps retrying.</remarks>
    public static void ForeignHubLost(ILoggingAdapter log, Uri hub, string reason) => log.Log(
        LogLevel.WarningLevel, null, "Hub {Hub} and its clients are unreachable: {Reason}; trying again",
        [WebSocketSignalingConnector.Describe(hub), reason, new EventId(2003, nameof(ForeignHubLost))]);

    /// <summary>A UDP port for STUN cannot be bound; the hub runs without it.</summary>
    /// <remarks>Free the port, or choose another with <c>--stun-listen</c>.</remarks>
    public static void StunNotBound(ILoggingAdapter log, IPEndPoint address, string reason) => log.Log(
        LogLevel.WarningLevel, null,
        "STUN cannot listen on UDP {Address}: {Reason}; fewer links will be direct. Choose another port with --stun-listen or peerpigeon.hub.stun.listen",
        [address, reason, new EventId(2004, nameof(StunNotBound))]);

    /// <summary>TURN servers are configured, but no client can qualify for their credentials.</summary>
    /// <remarks>Require a hub token, or set <c>--turn-anonymous</c>.</remarks>
    public static void TurnUnused(ILoggingAdapter log) => log.Log(
        LogLevel.WarningLevel, null,
        "No client gets the TURN servers, because this hub does not authenticate clients; require a token (--token-file), "
        + "or offer them to all clients with --turn-anonymous or peerpigeon.hub.turn.anonymous = on",
        [new EventId(2005, nameof(TurnUnused))]);

    /// <summary>The configuration has a setting that the hub does not read.</summary>
    /// <remarks>Correct or remove the setting.</remarks>
    public static void SettingUnknown(ILoggingAdapter log, UnknownSetting setting) => log.Log(
        LogLevel.WarningLevel, null, "Configuration: {Problem}", [setting.ToString(), new EventId(2007, nameof(SettingUnknown))]);

    /// <summary>Discovery reached the quorum, and this process forms the cluster.</summary>
    public static void HubBegun(ILoggingAdapter log, int processes) => log.Log(
        LogLevel.InfoLevel, null, "{Count} processes have found each other, and this one is forming the cluster", [processes, new EventId(2101, nameof(HubBegun))]);

    /// <summary>Too few processes are in contact to form the cluster; logged every minute.</summary>
    /// <remarks>Check that the other processes are running and reachable.</remarks>
    public static void ProcessesMissing(ILoggingAdapter log, int there, int needed) => log.Log(
        LogLevel.WarningLevel, null,
        "This process accepts no clients yet, because too few processes are in contact to form a cluster: {Count} of {Needed}; "
        + "check that the other processes are running and reachable",
        [there, needed, new EventId(2102, nameof(ProcessesMissing))]);

    /// <summary>The discovery lookup failed; logged once for each problem.</summary>
    /// <remarks>Check the DNS name, or access to the Kubernetes API.</remarks>
    public static void LookupFailed(ILoggingAdapter log, string where, string reason) => log.Log(
        LogLevel.WarningLevel, null, "Cluster discovery failed ({Where}): {Reason}; trying again",
        [where, reason, new EventId(2103, nameof(LookupFailed))]);

    /// <summary>The discovery lookup works again.</summary>
    public static void LookupWorks(ILoggingAdapter log, string where) => log.Log(
        LogLevel.InfoLevel, null, "Cluster discovery works again ({Where})", [where, new EventId(2104, nameof(LookupWorks))]);

    /// <summary>Processes that could not reach each other have formed two clusters, and this one shuts down.</summary>
    /// <remarks>Restart this process, so that it joins the other cluster.</remarks>
    public static void TwoHubs(ILoggingAdapter log) => log.Log(
        LogLevel.ErrorLevel, null, "Another cluster of this hub is larger, or equally large with a lower address: this process is shutting down, and joins it after a restart",
        [new EventId(2105, nameof(TwoHubs))]);

    /// <summary>The files of the cluster certificate have changed, and were loaded.</summary>
    public static void CertificateReloaded(ILoggingAdapter log, string subject, DateTime expires, int authorities) => log.Log(
        LogLevel.InfoLevel, null, "New cluster connections use the certificate {Subject}, valid until {Expires}; trusted authorities: {Count}",
        [subject, expires.ToString("u", CultureInfo.InvariantCulture), authorities, new EventId(2106, nameof(CertificateReloaded))]);

    /// <summary>The certificate files cannot be used, or the certificate has expired; logged once for each problem.</summary>
    /// <remarks>Replace the certificate files with valid ones.</remarks>
    public static void CertificateNotReloaded(ILoggingAdapter log, string problem) => log.Log(
        LogLevel.WarningLevel, null, "This process keeps its current certificate: {Problem}",
        [problem, new EventId(2107, nameof(CertificateNotReloaded))]);

    /// <summary>Akka.Remote can use the cluster certificate, but cannot replace it.</summary>
    /// <remarks>Issue a certificate with the key usages that the message lists.</remarks>
    public static void CertificateNotReloadable(ILoggingAdapter log, string subject) => log.Log(
        LogLevel.WarningLevel, null,
        "The cluster certificate {Subject} is renewed only by a restart, because its key usages are too narrow; "
        + "issue one with extendedKeyUsage=serverAuth,clientAuth that allows digital signatures",
        [subject, new EventId(2108, nameof(CertificateNotReloadable))]);

    /// <summary>Another process presented a certificate that this one does not accept.</summary>
    /// <remarks>Check that process's certificate and the trusted authorities.</remarks>
    public static void CertificateRefused(ILoggingAdapter log, string remote, string subject, string problem) => log.Log(
        LogLevel.WarningLevel, null, "Refused the certificate of {Remote} ({Subject}): it {Problem}",
        [remote, subject, problem, new EventId(2109, nameof(CertificateRefused))]);

    /// <summary>Processes with the same list of members have formed two hubs, and this process leaves its hub to join the other.</summary>
    /// <remarks>If this recurs, check the network between the processes.</remarks>
    public static void Rejoining(ILoggingAdapter log, int processes) => log.Log(
        LogLevel.WarningLevel, null,
        "Other listed members run a separate hub that takes precedence over this one (processes: {Count}); closing all sessions to join it",
        [processes, new EventId(2110, nameof(Rejoining))]);

    /// <summary>The hub's token or admission check does not apply to the clients of a hub in <c>foreign-hubs</c>.</summary>
    /// <remarks>Restrict access to that hub, or remove it from <c>foreign-hubs</c>.</remarks>
    public static void AdmissionBypassed(ILoggingAdapter log, Uri hub) => log.Log(
        LogLevel.WarningLevel, null,
        "Clients of hub {Hub} can enter every network of this hub without a token or an admission check; "
        + "restrict access to that hub, or remove it from peerpigeon.hub.foreign-hubs",
        [WebSocketSignalingConnector.Describe(hub), new EventId(2008, nameof(AdmissionBypassed))]);
}
