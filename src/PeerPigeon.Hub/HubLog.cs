using System.Globalization;
using System.Net;
using Akka.Event;
using Microsoft.Extensions.Logging;
using PeerPigeon.Hocon;
using PeerPigeon.Protocol;
using PeerPigeon.Transport;
using LogLevel = Akka.Event.LogLevel;

namespace PeerPigeon.Hub;

/// <summary>The log messages of a hub's actors at level Information or above. Event ids and names must stay stable.</summary>
internal static class HubLog
{
    /// <summary>Connected to a hub in <c>foreign-hubs</c>.</summary>
    public static void ForeignHubJoined(ILoggingAdapter log, Uri hub) => Write(
        log, new EventId(2002, nameof(ForeignHubJoined)), LogLevel.InfoLevel,
        "Connected to hub {Hub}; its clients are now visible here", WebSocketSignalingConnector.Describe(hub));

    /// <summary>A hub in <c>foreign-hubs</c> is unreachable; logged once per outage.</summary>
    /// <remarks>Check that hub. This hub keeps retrying.</remarks>
    public static void ForeignHubLost(ILoggingAdapter log, Uri hub, string reason) => Write(
        log, new EventId(2003, nameof(ForeignHubLost)), LogLevel.WarningLevel,
        "Hub {Hub} and its clients are unreachable: {Reason}; trying again", WebSocketSignalingConnector.Describe(hub), reason);

    /// <summary>A UDP port for STUN cannot be bound; the hub runs without it.</summary>
    /// <remarks>Free the port, or choose another with <c>--stun-listen</c>.</remarks>
    public static void StunNotBound(ILoggingAdapter log, IPEndPoint address, string reason) => Write(
        log, new EventId(2004, nameof(StunNotBound)), LogLevel.WarningLevel,
        "STUN cannot listen on UDP {Address}: {Reason}; fewer links will be direct. Choose another port with --stun-listen or peerpigeon.hub.stun.listen",
        address, reason);

    /// <summary>TURN servers are configured, but no client can qualify for their credentials.</summary>
    /// <remarks>Require a hub token, or set <c>--turn-anonymous</c>.</remarks>
    public static void TurnUnused(ILoggingAdapter log) => Write(
        log, new EventId(2005, nameof(TurnUnused)), LogLevel.WarningLevel,
        "No client gets the TURN servers, because this hub does not authenticate clients; require a token (--token-file), "
        + "or offer them to all clients with --turn-anonymous or peerpigeon.hub.turn.anonymous = on");

    /// <summary>The configuration has a setting that the hub does not read.</summary>
    /// <remarks>Correct or remove the setting.</remarks>
    public static void SettingUnknown(ILoggingAdapter log, UnknownSetting setting) => Write(
        log, new EventId(2007, nameof(SettingUnknown)), LogLevel.WarningLevel,
        "Configuration: {Problem}", setting.ToString());

    /// <summary>A peer runs a release before 0.7.0, and is refused; logged once for each connection.</summary>
    /// <remarks>Upgrade it.</remarks>
    public static void PeerOutdated(ILoggingAdapter log, PeerId peer, string reason) => Write(
        log, new EventId(2010, nameof(PeerOutdated)), LogLevel.WarningLevel,
        "Peer {Peer}: {Reason}", peer, reason);

    /// <summary>Discovery reached the quorum, and this process forms the cluster.</summary>
    public static void HubBegun(ILoggingAdapter log, int processes) => Write(
        log, new EventId(2101, nameof(HubBegun)), LogLevel.InfoLevel,
        "{Count} processes have found each other, and this one is forming the cluster", processes);

    /// <summary>Too few processes are in contact to form the cluster; logged every minute.</summary>
    /// <remarks>Check that the other processes are running and reachable.</remarks>
    public static void ProcessesMissing(ILoggingAdapter log, int there, int needed) => Write(
        log, new EventId(2102, nameof(ProcessesMissing)), LogLevel.WarningLevel,
        "This process accepts no clients yet, because too few processes are in contact to form a cluster: {Count} of {Needed}; "
        + "check that the other processes are running and reachable",
        there, needed);

    /// <summary>The discovery lookup failed; logged once for each problem.</summary>
    /// <remarks>Check the DNS name, or access to the Kubernetes API.</remarks>
    public static void LookupFailed(ILoggingAdapter log, string where, string reason) => Write(
        log, new EventId(2103, nameof(LookupFailed)), LogLevel.WarningLevel,
        "Cluster discovery failed ({Where}): {Reason}; trying again", where, reason);

    /// <summary>The discovery lookup works again.</summary>
    public static void LookupWorks(ILoggingAdapter log, string where) => Write(
        log, new EventId(2104, nameof(LookupWorks)), LogLevel.InfoLevel,
        "Cluster discovery works again ({Where})", where);

    /// <summary>Processes that could not reach each other have formed two clusters, and this one shuts down.</summary>
    /// <remarks>Restart this process, so that it joins the other cluster.</remarks>
    public static void TwoHubs(ILoggingAdapter log) => Write(
        log, new EventId(2105, nameof(TwoHubs)), LogLevel.ErrorLevel,
        "Another cluster of this hub is larger, or equally large with a lower address: this process is shutting down, and joins it after a restart");

    /// <summary>The files of the cluster certificate have changed, and were loaded.</summary>
    public static void CertificateReloaded(ILoggingAdapter log, string subject, DateTime expires, int authorities) => Write(
        log, new EventId(2106, nameof(CertificateReloaded)), LogLevel.InfoLevel,
        "New cluster connections use the certificate {Subject}, valid until {Expires}; trusted authorities: {Count}",
        subject, expires.ToString("u", CultureInfo.InvariantCulture), authorities);

    /// <summary>The certificate files cannot be used, or the certificate has expired; logged once for each problem.</summary>
    /// <remarks>Replace the certificate files with valid ones.</remarks>
    public static void CertificateNotReloaded(ILoggingAdapter log, string problem) => Write(
        log, new EventId(2107, nameof(CertificateNotReloaded)), LogLevel.WarningLevel,
        "This process keeps its current certificate: {Problem}", problem);

    /// <summary>Akka.Remote can use the cluster certificate, but cannot replace it.</summary>
    /// <remarks>Issue a certificate with the key usages that the message lists.</remarks>
    public static void CertificateNotReloadable(ILoggingAdapter log, string subject) => Write(
        log, new EventId(2108, nameof(CertificateNotReloadable)), LogLevel.WarningLevel,
        "The cluster certificate {Subject} is renewed only by a restart, because its key usages are too narrow; "
        + "issue one with extendedKeyUsage=serverAuth,clientAuth that allows digital signatures",
        subject);

    /// <summary>Another process presented a certificate that this one does not accept.</summary>
    /// <remarks>Check that process's certificate and the trusted authorities.</remarks>
    public static void CertificateRefused(ILoggingAdapter log, string remote, string subject, string problem) => Write(
        log, new EventId(2109, nameof(CertificateRefused)), LogLevel.WarningLevel,
        "Refused the certificate of {Remote} ({Subject}): it {Problem}", remote, subject, problem);

    /// <summary>Processes with the same list of members have formed two hubs, and this process leaves its hub to join the other.</summary>
    /// <remarks>If this recurs, check the network between the processes.</remarks>
    public static void Rejoining(ILoggingAdapter log, int processes) => Write(
        log, new EventId(2110, nameof(Rejoining)), LogLevel.WarningLevel,
        "Other listed members run a separate hub that takes precedence over this one (processes: {Count}); closing all sessions to join it",
        processes);

    /// <summary>The hub's token or admission check does not apply to the clients of a hub in <c>foreign-hubs</c>.</summary>
    /// <remarks>Restrict access to that hub, or remove it from <c>foreign-hubs</c>.</remarks>
    public static void AdmissionBypassed(ILoggingAdapter log, Uri hub) => Write(
        log, new EventId(2008, nameof(AdmissionBypassed)), LogLevel.WarningLevel,
        "Clients of hub {Hub} can enter every network of this hub without a token or an admission check; "
        + "restrict access to that hub, or remove it from peerpigeon.hub.foreign-hubs",
        WebSocketSignalingConnector.Describe(hub));

    // The same context properties as those of a mesh's events.
    private static void Write(ILoggingAdapter log, EventId id, LogLevel level, string template, params object[] arguments) =>
        log.WithContext("EventId", id.Id).WithContext("EventName", id.Name).Log(level, null, template, arguments);
}
