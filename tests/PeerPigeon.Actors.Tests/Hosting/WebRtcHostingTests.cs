using System.Runtime.ExceptionServices;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PeerPigeon.Hocon;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

public sealed class WebRtcHostingTests
{
    [Fact]
    public async Task Error_without_openssl_names_the_remedy()
    {
        IOException error = await Assert.ThrowsAnyAsync<IOException>(
            () => StartAsync("", _ => throw new DllNotFoundException("libssl.so.3 is not there")));

        Assert.Contains("libssl.so.3 is not there", error.Message, StringComparison.Ordinal);
        Assert.Contains("--link direct", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("links = [pigeon]", "'pigeon', which is not a kind of link")]
    [InlineData("webrtc.bind = everywhere", "peerpigeon.webrtc.bind (everywhere) must be an IP address")]
    [InlineData("webrtc.bind = 4000", "the port belongs in peerpigeon.webrtc.port")]
    [InlineData("webrtc.dtls = boring", "peerpigeon.webrtc.dtls (boring) must be one of auto, openssl, managed")]
    [InlineData("webrtc = off", "peerpigeon.webrtc is a section")]
    [InlineData("webrtc.port = 70000", "peerpigeon.webrtc.port (70000)")]
    [InlineData("webrtc.ice-servers = [\"turn:host\"]", "peerpigeon.webrtc.ice-servers: a TURN server needs a user and a password")]
    public async Task Invalid_setting_is_named_in_the_error(string setting, string named)
    {
        ConfigurationException error = await Assert.ThrowsAsync<ConfigurationException>(
            () => StartAsync(setting, _ => throw new IOException("not asked for")));

        Assert.Contains(named, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""links = [direct], direct.listen = ["http://4001"]""", "'http://4001' has a port in place of its address")]
    [InlineData("""links = [direct], direct.advertise = ["ws://4001"]""", "'ws://4001' has a port in place of its host")]
    public async Task Port_in_place_of_a_direct_link_address_is_refused(string setting, string named)
    {
        ArgumentException error = await Assert.ThrowsAsync<ArgumentException>(() => StartAsync(setting, _ => throw new IOException("not asked for")));

        Assert.Contains(named, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stack_is_created_with_the_configured_settings()
    {
        RtcStackOptions? given = null;
        await Assert.ThrowsAnyAsync<IOException>(() => StartAsync(
            "webrtc { bind = \"127.0.0.1\", port = 4000, ice-servers = [\"stun:a:1\", \"turn:u:p%40ss@b?transport=tcp\"] }",
            options =>
            {
                given = options;
                throw new IOException("enough");
            }));

        Assert.Equal(("127.0.0.1", 4000, true), (given!.Bind.ToString(), given.Port, given.Loopback));
        Assert.Equal([new(false, "a", 1, false, null, null), new(true, "b", 3478, true, "u", "p@ss")], given.IceServers.ToArray());
        Assert.DoesNotContain("p@ss", given.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("webrtc { bind = \"127.0.0.1\", dtls = managed }", "managed")]
    [InlineData("links = [direct]", null)]
    public async Task Status_reports_the_DTLS_provider_in_use(string setting, string? dtls)
    {
        using IHost host = Build(setting, options => new RtcStack(options));
        await host.StartAsync();

        Assert.Equal(dtls, host.Services.GetRequiredService<IPeerPigeonMesh>().GetStatus().Dtls);
        await host.StopAsync();
    }

    [Fact]
    public async Task Stack_is_not_created_when_only_direct_links_are_enabled()
    {
        using IHost host = Build("links = [direct]", _ => throw new IOException("asked for"));
        await host.StartAsync();
        await host.StopAsync();
    }

    private static async Task StartAsync(string setting, Func<RtcStackOptions, IRtcStack> create)
    {
        using IHost host = Build(setting, create);
        try
        {
            await host.StartAsync();
        }
        catch (AggregateException error) when (error.InnerException is { } inner)
        {
            ExceptionDispatchInfo.Throw(inner);
        }
    }

    private static IHost Build(string setting, Func<RtcStackOptions, IRtcStack> create)
    {
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddAkka("backend", akka =>
        {
            akka.AddHocon(HoconConfig.Parse($"peerpigeon {{ {setting} }}\nakka {{ loglevel = OFF, stdout-loglevel = OFF }}"), HoconAddMode.Prepend);
            akka.WithPeerPigeon(_ => { }).WithWebRtc(create);
        });
        return builder.Build();
    }
}
