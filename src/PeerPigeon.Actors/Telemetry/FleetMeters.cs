using System.Diagnostics.Metrics;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Telemetry;

/// <summary>The metrics of a peer's problems, and of the member table of servers and admins.</summary>
internal static class FleetMeters
{
    /// <summary>The prefix of the instruments that have series for each member. The member table bounds their number.</summary>
    public const string MemberPrefix = "peerpigeon.member.";

    /// <summary>The tag of the problems that this version does not know. A member must not be able to create any number of series.</summary>
    public const string OtherCodes = "(other)";

    public static void Define(Meter meter, Func<IEnumerable<IGrouping<string, MeteredMesh>>> networks)
    {
        // The name lets an alert rule merge a peer's own problems with those that its servers list for it.
        meter.CreateObservableGauge(
            "peerpigeon.mesh.problems",
            () => networks().SelectMany(network => network.GroupBy(mesh => mesh.Status.Name ?? "", StringComparer.Ordinal).SelectMany(named =>
                ByCode([new("network", network.Key), new("member", named.Key)], named.SelectMany(mesh => mesh.Problems), ProblemCodes.All))),
            "{problem}", "1 if this peer has a problem of this kind, otherwise 0");

        // Names are unique only within a network.
        DefineMembers(
            meter,
            () => networks().Where(network => network.Key != MeshMeters.OtherNetworks)
                .Select(network => (network.Key, network.SelectMany(mesh => mesh.MemberTable))),
            TimeProvider.System);
    }

    public static void DefineMembers(Meter meter, Func<IEnumerable<(string Network, IEnumerable<MeshMembers.Entry> Table)>> tables, TimeProvider time)
    {
        ScrapeCache<Series[]> members = new(() => [.. tables().SelectMany(network => ByName(network.Network, network.Table))], time);
        Gauge("online", "{member}", "At servers and admins: 1 if this peer can reach the member, otherwise 0",
            (tags, member) => [new(member.IsOnline ? 1 : 0, tags)]);
        Gauge("last_seen.timestamp", "s", "At servers and admins: the Unix time at which the member was last known to be running",
            (tags, member) => member.LastSeen is { } seen ? [new(seen.ToUnixTimeSeconds(), tags)] : []);
        Gauge("info", "{member}", "At servers and admins: always 1, with the member's last known product and version",
            (tags, member) => member.Agent is { } agent ? [new(1, [.. tags, new("version", agent)])] : []);
        Gauge("temporary", "{member}", "At servers and admins: 1 for a temporary member, which is not expected back once it has left",
            (tags, member) => member.IsTemporary ? [new(1, tags)] : []);

        // Zeros for all members would multiply the series by eight. Those of this peer keep the metric present while all is well.
        Gauge("problems", "{problem}", "At servers and admins: 1 for each kind of problem in the member's last report",
            (tags, member) => ByCode(tags, member.Problems, member.Path == MeshMembers.Entry.SelfPath ? ProblemCodes.All : []));

        void Gauge(
            string name, string unit, string description,
            Func<KeyValuePair<string, object?>[], MeshMembers.Entry, IEnumerable<Measurement<long>>> measure) =>
            meter.CreateObservableGauge(
                MemberPrefix + name, () => members.Read(name).SelectMany(series => measure(series.Tags, series.Member)), unit, description);
    }

    // Not by id: a member without a state directory returns with a new one, and the old one would stay offline. The latest entry stands for a name.
    private static IEnumerable<Series> ByName(string network, IEnumerable<MeshMembers.Entry> table) => table
        .Where(member => member.Name is not null)
        .OrderByDescending(member => (member.Path == MeshMembers.Entry.SelfPath, member.IsOnline, member.LastSeen))
        .DistinctBy(member => member.Name, StringComparer.Ordinal)
        .Select(member => new Series([new("network", network), new("member", member.Name)], member));

    private static IEnumerable<Measurement<long>> ByCode(
        KeyValuePair<string, object?>[] tags, IEnumerable<MeshStatus.Problem> problems, IEnumerable<string> alwaysListed)
    {
        string[] codes = [.. problems.Select(problem => ProblemCodes.All.Contains(problem.Code) ? problem.Code : OtherCodes)];
        return alwaysListed.Union(codes, StringComparer.Ordinal)
            .Select(code => new Measurement<long>(codes.Contains(code) ? 1 : 0, [.. tags, new("code", code)]));
    }

    private sealed record Series(KeyValuePair<string, object?>[] Tags, MeshMembers.Entry Member);
}
