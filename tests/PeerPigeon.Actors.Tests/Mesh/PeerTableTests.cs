using System.Reflection;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Tests;

/// <summary>Anybody can spell a peer's id in another case, so a table of facts about peers must be keyed by <see cref="PeerIdentity"/>.</summary>
public sealed class PeerTableTests
{
    // These hold nothing that a second spelling could evade.
    private static readonly string[] KeyedByAddress =
    [
        // Neighbours and hub sessions.
        "CheckBudget", "FailedHandshakes", "Graylist", "HomePeerTable", "LanNeighbours", "LeafFeeds", "LegacyRequests", "LinkTable", "MemberLinks", "Neighbours",
        "Newcomers", "PublisherBackpressure", "PendingQuery", "RelayCredit", "RemotePeers", "RequestRateLimiter", "ServedLeaves", "SignalPaths",
        "LinkChanges", "TopologyState", "Uplinks", "Yield",
        // Peers that the local peer addresses; an id in another letter case matches no entry.
        "Lacking", "LostMembers", "MemberList", "ReplicationPlan", "TransferQueue",
        // FormerIds, which HomePeerTable compares by their bytes.
        "MeshContext",
    ];

    [Fact]
    public void Only_link_and_session_tables_are_keyed_by_case_sensitive_ids()
    {
        const BindingFlags all = BindingFlags.Instance | BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic;
        IEnumerable<string> owners = new[] { typeof(MeshActor).Assembly, typeof(RecentPeers).Assembly }
            .SelectMany(assembly => assembly.GetTypes())
            .Where(type => !type.Name.StartsWith('<') && type.GetFields(all).Any(field => IsKeyedBySpelling(field.FieldType)))
            .Select(type => type.Name);

        string[] found = [.. owners];
        Assert.True(
            found.ToHashSet().SetEquals(KeyedByAddress),
            $"key the tables of {string.Join(", ", found.Except(KeyedByAddress))} by PeerIdentity, or list them; no longer there: "
            + string.Join(", ", KeyedByAddress.Except(found)));
    }

    private static bool IsKeyedBySpelling(Type type) => type.IsGenericType
        && ((type.GenericTypeArguments is [var key, ..] && (key == typeof(PeerId) || key.GenericTypeArguments.Contains(typeof(PeerId)))
                && (type.Name.Contains("Dictionary", StringComparison.Ordinal) || type.Name.Contains("Set", StringComparison.Ordinal)))
            || type.GenericTypeArguments.Any(IsKeyedBySpelling));
}
