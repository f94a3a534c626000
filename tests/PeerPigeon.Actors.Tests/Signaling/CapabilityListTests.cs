using System.Collections.Immutable;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests;

public sealed class CapabilityListTests
{
    // Not ProtocolLimits.MaxCapabilities, because raising that would not change the released versions.
    private const int ReleasedLimit = 32;

    [Fact]
    public void Longest_list_leaves_one_slot_free_at_released_versions()
    {
        using VirtualActors actors = new(options: new MeshOptions { NodeType = NodeType.Leaf });
        MeshPorts ports = actors.Mesh.Ports with
        {
            Links = [new FakeTransport { Kind = "webrtc" }, new FakeTransport { Kind = "direct" }],
            Documents = new VirtualDisk(() => actors.Time.Now, static (_, write) => write()).Open(),
        };
        MeshContext leaf = new(actors.Self, ports, actors.Mesh.Settings, actors.Mesh.Counters);
        FakeHubConnection hub = new();
        HubSession session = new(leaf, hub, new Random(1)) { Hub = new HubDescription("hub", "0.5.0", "1", [Capabilities.Counts]) };

        // A managed network would replace resident/1 with roster/1.
        session.Announce(new SignalingProtocol.Connect(FakeHub.Address, NetworkName.Global, NetworkName.Global, Unlisted: false));

        ImmutableArray<string> announced = [.. Assert.Single(hub.Sent)["data"]!["capabilities"]!.Select(name => (string)name!)];
        Assert.Equal(ReleasedLimit - 1, announced.Length);
        Assert.Contains(Capabilities.Level, announced, StringComparer.Ordinal);
    }
}
