using PeerPigeon.Actors;
using PeerPigeon.Cli.Join;
using PeerPigeon.Cli.Terminal;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Join;

public class JoinCompletionTests
{
    private static readonly NetworkName Gaming = NetworkName.Parse("gaming");
    private readonly FakeMesh _mesh = new();

    [Theory]
    [InlineData("/d", "/dht /disconnect /dm")]
    [InlineData("/dm b", "bbbb0000")]
    [InlineData("/dm ", "bbbb0000 cccc0000")]
    [InlineData("/file ", "bbbb0000 cccc0000")]
    [InlineData("/network w", "work")]
    [InlineData("/fallback ", "off on")]
    [InlineData("/dht g", "get")]
    [InlineData("/store ", "delete get list put")]
    [InlineData("hello /d", "")]
    [InlineData("/dm bbbb /d", "")]
    public void Completion_offers_commands_peers_networks_and_keywords_by_position(string before, string offered)
    {
        _mesh.Linked.Add(new(Id('b'), Gaming, "connected", "outgoing", "direct", 5, null, 1, 2));
        _mesh.Members = new(
            Gaming,
            [new(Id('c'), Gaming, [], null, IsSuspected: false, Verified: true), new(
                _mesh.PeerId, Gaming, [], null, IsSuspected: false, Verified: true)],
            Estimate: 3);

        Completion completion = new JoinCompletion(_mesh, new(_mesh, TimeProvider.System)).Of(before);

        Assert.Equal(offered, string.Join(' ', completion.Candidates));
    }

    [Theory]
    [InlineData(FallbackPhase.Home, "gaming", null, "aaaaaaaa  gaming  ·  1 link, 4 known  ·  hub connected")]
    [InlineData(FallbackPhase.Thin, "gaming", 8, "aaaaaaaa  gaming, alone; fallback in 8 s  ·  1 link, 4 known  ·  hub connected")]
    [InlineData(
        FallbackPhase.Fallback, "global", 8,
        "aaaaaaaa  in global since 12:03, because gaming is empty; next check in 8 s  ·  1 link, 4 known  ·  hub connected")]
    [InlineData(FallbackPhase.Returning, "global", 2, "aaaaaaaa  in global, returning to gaming in 2 s  ·  1 link, 4 known  ·  hub connected")]
    public void Status_row_describes_the_fallback_phase(FallbackPhase phase, string network, int? next, string row)
    {
        DateTimeOffset now = new(2026, 5, 1, 12, 4, 0, TimeSpan.Zero);
        MeshStatus status = _mesh.GetStatus() with
        {
            NetworkName = NetworkName.Parse(network), ConnectedCount = 1, DiscoveredCount = 4, Connected = true, IsActive = true,
            Fallback = new(
                phase, null, now.AddMinutes(-1).ToUnixTimeMilliseconds(), next is { } s ? now.AddSeconds(s).ToUnixTimeMilliseconds() : null),
        };

        Assert.Equal(row, StatusRow.Of(status, now, TimeZoneInfo.Utc, 120, AnsiColors.None));
        Assert.True(TextWidth.Of(StatusRow.Of(status, now, TimeZoneInfo.Utc, 30, AnsiColors.None)) <= 30);
    }

    [Theory]
    [InlineData("../../etc/passwd", "passwd")]
    [InlineData("C:\\boot.ini", "boot.ini")]
    [InlineData(".bashrc", "_.bashrc")]
    [InlineData("..", "stream-ab12")]
    [InlineData("NUL", "_NUL")]
    [InlineData("com1.tar.gz", "_com1.tar.gz")]
    [InlineData("Aux .txt", "_Aux .txt")]
    [InlineData("LPT²", "_LPT²")]
    [InlineData("CONOUT$", "_CONOUT$")]
    [InlineData("con. .", "_con")]
    [InlineData("console.log", "console.log")]
    [InlineData("setup.exe. ", "setup.exe")]
    [InlineData(null, "stream-ab12")]
    [InlineData("a\u001b[31mb.txt", "au001b[31mb.txt")]
    public void Remote_file_names_are_sanitized(string? remoteName, string sanitized) =>
        Assert.Equal(sanitized, FileReceiver.SafeName(remoteName, "ab-12"));

    [Fact]
    public void Shortening_a_name_does_not_produce_a_device_name() =>
        Assert.Equal("_NUL", FileReceiver.SafeName($"NUL{new string(' ', 300)}x", "ab-12"));

    private static PeerId Id(char digit) => PeerId.Parse(new string(digit, 4) + new string('0', 36));
}
