using System.ComponentModel.DataAnnotations;
using System.Text;
using Akka.Configuration;
using PeerPigeon.Actors.Signaling;
using PeerPigeon.TestKit;
using PeerPigeon.Transport;
using static PeerPigeon.Actors.Tests.Lan.LanWorld;

namespace PeerPigeon.Actors.Tests.Lan;

/// <summary>Which peers LAN discovery admits, and what it reveals to the rest of the LAN.</summary>
public sealed class LanAdmissionTests
{
    private static readonly NetworkKey Key = NetworkKey.Create(new Random(1));

    [Fact]
    public void Only_peers_with_the_same_name_key_and_secret_meet()
    {
        using LanWorld lan = new();
        lan.World.Hub.Crash();
        Action<MeshOptions>[] groups =
        [
            _ => { }, mesh => mesh.NetworkName = "other", mesh => mesh.NetworkSecret = "one", mesh => mesh.NetworkSecret = "two",
            mesh => mesh.NetworkKey = Key.ToText(), mesh => mesh.NetworkKey = NetworkKey.Create(new Random(2)).ToText(),
        ];
        TestPeer[][] pairs = [.. groups.Select(group => lan.Tills(2, group))];
        TestPeer off = lan.Till(mesh => mesh.LanDiscovery = false);

        lan.World.Advance(Minute);

        Assert.All(pairs, pair => Assert.Equal(pair[1].Id, Assert.Single(pair[0].Mesh.GetPeers()).PeerId));
        Assert.All(pairs, pair => Assert.Equal(1, pair[0].Mesh.GetStatus().LanPeerCount));
        Assert.Equal((0, null), (off.Mesh.GetStatus().ConnectedCount, off.Mesh.GetStatus().LanPeerCount));
    }

    [Fact]
    public void Former_member_with_a_dropped_message_key_gets_no_link()
    {
        using LanWorld lan = new();
        lan.World.Hub.Crash();
        DateTimeOffset now = lan.World.Time.GetUtcNow();
        string current = Key.Rotate(now.AddDays(-1), new Random(3)).WithoutOld(now).ToText();
        TestPeer[] tills = lan.Tills(2, mesh => mesh.NetworkKey = current);
        TestPeer former = lan.Till(mesh => mesh.NetworkKey = Key.ToText());

        lan.World.Advance(5 * Minute);

        lan.WaitUntilConnected(Second, tills);
        Assert.Equal((2, 0), (former.Mesh.GetStatus().LanPeerCount, former.Mesh.GetStatus().ConnectedCount));
    }

    [Fact]
    public void Observer_sees_neither_the_network_nor_an_id_and_cannot_follow_a_restart()
    {
        using LanWorld lan = new();
        lan.World.Hub.Crash();
        List<string> captured = [];
        lan.World.Segment("lan").Sent += bytes => captured.Add(Encoding.Latin1.GetString(bytes.Span));
        TestPeer[] tills = lan.Tills(2, mesh => mesh.NetworkKey = Key.ToText());
        lan.WaitUntilConnected(Minute, tills);
        string[] before = [.. captured.Where(packet => packet.Contains("v=1", StringComparison.Ordinal))];
        Array.ForEach(tills, till => till.Crash());
        int restart = captured.Count;
        Array.ForEach(tills, till => till.Start());
        lan.WaitUntilConnected(Minute, tills);

        string[] secrets =
        [
            "chain", tills[0].Mesh.NetworkName.WireName, .. tills.Select(till => till.Id.ToString()),
            .. tills.Select(till => Encoding.Latin1.GetString(Convert.FromHexString(till.Id.ToString()))),
        ];
        Assert.All(secrets, secret => Assert.DoesNotContain(captured, packet => packet.Contains(secret, StringComparison.Ordinal)));
        Assert.NotEmpty(before);
        Assert.Empty(captured.Skip(restart).Select(Tag).Intersect(before.Select(Tag), StringComparer.Ordinal));

        static string Tag(string packet) => packet.IndexOf("\u0018t=", StringComparison.Ordinal) is >= 0 and var at ? packet.Substring(at, 25) : "";
    }

    [Fact]
    public void Hub_token_needs_a_key_or_a_secret()
    {
        Action<MeshOptions>[] tokens =
        [
            mesh => mesh.HubToken = "token", mesh => mesh.HubTokenProvider = _ => new("token"),
            mesh => mesh.SignalingUrls = [new("ws://hub.test/?access_token=token")],
        ];
        foreach (Action<MeshOptions> addToken in tokens)
        {
            MeshOptions options = new() { NetworkName = "chain" };
            addToken(options);
            Assert.Contains("hub's token", Assert.Throws<ConfigurationException>(
                () => MeshSettings.Parse(ConfigurationFactory.ParseString("peerpigeon.lan.enabled = on"), options.Freeze())).Message,
            StringComparison.Ordinal);
            options.LanDiscovery = true;
            Assert.Contains("NetworkKey", Assert.Throws<ValidationException>(options.Validate).Message, StringComparison.Ordinal);
            options.NetworkSecret = "secret";
            options.Validate();
        }
    }

    [Fact]
    public void Token_in_a_later_hub_URL_is_refused_too()
    {
        using LanWorld lan = new();
        TestPeer till = lan.Till();

        MeshException refused = Assert.Throws<MeshException>(
            () => lan.World.Run(() => till.Mesh.ConnectAsync(new(lan.World.Hub.Address, "?access_token=token"))));

        Assert.Equal(LanSettings.BypassesToken, refused.Message);
    }

    [Fact]
    public void Explicit_id_is_refused() => Assert.Contains(
        "omit PeerId", Assert.Throws<ValidationException>(new MeshOptions { LanDiscovery = true, PeerId = new('a', 40) }.Validate).Message,
        StringComparison.Ordinal);
}
