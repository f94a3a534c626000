using Newtonsoft.Json.Linq;
using PeerPigeon.Hocon;
using PeerPigeon.Lab;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Lab;

public class LabLedgerTests
{
    private static readonly NetworkName Gaming = NetworkName.Parse("gaming");

    [Fact]
    public void Duplicate_delivery_is_a_violation_unless_the_peer_restarted()
    {
        LabLedger ledger = Said("hello", "gaming");
        Hear(ledger.Ear("ada"), "hello", "gaming");
        Hear(ledger.Ear("ada"), "hello", "gaming");
        Assert.Empty(ledger.Violations());

        Action<JObject> ear = ledger.Ear("bob");
        Hear(ear, "hello", "gaming");
        Hear(ear, "hello", "gaming");

        Assert.Equal(["bob heard 'hello' of ada more than once"], ledger.Violations());
        Assert.Equal((1, 4), ledger.Totals);
    }

    [Theory]
    [InlineData("gaming", "gaming", "bob", false, null)]
    [InlineData("global", "global", "bob", false, null)]        // both fell back
    [InlineData("gaming", "global", "bob", false, "was said in gaming, and bob heard it in global")]
    [InlineData("gaming", "global", "bob", true, null)]         // it was carried over with its sender
    [InlineData("gaming", "gaming", "worker", true, "reached worker of work in gaming")]
    [InlineData("global", "global", "worker", false, "reached worker of work in global")]      // it is strict
    public void Delivery_in_the_wrong_network_is_a_violation(
        string said, string heard, string by, bool carriesOver, string? violation)
    {
        LabLedger ledger = Said("hello", said, carriesOver);
        Hear(ledger.Ear(by), "hello", heard);

        if (violation is null)
            Assert.Empty(ledger.Violations());
        else
            Assert.Contains(violation, Assert.Single(ledger.Violations()), StringComparison.Ordinal);
    }

    [Fact]
    public void Message_counts_once_for_several_receivers_and_unknown_messages_are_ignored()
    {
        LabLedger ledger = Said("hello", "gaming");
        ledger.Begin("lost", "ada");
        Hear(ledger.Ear("bob"), "hello", "gaming");
        Hear(ledger.Ear("ada"), "hello", "gaming");
        Hear(ledger.Ear("bob"), "who is this?", "elsewhere");

        Assert.Equal(1, ledger.Heard(["hello", "lost"], "ada", "bob"));
        Assert.Equal(0, ledger.Heard(["hello", "lost"], "worker"));
        Assert.Empty(ledger.Violations());
    }

    private static LabLedger Said(string text, string network, bool carriesOver = false)
    {
        LabPeer ada = new("ada", Gaming, IsStrict: false, 3, "direct", KeepsState: false);
        LabLedger ledger = new(new(
            "lab", "", HoconValue.Parse($"peerpigeon.fallback.carry-over = {(carriesOver ? "on" : "off")}"),
            [ada, ada with { Name = "bob" }, ada with { Name = "worker", Network = NetworkName.Parse("work"), IsStrict = true }], []));
        ledger.Begin(text, "ada");
        ledger.Accept(text, network);
        return ledger;
    }

    private static void Hear(Action<JObject> ear, string text, string network) => ear(new() { ["content"] = text, ["networkName"] = network });
}
