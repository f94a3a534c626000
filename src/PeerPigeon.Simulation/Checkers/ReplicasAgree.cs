using System.Collections.Immutable;
using System.Globalization;
using PeerPigeon.Actors;
using PeerPigeon.Protocol;

namespace PeerPigeon.Simulation;

/// <summary>Checks that, after all faults have healed, every member lists the same document versions and has no pending changes.</summary>
/// <remarks>A private document is expected only at its owner and its custodians, of which one may be dishonest and not listed.</remarks>
internal sealed class ReplicasAgree(SimulatedWorld world, Findings findings, OnlyReadersRead readers) : Checker(world, findings)
{
    private const int Page = 50;

    /// <summary>Advances time until the members of a network agree, and reports a violation on timeout.</summary>
    /// <returns>The final value of the shared counter.</returns>
    public long Expect(ScenarioContext scenario, IReadOnlyList<SimulatedPeer> members, TimeSpan within)
    {
        DateTimeOffset end = Now + within;
        Replica?[] replicas = Ask(scenario, members);
        string? difference = Difference(members, replicas);
        while (difference is not null && Now < end)
        {
            scenario.Advance(TimeSpan.FromSeconds(10));
            replicas = Ask(scenario, members);
            difference = Difference(members, replicas);
        }

        if (difference is not null)
            Report($"{members[0].Home}", $"{within.TotalMinutes:0} minutes after the faults ended, {difference}");
        return replicas[0]?.Count ?? 0;
    }

    private Replica?[] Ask(ScenarioContext scenario, IReadOnlyList<SimulatedPeer> members)
    {
        var replicas = new Replica?[members.Count];
        for (var i = 0; i < members.Count; i++)
        {
            int member = i;
            members[i].Host.Begin(async () => replicas[member] = await ReadAsync(members[member]));
        }

        scenario.Advance(TimeSpan.FromSeconds(1));
        return replicas;
    }

    // Returns null if all replicas are equal.
    private static string? Difference(IReadOnlyList<SimulatedPeer> members, Replica?[] replicas)
    {
        HashSet<string> hidden = [.. members.SelectMany(member => member.Disk.Entries).Select(row => row.Entry!.Entry)
            .Where(entry => entry.IsPrivate).Select(entry => entry.Key.Name)];
        for (var i = 0; i < members.Count; i++)
        {
            if (replicas[i] is not { } replica || replicas[0] is not { } first)
                return $"{members[i].Id} does not list its documents";
            if (members[i].Mesh.Storage.PendingCount is > 0 and var pending)
                return $"{members[i].Id} has {pending} pending changes";
            if (Difference(first.Documents.RemoveRange(hidden), replica.Documents.RemoveRange(hidden)) is { } name)
                return $"{members[0].Id} and {members[i].Id} have different versions of '{name}'";
            if (NotOnDisk(members[i], replica.Documents) is { } unwritten)
                return $"{members[i].Id} has different versions of '{unwritten}' in its listing and on its disk";
            if (!members[0].Disk.HasSameEntries(members[i].Disk, except: hidden))
                return $"{members[0].Id} and {members[i].Id} do not have the same conflicts and removals on their disks";
            if (replica.Unreadable is { } unreadable)
                return $"{members[i].Id} cannot read '{unreadable}', which is not private";
            if (replica.Count != first.Count)
                return $"the counter is {first.Count} at {members[0].Id}, but {replica.Count} at {members[i].Id}";
        }

        return hidden.Order(StringComparer.Ordinal).Select(name => PrivateDifference(members, replicas, name)).FirstOrDefault(one => one is not null);
    }

    // A former custodian may keep an older private version until it releases it, but no member may keep a public one.
    private static string? PrivateDifference(IReadOnlyList<SimulatedPeer> members, Replica?[] replicas, string name)
    {
        string?[] versions = [.. replicas.Select(replica => replica!.Documents.GetValueOrDefault(name))];
        int owner = members.Select(member => $"@{member.Id}/").ToList().FindIndex(prefix => name.StartsWith(prefix, StringComparison.Ordinal));
        string? current = owner >= 0 ? versions[owner] : versions.OfType<string>().CountBy(one => one).MaxBy(one => one.Value).Key;
        if (current is null || versions.Count(version => version == current) < Math.Min(owner >= 0 ? 3 : 2, members.Count))
            return $"the private document '{name}' has these versions at the members: {string.Join(", ", versions.Select(one => one ?? "none"))}";
        return members.Where((member, i) => versions[i] != current
                && member.Disk.Entries.Any(row => row.Entry!.Entry is { IsPrivate: false, IsDeleted: false, Kind: DocumentKind.Document } entry
                    && entry.Key.Name == name))
            .Select(member => $"{member.Id} still has a public version of '{name}'").FirstOrDefault();
    }

    private async Task<Replica> ReadAsync(SimulatedPeer member)
    {
        var documents = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        string? unreadable = null;
        DocumentQuery? query = new() { Limit = Page };
        while (query is not null)
        {
            DocumentPage page = await member.Mesh.Storage.ListAsync(query);
            foreach (DocumentInfo listed in page.Documents)
            {
                documents[listed.Name] = listed.Version;
                readers.Listed(member, listed);
                if (listed is { IsReadable: false, Space: not DocumentSpace.Private })
                    unreadable = listed.Name;
            }

            query = page.Next is null ? null : query with { After = page.Next };
        }

        return new(documents.ToImmutable(), unreadable, await member.Mesh.Storage.Counter(CountsAddUp.Counter).GetAsync());
    }

    private static string? NotOnDisk(SimulatedPeer member, ImmutableSortedDictionary<string, string> listed)
    {
        ILookup<string, string> written = member.Disk.Entries.Select(kept => kept.Entry!.Entry)
            .Where(entry => entry is { IsDeleted: false, Kind: DocumentKind.Document })
            .ToLookup(entry => entry.Key.Name, entry => entry.Fingerprint.ToString("x16", CultureInfo.InvariantCulture), StringComparer.Ordinal);
        return listed.Keys.Union(written.Select(versions => versions.Key))
            .FirstOrDefault(name => !written[name].Contains(listed.GetValueOrDefault(name)));
    }

    private static string? Difference(ImmutableSortedDictionary<string, string> one, ImmutableSortedDictionary<string, string> other) =>
        one.Keys.Union(other.Keys).Order(StringComparer.Ordinal).FirstOrDefault(name => one.GetValueOrDefault(name) != other.GetValueOrDefault(name));

    /// <summary>A snapshot of one member's documents.</summary>
    /// <param name="Documents">Names and versions.</param>
    /// <param name="Unreadable">A non-private document that the member cannot read; null if there is none.</param>
    /// <param name="Count">The shared counter.</param>
    private sealed record Replica(ImmutableSortedDictionary<string, string> Documents, string? Unreadable, long Count);
}
