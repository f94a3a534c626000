using System.Text;
using Akka.Configuration;

namespace PeerPigeon.Hocon.Tests;

/// <summary>Files as people, Windows and old editors save them.</summary>
public sealed class HoconFileTests : IDisposable
{
    private const string Text = "# größer\npeerpigeon {\n  a = \"Zoë 🕊\"\n  b = 2\n}\n";
    private readonly string _file = Path.GetTempFileName();

    public static TheoryData<string, bool> Encodings => new()
    {
        { "utf-8", false }, { "utf-8", true }, { "utf-16", true }, { "utf-16BE", true }, { "utf-32", true }, { "utf-32BE", true },
    };

    public void Dispose() => File.Delete(_file);

    [Theory]
    [MemberData(nameof(Encodings))]
    public void Encoding_follows_the_byte_order_mark_and_defaults_to_UTF8(string name, bool marked)
    {
        var encoding = Encoding.GetEncoding(name);
        File.WriteAllBytes(_file, [.. marked ? encoding.GetPreamble() : [], .. encoding.GetBytes(Text)]);

        Assert.Equal("Zoë 🕊", HoconConfig.ParseFile(_file).GetString("peerpigeon.a"));
    }

    [Theory]
    [InlineData("\n")]
    [InlineData("\r\n")]
    [InlineData("\r")]
    public void All_line_ending_styles_are_accepted(string end)
    {
        File.WriteAllText(_file, Text.Replace("\n", end, StringComparison.Ordinal));

        var read = HoconConfig.ParseFile(_file);
        Assert.Equal(("Zoë 🕊", 2), (read.GetString("peerpigeon.a"), read.GetInt("peerpigeon.b")));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\ufeff")]
    [InlineData("# nothing\r")]
    public void File_without_settings_changes_nothing(string text)
    {
        File.WriteAllText(_file, text);

        Assert.Equal(1, HoconConfig.ParseFile(_file).WithFallback(HoconConfig.Parse("x = 1")).GetInt("x"));
    }

    [Fact]
    public void Windows_1252_is_refused_with_its_line()
    {
        File.WriteAllBytes(_file, Encoding.Latin1.GetBytes("peerpigeon {\n  hub.name = \"Müller\"\n}\n"));

        var refused = Assert.Throws<ConfigurationException>(() => HoconConfig.ParseFile(_file));
        Assert.Contains($"{_file}: line 2, column 16: the file is not UTF-8 text", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("ller", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(new byte[] { 0x23, 0, 0x0a, 0 }, "line 1, column 2: the file is not UTF-8")]
    [InlineData(new byte[] { 0x23, 0x0a, 0xe2, 0x82 }, "line 2, column 1: the file is not UTF-8")]
    public void File_that_is_not_text_in_any_encoding_is_refused_with_its_line(byte[] bytes, string said)
    {
        File.WriteAllBytes(_file, bytes);

        Assert.Contains(said, Assert.Throws<ConfigurationException>(() => HoconConfig.ParseFile(_file)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Endless_file_is_rejected()
    {
        File.WriteAllBytes(_file, new byte[HoconLimits.MaxTextLength + 1]);

        Assert.Contains(
            "longer than 4,194,304 characters", Assert.Throws<ConfigurationException>(() => HoconConfig.ParseFile(_file)).Message,
            StringComparison.Ordinal);
    }
}
