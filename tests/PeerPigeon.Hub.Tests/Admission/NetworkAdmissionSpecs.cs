using Microsoft.AspNetCore.Http;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

/// <summary>Admission to networks, in virtual time.</summary>
public sealed class NetworkAdmissionSpecs
{
    [Fact]
    public void Messages_sent_during_admission_are_handled_afterwards_in_order()
    {
        Answers answers = new();
        using VirtualHub hub = new(admission: answers);
        VirtualClient other = hub.Connect(HubClient.Name(2));
        other.Announce("den");
        answers.Reply("den", HubVerdict.Admitted, hub);

        VirtualClient client = hub.Connect(HubClient.Name(1));
        client.Announce("den");
        client.Offer(other, "den");
        Assert.Empty(other.Of("offer"));
        answers.Reply("den", HubVerdict.Admitted, hub);
        Assert.Single(other.Of("offer"));
        Assert.Empty(client.Of("error"));
    }

    [Fact]
    public void Refused_client_gets_no_counts_of_that_network()
    {
        Answers answers = new();
        using VirtualHub hub = new(admission: answers);
        VirtualClient client = hub.Connect(HubClient.Name(1));
        client.Announce("global", ",\"homeNetwork\":\"den\",\"capabilities\":[\"counts/1\"]");
        answers.Reply("global", HubVerdict.Admitted, hub);
        answers.Reply("den", HubVerdict.Forbidden("den is full of secrets"), hub);
        JObject error = Assert.Single(client.Of("error"));
        Assert.Equal(("network_not_admitted", "den is full of secrets"), ((string?)error["data"]!["reason"], (string?)error["error"]));
        Assert.Empty(client.Of("network-counts"));
        Assert.Equal(0, hub.Snapshot.Networks);
    }

    [Fact]
    public void Admission_is_not_checked_again_for_the_current_network()
    {
        Answers answers = new();
        using VirtualHub hub = new(admission: answers);
        VirtualClient client = hub.Connect(HubClient.Name(1));
        client.Announce("den");
        answers.Reply("den", HubVerdict.Admitted, hub);
        client.Announce("den");
        client.Announce("global", ",\"homeNetwork\":\"den\"");
        answers.Reply("global", HubVerdict.Admitted, hub);
        client.Announce("den");
        Assert.Equal(["den", "global"], answers.Asked);
        Assert.Equal(["den"], hub.Snapshot.Listed.Select(network => network.Name.Value));
    }

    [Fact]
    public void An_admission_that_does_not_answer_in_time_refuses()
    {
        Answers answers = new();
        using VirtualHub hub = new("admission-wait = 7s", admission: answers);
        VirtualClient client = hub.Connect(HubClient.Name(1));
        client.Announce("den");
        hub.Time.Advance(TimeSpan.FromSeconds(6));
        Assert.Empty(client.Of("error"));
        hub.Time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal("network_not_admitted", (string?)Assert.Single(client.Of("error"))["data"]!["reason"]);

        client.Announce("den");      // and the session stays open
        answers.Reply("den", HubVerdict.Admitted, hub);
        Assert.Equal(1, hub.Snapshot.Networks);
    }

    [Fact]
    public void Session_ends_when_its_token_expires()
    {
        using VirtualHub hub = new("keep-alive = 30s", admission: new Answers());
        hub.AdmittedUntil = hub.Time.Now + TimeSpan.FromMinutes(10);
        VirtualClient client = hub.Connect(HubClient.Name(1));
        hub.AdmittedUntil = null;
        VirtualClient other = hub.Connect(HubClient.Name(2));
        hub.Time.Advance(TimeSpan.FromMinutes(10) - TimeSpan.FromTicks(1));
        Assert.Null(client.Closed);
        hub.Time.Advance(TimeSpan.FromSeconds(62));      // both sessions get a keep-alive check within two intervals
        Assert.Equal((1008, "Token has ended"), client.Closed);
        Assert.Equal(1, hub.Gate.Counters.Of(Refusal.AdmissionEnded));
        Assert.Null(other.Closed);
    }

    /// <summary>An admission check that the test answers.</summary>
    private sealed class Answers : IHubAdmission
    {
        private readonly Dictionary<string, TaskCompletionSource<HubVerdict>> _waiting = [];

        public List<string> Asked { get; } = [];

        public ValueTask<HubVerdict> AdmitAsync(HttpContext http, HubVisitor visitor, CancellationToken stop) => throw new NotSupportedException();

        public ValueTask<HubVerdict> AdmitToNetworkAsync(HubVisitor visitor, NetworkName network, CancellationToken stop)
        {
            Asked.Add(network.Value);
            return new((_waiting[network.Value] = new()).Task);
        }

        public void Reply(string network, HubVerdict verdict, VirtualHub hub)
        {
            _waiting[network].SetResult(verdict);
            hub.Time.RunUntilIdle();
        }
    }
}
