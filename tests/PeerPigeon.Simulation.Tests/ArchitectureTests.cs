using System.Reflection;
using Akka.Actor;
using PeerPigeon.Transport;

namespace PeerPigeon.Simulation.Tests;

/// <summary>The simulator runs the production code: it replaces only sockets, clock, randomness and keys, and has no mesh logic of its own.</summary>
public sealed class ArchitectureTests
{
    private static readonly Assembly Simulator = typeof(SimulatedWorld).Assembly;

    [Fact]
    public void Simulation_references_only_production_projects_and_the_platform()
    {
        string[] shipped = [
            "PeerPigeon.Protocol", "PeerPigeon.Core", "PeerPigeon.Transport", "PeerPigeon.Actors", "PeerPigeon.Hub", "PeerPigeon.Hocon",
            "PeerPigeon.Testing", "Akka", "Newtonsoft.Json"];

        Assert.All(
            Simulator.GetReferencedAssemblies(),
            reference => Assert.True(
                shipped.Contains(reference.Name) || reference.Name!.StartsWith("System.", StringComparison.Ordinal),
                $"{reference.Name} is neither shipped nor the platform"));
    }

    [Fact]
    public void The_simulation_has_no_policy_router_table_or_codec_of_its_own()
    {
        string[] words = ["Policy", "Router", "Dht", "Codec", "Topology", "Census"];

        Assert.DoesNotContain(Simulator.GetTypes(), type => words.Any(word => type.Name.Contains(word, StringComparison.Ordinal)));
        Assert.DoesNotContain(Simulator.GetTypes(), typeof(ActorBase).IsAssignableFrom);
    }

    [Fact]
    public void Simulation_links_and_hub_connections_only_delegate_to_the_production_ones()
    {
        Type[] ports = [typeof(ILink), typeof(ILinkTransport), typeof(ISignalingConnector), typeof(ISignalingConnection)];
        IEnumerable<Type> own = Simulator.GetTypes().Where(type => ports.Any(port => port.IsAssignableFrom(type)));

        Assert.Equal(
            ["ShardLink", "ShardSignaling", "ShardSignaling+Connection", "ShardTransport", "TappedLink", "TappedSignaling", "TappedSignaling+Connection", "TappedTransport"],
            own.Select(type => type.FullName![(type.Namespace!.Length + 1)..]).Order(StringComparer.Ordinal));
    }
}
