using Akka.Hosting;
using PeerPigeon.Hub;

namespace PeerPigeon.Actors.Tests;

/// <summary>A service warns of HOCON settings that nothing reads.</summary>
public sealed class UnknownSettingTests
{
    [Fact]
    public async Task Each_misspelt_setting_is_reported_once_by_its_owner_without_its_value()
    {
        await using WarnedHost host = await WarnedHost.StartAsync(akka => akka
            .AddHocon("peerpigeon.fallback.dealy = 2 s, peerpigeon.colour = secret, outbox.age = 5 s", HoconAddMode.Prepend)
            .AddHocon("PeerPigeon.fallback.drain = 1 s, peerpigeon.hub.limits.conections = 5", HoconAddMode.Append)
            .WithPeerPigeon(_ => { })
            .WithPeerPigeon("second", _ => { })
            .WithPeerPigeonHub());

        Assert.Equal(
            [
                "1007: Configuration: there is no setting PeerPigeon.fallback.drain, so it is ignored; did you mean peerpigeon.fallback.drain?",
                "1007: Configuration: there is no setting outbox.age, so it is ignored; did you mean peerpigeon.outbox.age?",
                "1007: Configuration: there is no setting peerpigeon.colour, so it is ignored; docs/reference/settings.md lists them all",
                "1007: Configuration: there is no setting peerpigeon.fallback.dealy, so it is ignored; did you mean peerpigeon.fallback.delay?",
                "2007: Configuration: there is no setting peerpigeon.hub.limits.conections, so it is ignored; did you mean peerpigeon.hub.limits.connections?",
            ],
            host.Warnings.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Hub_reports_a_setting_without_its_section_but_ignores_mesh_settings()
    {
        await using WarnedHost host = await WarnedHost.StartAsync(akka => akka
            .AddHocon(MeshSettings.Reference, HoconAddMode.Append)
            .AddHocon("peerpigeon.limits.connections = 5", HoconAddMode.Prepend)
            .WithPeerPigeonHub());

        Assert.EndsWith("did you mean peerpigeon.hub.limits.connections?", Assert.Single(host.Warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sections_of_the_application_and_names_that_the_operator_chooses_are_not_reported()
    {
        await using WarnedHost host = await WarnedHost.StartAsync(akka => akka
            .AddHocon("storage.connection = x, hub.url = y, my-app.delay = 1, peerpigeon.bridge.secrets.team = 0123456789abcdef", HoconAddMode.Prepend)
            .WithPeerPigeon(_ => { })
            .WithPeerPigeonHub());

        Assert.Empty(host.Warnings);
    }
}
