using PeerPigeon.Actors;
using PeerPigeon.Core;
using PeerPigeon.Dashboard.Display;
using PeerPigeon.Protocol;

namespace PeerPigeon.Dashboard.Tests.Display;

/// <summary>The display text for a peer's status.</summary>
public sealed class StatusTextTests
{
    private static readonly DateTimeOffset Now = new(2026, 3, 1, 12, 3, 30, TimeSpan.Zero);

    [Theory]
    [InlineData(FallbackPhase.Home, "gaming", true, null, "At home in gaming since 12:03.")]
    [InlineData(FallbackPhase.Thin, "gaming", true, 8, "Alone in gaming since 12:03; falling back to global in 8 s, unless a peer joins.")]
    [InlineData(FallbackPhase.Thin, "gaming", false, null, "Alone in gaming since 12:03. Fallback is off, so this peer waits here.")]
    [InlineData(FallbackPhase.Fallback, "global", true, 8, "In global since 12:03, because gaming is empty; checking again in 8 s.")]
    [InlineData(
        FallbackPhase.Fallback, "global", true, null, "In global since 12:03, because gaming is empty; returning as soon as gaming has peers.")]
    [InlineData(FallbackPhase.Fallback, "gaming", true, null, "Falling back to global, because gaming is empty.")]
    [InlineData(FallbackPhase.Returning, "global", true, 4, "In global; gaming has peers again, returning in 4 s.")]
    public void Each_fallback_phase_has_a_status_text(FallbackPhase phase, string active, bool allowed, int? next, string sentence)
    {
        MeshStatus status = new()
        {
            PeerId = PeerId.Parse(new string('a', PeerId.TextLength)),
            NetworkName = NetworkName.Parse(active),
            OriginalNetworkName = NetworkName.Parse("gaming"),
            IsInFallbackMode = active == "global",
            AllowGlobalFallback = allowed,
            IsActive = true,
            ConnectedCount = 1,
            Hub = new(Connected: true, Url: null, HomeCount: null),
            Fallback = new(
                phase, 0, Now.AddSeconds(-20).ToUnixTimeMilliseconds(),
                next is { } seconds ? Now.AddSeconds(seconds).ToUnixTimeMilliseconds() : null),
        };
        Assert.Equal(sentence, StatusText.Of(status, Now, TimeZoneInfo.Utc));
    }

    [Theory]
    [InlineData(FallbackPhase.Thin, "Without a link: gaming has 2 peers that cannot be reached.")]
    [InlineData(FallbackPhase.Fallback, "Falling back to global, because gaming has 2 peers that cannot be reached.")]
    public void A_home_with_unreachable_peers_is_not_called_empty(FallbackPhase phase, string sentence)
    {
        MeshStatus status = new()
        {
            PeerId = PeerId.Parse(new string('a', PeerId.TextLength)),
            NetworkName = NetworkName.Parse("gaming"),
            OriginalNetworkName = NetworkName.Parse("gaming"),
            IsActive = true,
            Fallback = new(phase, 0, null, null) { UnreachableHomePeers = 2 },
        };
        Assert.Equal(sentence, StatusText.Of(status, Now, TimeZoneInfo.Utc));
    }

    [Theory, InlineData(null, "–"), InlineData(0.26, "0.3 ms"), InlineData(81.6, "82 ms")]
    public void A_round_trip_is_rounded(double? milliseconds, string text) => Assert.Equal(text, StatusText.RoundTrip(milliseconds));

    [Theory, InlineData(-1, "12:02:30"), InlineData(-24 * 60, "2026-02-28 12:03"), InlineData(12 * 60, "2026-03-02 00:03")]
    public void Timestamp_from_another_day_includes_its_date(int minutes, string words) =>
        Assert.Equal(words, StatusText.Moment(Now.AddMinutes(minutes), Now, TimeZoneInfo.Utc));

    [Theory]
    [InlineData("gaming", true, "When gaming has no other peers, this peer falls back to global and returns automatically.")]
    [InlineData("gaming", false, "Off: when gaming has no other peers, this peer waits there.")]
    [InlineData("global", true, "The home network is global, so fallback does not apply.")]
    public void Fallback_is_promised_only_where_it_can_happen(string home, bool allowed, string sentence) => Assert.Equal(
        sentence,
        StatusText.FallbackHint(new()
        {
            PeerId = PeerId.Parse(new string('a', PeerId.TextLength)), OriginalNetworkName = NetworkName.Parse(home), AllowGlobalFallback = allowed
        }));
}
