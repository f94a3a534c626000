using System.Net;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub.Tests;

/// <summary>Bans by a hub's operator.</summary>
public sealed class BanTests
{
    private const string Address = "192.0.2.1";

    [Fact]
    public void Banned_id_is_refused_at_all_addresses_until_the_ban_expires_or_is_lifted()
    {
        using VirtualHub hub = new();
        VirtualClient client = hub.Join(HubClient.Name(0xAB), "den", address: Address), other = hub.Join(HubClient.Name(2), "den", address: Address);
        HubBan ban = hub.Gate.Ban(PeerId.Parse(client.Id), TimeSpan.FromHours(1));
        hub.Time.RunUntilIdle();
        Assert.Equal((1008, "Banned"), client.Closed);
        Assert.Null(other.Closed);
        Assert.Equal([ban], hub.Gate.Bans);
        Assert.NotNull(hub.Connect(client.Id, "192.0.2.2").Closed);
        Assert.NotNull(hub.Connect(client.Id.ToUpperInvariant()).Closed);      // both spellings belong to the same key

        Assert.True(hub.Gate.Unban(PeerId.Parse(client.Id)));
        Assert.False(hub.Gate.Unban(PeerId.Parse(client.Id)));
        Assert.Null(hub.Connect(client.Id).Closed);

        hub.Gate.Ban(PeerId.Parse(other.Id));
        hub.Time.Advance(TimeSpan.FromMinutes(5));
        Assert.Empty(hub.Gate.Bans);
        Assert.Null(hub.Connect(other.Id).Closed);
    }

    [Fact]
    public void Address_ban_covers_all_ids_and_the_whole_IPv6_prefix()
    {
        using VirtualHub hub = new();
        VirtualClient[] there = [.. Enumerable.Range(1, 3).Select(i => hub.Join(HubClient.Name(i), "den", address: $"2001:db8::{i}"))];
        VirtualClient other = hub.Join(HubClient.Name(9), "den", address: "2001:db8:0:1::1");
        hub.Gate.Ban(IPAddress.Parse("2001:db8::77"));
        hub.Time.RunUntilIdle();
        Assert.All(there, client => Assert.Equal((1008, "Banned"), client.Closed));
        Assert.Null(other.Closed);
        Assert.Equal(1, hub.Snapshot.Connections);
        Assert.True(hub.Gate.Unban(IPAddress.Parse("2001:db8::1")));
        Assert.Null(hub.Connect(HubClient.Name(1), "2001:db8::1").Closed);
    }

    [Fact]
    public void Session_banned_while_waiting_does_not_get_its_id()
    {
        using VirtualHub hub = new();
        VirtualClient present = hub.Connect(HubClient.Name(1), Address);
        present.AnswersPings = false;
        VirtualClient waiting = hub.Connect(HubClient.Name(1), "192.0.2.2");
        hub.Gate.Ban(IPAddress.Parse("192.0.2.2"));
        hub.Time.Advance(TimeSpan.FromSeconds(4));
        Assert.Equal((1008, "Banned"), waiting.Closed);
        Assert.Equal(0, hub.Snapshot.Connections);
    }

    [Fact]
    public void Full_network_refuses_newcomers_and_accepts_repeated_announcements_of_members()
    {
        using VirtualHub hub = new("limits.members-per-network = 2");
        VirtualClient member = hub.Join(HubClient.Name(1), "den");
        hub.Join(HubClient.Name(2), "den");
        VirtualClient late = hub.Join(HubClient.Name(3), "attic");
        late.Announce("den");
        Assert.Equal("members_per_network", (string?)Assert.Single(late.Of("error"))["data"]!["reason"]);
        Assert.Equal(["attic", "den"], hub.Snapshot.Listed.Select(network => network.Name.Value));
        member.Announce("den");
        Assert.Empty(member.Of("error"));
        member.Break();
        late.Announce("den");
        Assert.Single(late.Of("error"));
    }

    [Fact]
    public async Task Http_refusal_for_a_ban_or_connection_rate_has_a_reason_and_retry_time()
    {
        await using HubServer hub = await TestHub.StartAsync("limits { connections-per-address = 1, own-machine = on }");
        await using HubClient client = await HubClient.ConnectAsync(hub, HubClient.Name(1));
        Refused second = await Refused.AskAsync(hub, HubClient.Name(2));
        Assert.Equal((HttpStatusCode.TooManyRequests, "connections_per_address", "1"), (second.Status, second.Code, second.RetryAfter));

        hub.Gate.Ban(IPAddress.Loopback, TimeSpan.FromDays(1));
        Assert.Equal((1008, "Banned"), await client.Closed);
        Refused banned = await Refused.AskAsync(hub, HubClient.Name(1));
        Assert.Equal((HttpStatusCode.Forbidden, "banned"), (banned.Status, banned.Code));
        Assert.InRange(int.Parse(banned.RetryAfter, System.Globalization.CultureInfo.InvariantCulture), 1, 86_400);
        Assert.StartsWith("banned until ", banned.Reason, StringComparison.Ordinal);
        using HttpClient http = new() { BaseAddress = new(hub.Urls[0]) };
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("/networks")).StatusCode);
        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/health/live")).StatusCode);
    }

    [Fact]
    public async Task Client_behind_a_local_proxy_is_identified_by_its_forwarded_address()
    {
        await using HubServer hub = await TestHub.StartAsync("limits { connections-per-address = 1, own-machine = on }");
        hub.Gate.Ban(IPAddress.Parse("198.51.100.7"));
        Assert.Equal("banned", (await Refused.AskAsync(hub, HubClient.Name(1), forwardedFor: "198.51.100.7")).Code);
        await using HubClient proxied = await HubClient.ConnectAsync(hub, HubClient.Name(1));
        Assert.Equal("connections_per_address", (await Refused.AskAsync(hub, HubClient.Name(1))).Code);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(400)]
    public void Ban_expires(int days)
    {
        using VirtualHub hub = new();
        var error = Assert.Throws<ArgumentOutOfRangeException>(() => hub.Gate.Ban(IPAddress.Loopback, TimeSpan.FromDays(days)));
        Assert.Contains("more than 0 and less than 400 days", error.Message, StringComparison.Ordinal);
    }
}
