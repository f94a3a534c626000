using System.Text;
using Akka.Configuration;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace PeerPigeon.Hocon.Tests;

/// <summary>How parsed HOCON appears to Akka.NET and to the settings reader.</summary>
public sealed class AkkaConfigTests
{
    [Fact]
    public void Akka_gets_the_resolved_values()
    {
        Config config = HoconConfig.Parse("base = 2, a { n = ${base}, s = \"x y\", t = 5 s, list = [a, b], empty = [] }, \"/user/a.b\" { on = yes }");

        Assert.Equal(2, config.GetInt("a.n"));
        Assert.Equal("x y", config.GetString("a.s"));
        Assert.Equal(TimeSpan.FromSeconds(5), config.GetTimeSpan("a.t"));
        Assert.Equal(["a", "b"], config.GetStringList("a.list"));
        Assert.Empty(config.GetStringList("a.empty"));
        Assert.True(config.HasPath("\"/user/a.b\".on"));
    }

    [Fact]
    public void Secret_from_an_environment_variable_overrides_an_empty_value()
    {
        const string Name = "PEERPIGEON_HOCON_SECRET";
        Environment.SetEnvironmentVariable(Name, "of the house");
        Config config = HoconConfig.Parse($"peerpigeon.hub {{\n  secret = \"\"\n  secret = ${{?{Name}}}\n  name = after\n}}");

        Assert.Equal("of the house", config.GetString("peerpigeon.hub.secret"));
        Assert.Equal("after", config.GetString("peerpigeon.hub.name"));
    }

    [Theory, InlineData("yes", true), InlineData("no", false), InlineData("on", true), InlineData("false", false)]
    public void Akka_understands_every_spelling_of_a_boolean(string text, bool expected) =>
        Assert.Equal(expected, HoconConfig.Parse($"akka.log-config-on-start = {text}").GetBoolean("akka.log-config-on-start", !expected));

    [Fact]
    public void Quoted_string_that_looks_like_a_boolean_is_unchanged_for_Akka() =>
        Assert.Equal("no", HoconConfig.Parse("akka.cluster.singleton.role = \"no\"").GetString("akka.cluster.singleton.role"));

    [Theory]
    [InlineData("\"  spaces  \"", "  spaces  ")]
    [InlineData("\"null\"", "null")]
    [InlineData("null", null)]
    [InlineData("\"\"", "")]
    [InlineData("yes", "yes")]
    public void String_round_trips_unchanged(string text, string? expected) =>
        Assert.Equal(expected, HoconSettings.Of(HoconConfig.Parse($"own.x = {text}"), "own").GetString("own.x", "missing"));

    [Theory]
    [InlineData("own.a = 1", "own.a { c = 2 }", "a = 1\n")]
    [InlineData("own.a { c = 2 }", "own.a = 1", "a {\n  c = 2\n}\n")]
    [InlineData("own.a = null", "own.a { c = 2 }", "a = null\n")]
    [InlineData("own.a = [1]", "own.a = [2, 3]", "a = [1]\n")]
    [InlineData("", "own.a = 1", "a = 1\n")]
    [InlineData("own.a = 1", "", "a = 1\n")]
    [InlineData("own.a { x = 1 }", "own.a { x = 9, y = 2 }", "a {\n  x = 1\n  y = 2\n}\n")]
    public void Only_objects_merge_with_their_fallback(string front, string back, string expected) =>
        Assert.Equal(
            expected,
            HoconSettings.Of(HoconConfig.Parse(front).WithFallback(HoconConfig.Parse(back)), "own").GetValue("own")!.GetObject()!.ToString());

    [Fact]
    public void Config_parsed_by_Akka_can_be_read()
    {
        HoconSettings settings = HoconSettings.Of(
            ConfigurationFactory.ParseString("own { n = 5, t = 3 s, list = [a, b], o { p = on }\nnothing = null, s = \"x y\" }"), "own");

        Assert.Equal(5, settings.GetInt("own.n"));
        Assert.Equal(TimeSpan.FromSeconds(3), settings.GetTimeSpan("own.t"));
        Assert.Equal(["a", "b"], settings.GetStringList("own.list"));
        Assert.True(settings.GetBoolean("own.o.p"));
        Assert.Null(settings.GetString("own.nothing", "missing"));
        Assert.Equal("x y", settings.GetString("own.s"));
    }

    [Fact]
    public void Host_parses_text_and_files_with_the_PeerPigeon_parser()
    {
        string file = Path.GetTempFileName();
        File.WriteAllText(file, "\ufeffa { b = 1 }, c.d = 2\r\n", new UTF8Encoding(encoderShouldEmitUTF8Identifier: true));
        var akka = new AkkaConfigurationBuilder(new ServiceCollection(), "test");

        akka.AddHocon("a { b = 3 }, x = 4", HoconAddMode.Prepend).AddHoconFile(file, HoconAddMode.Append);

        Config config = akka.Configuration.Value;
        Assert.Equal("3 2 4", $"{config.GetInt("a.b")} {config.GetInt("c.d")} {config.GetInt("x")}");
        File.WriteAllText(file, "a {");
        Assert.StartsWith(
            $"{file}: line 1, column 4: expected '}}'",
            Assert.Throws<ConfigurationException>(() => akka.AddHoconFile(file, HoconAddMode.Append)).Message, StringComparison.Ordinal);
        Assert.Throws<HoconParserException>(() => akka.AddHocon("a {", HoconAddMode.Append));
        File.Delete(file);
    }

    [Fact]
    public void Missing_resource_error_lists_the_available_resources() =>
        Assert.Contains(
            "embeds no resource nothing.conf",
            Assert.Throws<ConfigurationException>(() => HoconConfig.FromResource("nothing.conf", typeof(AkkaConfigTests).Assembly)).Message,
            StringComparison.Ordinal);
}
