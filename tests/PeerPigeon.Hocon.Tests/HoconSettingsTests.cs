using System.Globalization;
using Akka.Configuration;
using static PeerPigeon.Hocon.Tests.Reading;

namespace PeerPigeon.Hocon.Tests;

public sealed class HoconSettingsTests
{
    [Theory]
    [InlineData("0.5 ns", 0)]
    [InlineData("100ns", 1)]
    [InlineData("5us", 50)]
    [InlineData("5 microseconds", 50)]
    [InlineData("0", 0)]
    [InlineData("\"00:01:00\"", 600_000_000)]
    [InlineData("\"1.00:00:00.5\"", 864_005_000_000)]
    [InlineData("1.5ms", 15_000)]
    [InlineData("10s", 100_000_000)]
    [InlineData("10 seconds", 100_000_000)]
    [InlineData("0.05 s", 500_000)]
    [InlineData("2m", 1_200_000_000)]
    [InlineData("1 hour", 36_000_000_000)]
    [InlineData("3d", 2_592_000_000_000)]
    [InlineData("\" 7 s \"", 70_000_000)]
    public void Duration_is_parsed_with_its_unit(string text, long ticks) =>
        Assert.Equal(ticks, Settings("x = " + text).GetTimeSpan("x").Ticks);

    [Fact]
    public void Infinite_is_a_duration_where_allowed()
    {
        var config = Settings("x = Infinite");

        Assert.Equal(Timeout.InfiniteTimeSpan, config.GetTimeSpan("x"));
        Assert.Throws<ConfigurationException>(() => config.GetTimeSpan("x", allowInfinite: false));
    }

    [Theory]
    [InlineData("512", 512L)]
    [InlineData("512 B", 512L)]
    [InlineData("64KiB", 65_536L)]
    [InlineData("64 kiB", 65_536L)]
    [InlineData("64k", 65_536L)]
    [InlineData("64 kB", 64_000L)]
    [InlineData("1.5 MiB", 1_572_864L)]
    [InlineData("1MB", 1_000_000L)]
    [InlineData("2 gibibytes", 2_147_483_648L)]
    [InlineData("3 TB", 3_000_000_000_000L)]
    [InlineData("7 EiB", 8_070_450_532_247_928_832L)]
    [InlineData("\"\"", null)]
    public void Size_is_parsed_with_its_unit(string text, long? bytes) =>
        Assert.Equal(bytes, Settings("x = " + text).GetByteSize("x"));

    [Theory]
    [InlineData("on", true), InlineData("yes", true), InlineData("true", true)]
    [InlineData("off", false), InlineData("no", false), InlineData("false", false)]
    public void A_boolean_has_three_spellings(string text, bool expected) =>
        Assert.Equal(expected, Settings("x = " + text).GetBoolean("x", !expected));

    [Fact]
    public void Numbers_are_parsed_as_every_numeric_type()
    {
        var config = Settings("i = -7, d = 2.5e3");

        Assert.Equal(-7, config.GetInt("i"));
        Assert.Equal(2500, config.GetDouble("d"));
    }

    [Fact]
    public void Missing_path_returns_the_given_default()
    {
        var config = Settings("a.b = 1");

        Assert.Equal(0, config.GetInt("a.c"));
        Assert.Equal(5, config.GetInt("a.c", 5));
        Assert.Equal(5, config.GetInt("a.b.c.d", 5));
        Assert.Null(config.GetString("a.c"));
        Assert.Equal("x", config.GetString("a.c", "x"));
        Assert.True(config.GetBoolean("a.c", true));
        Assert.Equal(TimeSpan.Zero, config.GetTimeSpan("a.c"));
        Assert.Equal(TimeSpan.FromSeconds(1), config.GetTimeSpan("a.c", TimeSpan.FromSeconds(1)));
        Assert.Null(config.GetByteSize("a.c"));
        Assert.Empty(config.GetStringList("a.c"));
        Assert.Null(config.GetSection("a.c"));
        Assert.Null(config.GetValue("a.c"));
        Assert.False(config.HasPath("a.c"));
    }

    [Fact]
    public void Object_or_array_is_not_read_as_a_string()
    {
        var config = Settings("a { b = [1] }");

        Assert.Null(config.GetString("a"));
        Assert.Null(config.GetString("a.b"));
    }

    public static TheoryData<string, Action<HoconSettings>, string> WrongValues => new()
    {
        { "many", c => c.GetInt("p.x"), "p.x is \"many\"; expected a whole number from -2147483648 to 2147483647" },
        { "1.5", c => c.GetInt("p.x"), "p.x is \"1.5\"; expected a whole number from -2147483648 to 2147483647" },
        { "3000000000", c => c.GetInt("p.x"), "p.x is \"3000000000\"; expected a whole number from -2147483648 to 2147483647" },
        { "null", c => c.GetInt("p.x"), "p.x is null; expected a whole number" },
        { "{}", c => c.GetInt("p.x"), "p.x is an object; expected a whole number" },
        { "much", c => c.GetDouble("p.x"), "p.x is \"much\"; expected a number such as 12 or 0.5" },
        { "maybe", c => c.GetBoolean("p.x"), "p.x is \"maybe\"; expected true, on, yes, false, off or no" },
        { "10 parsecs", c => c.GetTimeSpan("p.x"), "p.x is \"10 parsecs\"; expected a duration with a unit, such as 500ms, 10s or 5m" },
        { "60", c => c.GetTimeSpan("p.x"), "p.x is \"60\"; expected a duration with a unit" },
        { "\"01:30\"", c => c.GetTimeSpan("p.x"), "p.x is \"01:30\"; expected a duration with a unit" },
        { "\"24:00:00\"", c => c.GetTimeSpan("p.x"), "p.x is \"24:00:00\"; expected a duration with a unit" },
        { "-5s", c => c.GetTimeSpan("p.x"), "p.x is \"-5s\"; expected a duration" },
        { "s", c => c.GetTimeSpan("p.x"), "p.x is \"s\"; expected a duration" },
        { "99999999999 d", c => c.GetTimeSpan("p.x"), "p.x is \"99999999999 d\"; expected a duration" },
        { "5 stone", c => c.GetByteSize("p.x"), "p.x is \"5 stone\"; expected a size such as 512, 64KiB or 1MB" },
        { "8 EiB", c => c.GetByteSize("p.x"), "p.x is \"8 EiB\"; expected a size" },
        { "[{}]", c => c.GetStringList("p.x"), "p.x[0] is an object; expected a string" },
        { "one", c => c.GetStringList("p.x"), "p.x is \"one\"; expected an array of strings such as [a, b]" },
    };

    [Theory, MemberData(nameof(WrongValues), DisableDiscoveryEnumeration = true)]
    public void Invalid_value_is_reported_with_its_path_and_the_expected_type(string value, Action<HoconSettings> read, string expected)
    {
        var config = Settings($"p.x = {value}");

        var fault = Assert.Throws<ConfigurationException>(() => read(config));
        Assert.StartsWith(expected, fault.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a = 1, b { c = \"x y\", d = [1, { e = null }, []] , f {} }")]
    [InlineData("\"a.b\" { \"include\" = \"null\", \"\" = \"\", \"x\\ny\" = \"tab\\there \\u0001 \\\\ \\\"\" }")]
    [InlineData("a = \"//\", b = \"#\", c = \"1,2\", d = \"${x}\", e = \"+=\", f = \" lead\", g = \"trail \", h = é")]
    [InlineData("a = [[1, 2], [{ b = 1 }, { c = [] }]]")]
    [InlineData("")]
    public void Rendered_settings_parse_to_the_same_values(string hocon)
    {
        var value = HoconValue.Parse(hocon);

        Assert.Equal(Flat(value, ""), Flat(HoconValue.Parse(value.ToString()), ""));
    }

    private static List<string> Flat(HoconValue value, string path) => value switch
    {
        _ when value.GetObject() is { } items => [$"{path} object", .. items.Items.SelectMany(e => Flat(e.Value, $"{path}/{e.Key}"))],
        _ when value.IsArray() =>
            [$"{path} array", .. value.GetArray().SelectMany((e, i) => Flat(e, $"{path}[{i.ToString(CultureInfo.InvariantCulture)}]"))],
        _ => [$"{path} = {value.GetString() ?? "<null>"}"],
    };
}
