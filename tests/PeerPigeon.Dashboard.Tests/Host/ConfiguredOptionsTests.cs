using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.Dashboard.Tests.Host;

public sealed class ConfiguredOptionsTests
{
    [Fact]
    public void Options_pattern_applies_and_its_token_survives_a_missing_value()
    {
        using ServiceProvider services = new ServiceCollection()
            .Configure<DashboardOptions>(page => page.Token = "a-token-for-this-test")
            .AddPeerPigeonDashboard(page => (page.Token, page.MaxPages) = (null, 4))
            .Configure<DashboardOptions>(page => page.MaxPages++)
            .BuildServiceProvider();

        DashboardOptions options = services.GetRequiredService<DashboardOptions>();

        Assert.Equal(("a-token-for-this-test", 5), (options.Token, options.MaxPages));
    }
}
