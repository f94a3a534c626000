using System.Buffers.Text;
using System.Security.Cryptography;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

/// <summary>Public keys are untrusted input: an import of an invalid one returns false and never throws.</summary>
public sealed class KeyImportTests
{
    [Fact]
    public void Key_with_one_flipped_bit_is_rejected()
    {
        using EcdsaPeerKey ours = EcdsaPeerKey.Create(), theirs = EcdsaPeerKey.Create();
        EcdsaSignatureVerifier verifier = new();
        byte[] key = Base64Url.DecodeFromChars(theirs.PublicKey), signature = theirs.Sign("text"u8);
        Assert.True(verifier.Verify(theirs.PublicKey, "text"u8, signature) && ours.TryAgree(theirs.PublicKey, out _));

        for (var bit = 0; bit < 8 * key.Length; bit++)
        {
            byte[] damaged = [.. key];
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            string text = Base64Url.EncodeToString(damaged);

            // The platform never sees it, so this holds on every operating system.
            Assert.False(CurvePoint.TryReadKey(text, out _));
            Assert.False(verifier.TryGetId(text, out _) || verifier.Verify(text, "text"u8, signature) || ours.TryAgree(text, out _));
        }
    }

    [Fact]
    public void Key_on_another_curve_is_rejected()
    {
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP384);

        Assert.False(new EcdsaSignatureVerifier().TryGetId(Base64Url.EncodeToString(other.ExportSubjectPublicKeyInfo()), out _));
    }

    [Fact]
    public void Both_sides_agree_on_the_same_secret()
    {
        using EcdsaPeerKey one = EcdsaPeerKey.Create(), two = EcdsaPeerKey.Create();

        Assert.True(one.TryAgree(two.PublicKey, out byte[]? first));
        Assert.True(two.TryAgree(one.PublicKey, out byte[]? second));
        Assert.Equal(first, second);
    }

    [Fact, Trait("Category", Fuzz.Category)]
    public void Invalid_key_shares_and_encryption_keys_never_throw()
    {
        Random random = new(2);
        using MessageCipher cipher = new([], random: random);
        EncryptionKey own = cipher.KeyAt(default);
        SealedContent sealedContent = cipher.Seal(own.PublicKey, "info", "text"u8, [], default)!;
        Assert.True(cipher.TryOpen(sealedContent, "info", [], out _));

        for (var round = 0; round < Fuzz.Rounds(3000); round++)
        {
            byte[] point = round % 3 == 0 ? new byte[random.Next(70)] : Base64Url.DecodeFromChars(own.PublicKey);
            if (round % 3 == 1)
                random.NextBytes(point.AsSpan(1));
            else if (round % 3 == 2)
                point[random.Next(point.Length)] ^= (byte)random.Next(1, 256);

            Assert.False(cipher.TryOpen(sealedContent with { Share = point }, "info", [], out _));
            Assert.Null(cipher.Seal(Base64Url.EncodeToString(point), "info", "text"u8, [], default));
            Assert.False(point is [4, ..] and { Length: CurvePoint.Bytes } && BrowserCipher.IsKey(LegacyKeyFormat.Of(point)));
        }
    }

    [Fact]
    public void A_message_key_is_erased_after_three_weeks_although_no_new_one_is_needed()
    {
        List<int> saved = [];
        using MessageCipher cipher = new([], keys => saved.Add(keys.Count));
        DateTimeOffset created = cipher.KeyAt(default).Created;

        cipher.EraseExpired(created.AddDays(20.9));
        cipher.EraseExpired(created.AddDays(21));

        Assert.Equal([1, 0], saved);
    }
}
