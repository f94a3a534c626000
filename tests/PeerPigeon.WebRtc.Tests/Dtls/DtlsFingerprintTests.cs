namespace PeerPigeon.WebRtc.Tests;

public sealed class DtlsFingerprintTests
{
    [Fact]
    public void Generated_certificates_are_distinct()
    {
        using var one = DtlsCertificate.Create(DateTimeOffset.UnixEpoch);
        using var other = DtlsCertificate.Create(DateTimeOffset.UnixEpoch);

        Assert.NotEqual(one.Fingerprint, other.Fingerprint);
        Assert.Equal(
            $"sha-256 {string.Join(':', Convert.ToHexString(one.Fingerprint.Hash).Chunk(2).Select(pair => new string(pair)))}",
            one.Fingerprint.ToString());
        Assert.True(DtlsFingerprint.TryParse(one.Fingerprint.ToString().ToLowerInvariant(), out DtlsFingerprint? read));
        Assert.Equal(one.Fingerprint, read);
    }

    [Theory]
    [InlineData("")]
    [InlineData("sha-256")]
    [InlineData("sha-1 AA:BB")]
    [InlineData("sha-256 AA:BB")]
    [InlineData("sha-256 G0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0")]
    [InlineData("sha-256 B0-B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0:B0")]
    public void Malformed_fingerprints_are_rejected(string text) => Assert.False(DtlsFingerprint.TryParse(text, out _));
}
