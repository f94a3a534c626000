using System.Security.Cryptography;
using System.Text;

namespace PeerPigeon.Transport.Tests;

/// <summary>RFC 9180, appendix A.3.1: DHKEM(P-256, HKDF-SHA256), HKDF-SHA256, AES-128-GCM, base mode.</summary>
public sealed class HpkeContextTests
{
    private const string Encapsulated =
        "04a92719c6195d5085104f469a8b9814d5838ff72b60501e2c4466e5e67b325ac98536d7b61a1af4b78e5b7f951c0900be863c403ce65c9bfcb9382657222d18c4";

    private static readonly byte[] Info = "Ode on a Grecian Urn"u8.ToArray(), Message = "Beauty is truth, truth beauty"u8.ToArray();

    [Theory]
    [InlineData(0, "5ad590bb8baa577f8619db35a36311226a896e7342a6d836d8b7bcd2f20b6c7f9076ac232e3ab2523f39513434")]
    [InlineData(1, "fa6f037b47fc21826b610172ca9637e82d6e5801eb31cbd3748271affd4ecb06646e0329cbdf3c3cd655b28e82")]
    [InlineData(2, "895cabfac50ce6c6eb02ffe6c048bf53b7f7be9a91fc559402cbc5b8dcaeb52b2ccc93e466c28fb55fed7a7fec")]
    [InlineData(4, "8787491ee8df99bc99a246c4b3216d3d57ab5076e18fa27133f520703bc70ec999dd36ce042e44f0c3169a6a8f")]
    [InlineData(255, "2ad71c85bf3f45c6eca301426289854b31448bcf8a8ccb1deef3ebd87f60848aa53c538c30a4dac71d619ee2cd")]
    [InlineData(256, "10f179686aa2caec1758c8e554513f16472bd0a11e2a907dde0b212cbe87d74f367f8ffe5e41cd3e9962a6afb2")]
    public void Seal_and_open_match_the_RFC_test_vectors(ulong number, string encrypted)
    {
        byte[] bound = Encoding.ASCII.GetBytes($"Count-{number}");
        using ECDiffieHellman recipient = Key("f3ce7fdae57e1a310d87f1ebbde6f328be0a99cdbcadf4d6589cf29de4b8ffd2");

        Assert.True(HpkeContext.TryCreateSender(
            CurvePoint.Of(recipient), Info, out byte[]? encapsulated, out HpkeContext? sender,
            Key("4995788ef4b9d6132b249ce59a77281493eb39af373d236a1fe415cb0c2d7beb")));
        Assert.Equal(Encapsulated, Convert.ToHexStringLower(encapsulated));
        Assert.Equal(encrypted, Convert.ToHexStringLower(sender.Seal(number, Message, bound)));

        Assert.True(HpkeContext.TryCreateRecipient(recipient, encapsulated, Info, out HpkeContext? receiver));
        Assert.True(receiver.TryOpen(number, Convert.FromHexString(encrypted), bound, out byte[]? opened));
        Assert.Equal(Message, opened);
    }

    [Fact]
    public void Open_fails_with_another_key_sequence_number_info_or_associated_data_or_after_tampering()
    {
        using ECDiffieHellman recipient = Key(), other = Key();
        Assert.True(HpkeContext.TryCreateSender(CurvePoint.Of(recipient), Info, out byte[]? encapsulated, out HpkeContext? sender));
        byte[] encrypted = sender.Seal(7, Message, Info);

        Assert.True(Opens(recipient, Info, 7, encrypted, Info));
        Assert.False(Opens(other, Info, 7, encrypted, Info));
        Assert.False(Opens(recipient, Message, 7, encrypted, Info));
        Assert.False(Opens(recipient, Info, 8, encrypted, Info));
        Assert.False(Opens(recipient, Info, 7, encrypted, Message));
        Assert.False(Opens(recipient, Info, 7, [.. encrypted[..^1], (byte)(encrypted[^1] ^ 1)], Info));
        Assert.False(Opens(recipient, Info, 7, [1, 2, 3], Info));

        bool Opens(ECDiffieHellman key, byte[] info, ulong number, byte[] message, byte[] bound) =>
            HpkeContext.TryCreateRecipient(key, encapsulated, info, out HpkeContext? context) && context.TryOpen(number, message, bound, out _);
    }

    [Fact]
    public void Invalid_public_key_is_refused()
    {
        using ECDiffieHellman recipient = Key();

        foreach (byte[] point in (byte[][])[[], [4], new byte[CurvePoint.Bytes], [4, .. new byte[63], 1]])
        {
            Assert.False(HpkeContext.TryCreateSender(point, Info, out _, out _));
            Assert.False(HpkeContext.TryCreateRecipient(recipient, point, Info, out _));
        }
    }

    private static ECDiffieHellman Key(string? secret = null) => secret is null
        ? ECDiffieHellman.Create(ECCurve.NamedCurves.nistP256)
        : ECDiffieHellman.Create(new ECParameters { Curve = ECCurve.NamedCurves.nistP256, D = Convert.FromHexString(secret) });
}
