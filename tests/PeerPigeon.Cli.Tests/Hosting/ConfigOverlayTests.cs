using Akka.Configuration;
using PeerPigeon.Actors;
using PeerPigeon.Cli.Hosting;
using PeerPigeon.Cli.Shell;
using PeerPigeon.Hocon;
using PeerPigeon.Hub;

namespace PeerPigeon.Cli.Tests.Hosting;

public class ConfigOverlayTests
{
    [Theory]
    [InlineData("demo.conf")]
    [InlineData("hub.conf")]
    [InlineData("node.conf")]
    public void Sample_config_files_are_valid(string name)
    {
        Config settings = ConfigOverlay.Read("demo", new FileInfo(Path.Combine(AppContext.BaseDirectory, "hocon", name)), verbose: false, TextWriter.Null);

        Assert.NotNull(MeshSettings.Parse(settings, new()));
        Assert.NotNull(HubSettings.From(settings));
    }

    [Fact]
    public void Sample_bridge_file_is_valid_only_once_its_secrets_are_filled_in()
    {
        string sample = File.ReadAllText(Path.Combine(AppContext.BaseDirectory, "hocon", "bridge.conf"));
        string filled = sample.Replace("= \"\"", "= \"a secret for this test\"", StringComparison.Ordinal);

        var refused = Assert.Throws<ConfigurationException>(() => MeshSettings.Parse(HoconConfig.Parse(sample), new()));

        Assert.Contains("secrets has 0 characters", refused.Message, StringComparison.Ordinal);
        Assert.NotNull(MeshSettings.Parse(HoconConfig.Parse(filled), new()));
    }

    [Fact]
    public void Sample_config_files_contain_only_known_keys()
    {
        foreach (string file in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "hocon"), "*.conf"))
            Assert.Empty(ConfigOverlay.Unknown(HoconValue.Parse(File.ReadAllText(file))));
    }

    [Fact]
    public void Unknown_key_is_reported_and_Akka_keys_are_not() => Assert.Equal(
        ["peerpigeon.topology.reserve-linx"],
        ConfigOverlay.Unknown(HoconValue.Parse("akka.loglevel = DEBUG, peerpigeon.topology { reserve-linx = 3, reserve-links = 3 }")).Select(key => key.Path));

    [Theory]
    [InlineData(
        "fallback.delay = 2 s",
        "warning --config 'FILE': there is no setting fallback.delay, so it is ignored; did you mean peerpigeon.fallback.delay?")]
    [InlineData("PeerPigeon.fallback.delay = 2 s", "there is no setting PeerPigeon.fallback.delay, so it is ignored; did you mean peerpigeon.fallback.delay?")]
    [InlineData("peerpigeon.Fallback { Delay = 2 s }", "there is no setting peerpigeon.Fallback.Delay, so it is ignored; did you mean peerpigeon.fallback.delay?")]
    [InlineData("hub { naem = x }", "there is no setting hub.naem, so it is ignored; did you mean peerpigeon.hub.name?")]
    [InlineData("hub { colour = x }", "there is no setting hub.colour, so it is ignored; docs/reference/settings.md lists them all")]
    public void Setting_without_its_root_or_in_the_wrong_case_is_reported(string text, string expected)
    {
        string file = Path.GetTempFileName();
        using Screen error = new();
        File.WriteAllText(file, text);
        ConfigOverlay.Read("hub", new FileInfo(file), verbose: false, error);
        File.Delete(file);

        Assert.Contains(expected.Replace("FILE", Path.GetFileName(file), StringComparison.Ordinal), Assert.Single(error.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public void Substituted_keys_and_foreign_sections_are_not_reported() => Assert.Empty(ConfigOverlay.Unknown(HoconValue.Parse(
        "hub = \"ws://h\", wait = 2 s, my-app { delay = 1 }, akka.loglevel = INFO, peerpigeon { bridge.hub = ${hub}, fallback.delay = ${wait} }")));

    [Fact]
    public void Network_names_under_bridge_secrets_are_accepted_but_unknown_sibling_keys_are_reported() => Assert.Equal(
        ["peerpigeon.bridge.secret", "peerpigeon.bridge.hops.many"],
        ConfigOverlay.Unknown(HoconValue.Parse(
            "peerpigeon.bridge { secrets { team = x, \"a.b \\\" c\" = y }, secret = z, hops { many = 3 } }")).Select(key => key.Path));

    [Theory]
    [InlineData("peerpigeon { topology { ", "line")]
    [InlineData("include \"x\"", "include")]
    public void Invalid_HOCON_is_refused_with_file_name_and_location(string text, string named)
    {
        string file = Path.GetTempFileName();
        File.WriteAllText(file, text);
        try
        {
            CliException refused = Assert.Throws<CliException>(() => ConfigOverlay.Read("hub", new FileInfo(file), verbose: false, TextWriter.Null));
            Assert.Equal(ExitCodes.UsageError, refused.ExitCode);
            Assert.Contains(Path.GetFileName(file), refused.Message, StringComparison.Ordinal);
            Assert.Contains(named, refused.Message, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(file);
        }
    }
}
