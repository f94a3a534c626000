using PeerPigeon.Actors.Common;
using PeerPigeon.Actors.Hosting;
using PeerPigeon.Actors.Managed;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>Which hubs of a managed network get a member's token. No connection is opened.</summary>
public sealed class SignedHubTokenTests
{
    [Theory]
    [InlineData("ws://a.example", null, "ws://b.example", true)]
    [InlineData("wss://a.example", null, "wss://b.example", true)]
    [InlineData("wss://a.example", null, "ws://b.example", false)]
    [InlineData("wss://a.example", null, "ws://a.example:443", false)]
    [InlineData("ws://a.example", "wss://b.example", "ws://c.example", false)]
    [InlineData("ws://a.example", "wss://b.example", "ws://a.example", true)]
    public void Token_that_is_used_over_TLS_goes_to_no_learned_plain_address(string own, string? joined, string next, bool isSent)
    {
        using EcdsaPeerKey key = EcdsaPeerKey.Create(), recovery = EcdsaPeerKey.Create();
        EcdsaSignatureVerifier verifier = new();
        VirtualRosterStore store = new();
        MeshOptions options = new() { NetworkName = "chain", Name = "office", SignalingUrl = new Uri(own), HubToken = "secret" };
        ManagedSetup.Create(options.Freeze(), store, (key, recovery, verifier), new Random(1), DateTimeOffset.UnixEpoch);
        ManagedNetwork running = Start();
        RosterAdministration admin = new(running, static () => 0);
        if (joined is not null)
        {
            admin.SetHubs([new Uri(joined)], includesTokens: false);
            running.Hubs.OnJoined(new Uri(joined));
        }

        Uri hub = new(next);
        admin.SetHubs([hub], includesTokens: false);

        Assert.Equal(isSent, running.Hubs.MayReceiveToken(hub));
        Assert.Equal(isSent, Start().Hubs.MayReceiveToken(hub));
        Assert.Equal(isSent, running.Hubs.ForNewcomers.Contains(hub));
        Assert.False(running.Hubs.MayReceiveToken(new Uri("wss://unsigned.example")));

        ManagedNetwork Start() => ManagedSetup.Open(options.Freeze(), store, key, verifier, new Random(1)).Network!;
    }
}
