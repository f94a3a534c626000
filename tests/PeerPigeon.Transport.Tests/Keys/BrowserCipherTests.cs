using System.Buffers.Text;
using System.Security.Cryptography;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

/// <summary>Checks compatibility with messages that PeerPigeon 1.1.3 encrypted.</summary>
public sealed class BrowserCipherTests
{
    private const string Public = "HkWDdjBvHnuZAMg7mPvn3cxnN5JhAU6fy5yxX98HwfY.NQNpc8jy9-k0RqoCIPIkahIwNNiYOdRRwTofbAXaEE8";
    private const string Private = "ThuifxcowAJHjW1fBU7TRSyocCPDI2kTrFdt8C82fJo";
    private const string Data = """
        {"ciphertext":"KOWcXEAdLRPMQFZYo2B7yb3j2qQI8phGFMWd","iv":"KIb8LCNv_NWF6NGI",
         "sender":"pQBHGXvHUZMXk0BFxGG4Jz9L56eVgUK_BSwZmdrTGI0.spXDbNd63k_GokWjARuaKXiWc6_Ns_RsJcYke3YR-1E","timestamp":1795345963537}
        """;

    private static readonly DateTimeOffset Now = new(2026, 12, 21, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Legacy_message_decrypts_with_its_recipient_key()
    {
        using MessageCipher keys = Keys(), others = new([]);
        others.KeyAt(Now);
        RawJson content = RawJson.From(new JObject { ["encrypted"] = true, ["data"] = JObject.Parse(Data) });

        Assert.Equal(Public, new BrowserCipher(keys, new Random(1)).PublicKeyAt(Now));
        Assert.True(new BrowserCipher(keys, new Random(1)).TryOpen(content, out RawJson message));
        Assert.Equal("\"hello bob\"", message.ToString());
        Assert.False(new BrowserCipher(others, new Random(1)).TryOpen(content, out _));
    }

    [Fact]
    public void Encrypted_message_has_the_legacy_format_and_decrypts_at_the_recipient()
    {
        using MessageCipher ours = new([]), theirs = Keys();
        RawJson message = RawJson.From(new JObject { ["a"] = 1 });

        RawJson content = new BrowserCipher(ours, new SecureRandom()).Seal(Public, message, "signing key", 5)!.Value;

        var json = (JObject)content.ToToken();
        Assert.Equal(["encrypted", "data", "from", "nonce", "timestamp"], json.Properties().Select(property => property.Name));
        Assert.Equal(["ciphertext", "iv", "sender", "timestamp"], ((JObject)json["data"]!).Properties().Select(property => property.Name));
        Assert.Equal(16, ((string)json["nonce"]!).Length);
        Assert.True(new BrowserCipher(theirs, new SecureRandom()).TryOpen(content, out RawJson opened));
        Assert.Equal(message, opened);
    }

    [Theory]
    [InlineData("")]
    [InlineData("a.b")]
    [InlineData("HkWDdjBvHnuZAMg7mPvn3cxnN5JhAU6fy5yxX98HwfY")]
    [InlineData("AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA.AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA")]
    public void Seal_returns_null_for_an_invalid_key(string key)
    {
        using MessageCipher ours = new([]);

        Assert.Null(new BrowserCipher(ours, new SecureRandom()).Seal(key, RawJson.FromString("x"), "", 0));
    }

    [Theory]
    [InlineData("""{"encrypted":false,"data":{}}""")]
    [InlineData("""{"encrypted":true}""")]
    [InlineData("""{"encrypted":true,"data":"x"}""")]
    [InlineData("""{"encrypted":true,"data":{"ciphertext":"AA","iv":"AA","sender":"AA.AA"}}""")]
    [InlineData("\"text\"")]
    public void Content_in_another_format_does_not_decrypt(string content)
    {
        using MessageCipher keys = Keys();

        Assert.False(new BrowserCipher(keys, new SecureRandom()).TryOpen(RawJson.From(JToken.Parse(content)), out _));
    }

    private static MessageCipher Keys()
    {
        Assert.True(LegacyKeyFormat.TryRead(Public, out byte[]? point));
        using var pair = ECDiffieHellman.Create(new ECParameters
        {
            Curve = ECCurve.NamedCurves.nistP256,
            D = Base64Url.DecodeFromChars(Private),
            Q = new() { X = point[1..33], Y = point[33..] },
        });
        return new([EncryptionKey.Import(pair.ExportPkcs8PrivateKey(), Now)]);
    }
}
