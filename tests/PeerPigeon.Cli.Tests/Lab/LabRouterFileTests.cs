using PeerPigeon.Cli.Shell;
using PeerPigeon.Lab;
using PeerPigeon.Lab.Report;
using PeerPigeon.Lab.Routers;

namespace PeerPigeon.Cli.Tests.Lab;

public sealed class LabRouterFileTests
{
    // Tests override parts of it, as HOCON merges objects.
    private const string Valid =
        """
        peers { ada {}, bob {} }
        routers { cloud { kind = public, ip = both }, wifi { kind = home }, six { kind = home, ip = 6 }, dual { kind = office, ip = both } }
        machines { server { runs = [hub, bob], behind = cloud }, laptop { runs = ada, behind = wifi } }
        steps = [ { wait = 0 s } ]
        """;

    [Fact]
    public void Router_may_be_nested_in_one_that_is_described_later()
    {
        LabPlan plan = Read("routers { wifi.behind = carrier, carrier { kind = symmetric, ip = both } }");

        LabRouter wifi = plan.Machines[1].Router!;
        Assert.Equal(("wifi", RouterKind.Home, IpFamilies.IPv4), (wifi.Name, wifi.Kind, wifi.Families));
        Assert.Equal(new(5, "carrier", RouterKind.Symmetric, IpFamilies.Both, LabRouter.Backbone), wifi.Uplink);
        Assert.Equal(plan.Routers[4], wifi.Uplink);
    }

    [Fact]
    public void Move_renumber_and_path_steps_are_read_and_described()
    {
        LabPlan plan = Read(
            "steps = [ { move = laptop, to = six }, { renumber = wifi }, { path = relay, between = [ada, bob], within = 10 s, lasts = 2 s } ]");

        Assert.Equal(
            [
                "Move laptop behind router six", "Give router wifi another address",
                "Expect the links between ada and bob to be on path “relay” for 2 s",
            ],
            plan.Steps.Select(StepDescriptions.Of));
        Assert.Equal(TimeSpan.FromSeconds(10), plan.Steps[2].Within);
    }

    [Theory]
    [InlineData("wifi", "wifi", "198.18.1.2")]
    [InlineData("six", "six", "2001:db8:1::2")]
    [InlineData("dual", "wifi", "198.18.1.2")]
    [InlineData("dual", "six", "2001:db8:1::2")]
    [InlineData("wifi", "six", "198.18.1.2 2001:db8:1::2")]
    [InlineData("six", "wifi", "2001:db8:1::2 198.18.1.2")]
    public void Peer_gets_hub_addresses_that_work_before_and_after_its_move(string first, string second, string expected)
    {
        LabPlan plan = Read($"machines.laptop.behind = {first}, steps = [ {{ move = laptop, to = {second} }} ]");

        Assert.Equal(expected, string.Join(' ', new RoutedTopology(plan, new()).AddressesOf(plan.Machines[0], plan.Machines[1])));
    }

    [Theory]
    [InlineData("routers.wifi.kind = cone", "routers.wifi.kind 'cone' is unknown; write one of public, home, symmetric, office, container")]
    [InlineData("routers.new {}", "routers.new.kind is missing; write one of public, home")]
    [InlineData("routers.wifi.ip = 46", "routers.wifi.ip '46' is unknown; write one of 4, 6, both")]
    [InlineData("routers.wifi.ip = [4, 6]", "routers.wifi.ip is not a single value; write one of 4, 6, both")]
    [InlineData("routers.wifi.behnid = dual", "routers.wifi.behnid is unknown; did you mean behind?")]
    [InlineData("routers.\"a b\".kind = home", "routers.a b is not a name: use 1 to 40 letters, digits and -")]
    [InlineData("routers.wifi.behind = isp", "routers.wifi.behind 'isp' is unknown; write one of cloud, wifi, six, dual")]
    [InlineData("routers { wifi.behind = dual, dual.behind = wifi }", "routers.dual.behind 'wifi' makes a loop: wifi behind dual behind wifi")]
    [InlineData("routers.cloud.behind = dual", "routers.cloud.behind 'dual' is not possible for a public router; remove 'behind'")]
    [InlineData("routers.six.behind = wifi", "routers.six.behind 'wifi' has IPv4 only, and six has IPv6 only; set ip = both for wifi")]
    [InlineData("machines = null, machines {}", "routers need machines behind them")]
    [InlineData("routers = null, routers {}", "machines.server.behind needs routers; describe them in lab.routers")]
    [InlineData("peers.eve {}, machines.phone.runs = eve", "machines.phone.behind is missing; write one of cloud, wifi, six, dual")]
    [InlineData("machines.server.behind = wifi", "machines.server.behind 'wifi' blocks connections to hub; put the hub behind a router")]
    [InlineData("routers.cloud.ip = 6", "machines.laptop.behind 'wifi' has IPv4 only, and hub has IPv6 only; set ip = both for cloud")]
    [InlineData("hubs.hub.count = 2", "machines.server runs hub-1 and hub-2 on port 80; give each hub its own machine or port")]
    [InlineData("hubs.hub.port = 0", "hubs.hub.port '0' must be a whole number from 1 to 65535")]
    [InlineData("hubs.hub.port = 80, routers = null, routers {}, machines = null, machines {}", "hubs gives hub port 80, which needs machines")]
    [InlineData("steps = [ { move = ada, to = six } ]", "steps[1].move 'ada' is unknown; write one of server, laptop")]
    [InlineData("steps = [ { move = laptop } ]", "steps[1].to is missing; write one of cloud, wifi, six, dual")]
    [InlineData("steps = [ { move = server, to = wifi } ]", "steps[1].move 'server' runs hub, whose address must not change")]
    [InlineData("routers.cloud.ip = 4, steps = [ { move = laptop, to = six } ]", "steps[1].to 'six' has IPv6 only, and hub has IPv4 only")]
    [InlineData("steps = [ { renumber = cloud } ]", "steps[1].renumber 'cloud' (public, IPv4 and IPv6) has no NAT; name a router that is not public")]
    [InlineData("steps = [ { renumber = six } ]", "steps[1].renumber 'six' (home, IPv6 only) has no NAT")]
    [InlineData("steps = [ { path = turn, between = [ada, bob] } ]", "steps[1].path 'turn' is unknown; write one of direct, relay")]
    [InlineData("steps = [ { path = relay, between = ada } ]", "steps[1].between names only ada, and a link needs two peers")]
    [InlineData("steps = [ { path = relay, between = [ada, hub] } ]", "steps[1].between names hub, a hub and not a peer")]
    public void Mistake_is_reported_with_its_place_and_remedy(string change, string expected) =>
        Assert.Contains($": lab.{expected}", Assert.Throws<CliException>(() => Read(change)).Message, StringComparison.Ordinal);

    [Fact]
    public void Too_many_routers_are_refused()
    {
        string routers = string.Join('\n', Enumerable.Range(1, 47).Select(number => $"routers.r{number}.kind = home"));

        Mistake_is_reported_with_its_place_and_remedy(routers, "routers defines 51 routers; there must be at most 50");
    }

    private static LabPlan Read(string change) => LabText.Read($"{Valid}\n{change}");
}
