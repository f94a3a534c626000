namespace PeerPigeon.Protocol.Tests;

public class SightingTests
{
    [Theory]
    [InlineData("AAAAAAAAAAAAAAAAA")]                  // an invalid length for base64url
    [InlineData("AAAAAAAAAAAAAAAAAB")]                 // non-zero padding bits
    public void Sighting_with_invalid_base64url_matches_no_network(string text)
    {
        RawJson json = Golden.Json($$"""{"salt":"{{text}}","tag":"{{text}}"}""");
        Assert.True(Sighting.TryRead(json, out Sighting? sighting, out _));
        Assert.False(sighting.IsOf(NetworkName.Parse("work"), secret: null, Golden.PeerA));
    }
}
