using System.Security.Cryptography;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

public sealed class PeerKeyTests
{
    private static readonly byte[] Data = "what was said"u8.ToArray();

    [Fact]
    public void A_key_survives_export_and_import_with_the_same_id()
    {
        using var key = EcdsaPeerKey.Create();
        using var again = EcdsaPeerKey.Import(key.Export());
        Assert.Equal((key.Id, key.PublicKey), (again.Id, again.PublicKey));
        Assert.True(new EcdsaSignatureVerifier().Verify(key.PublicKey, Data, again.Sign(Data)));
    }

    [Fact]
    public void The_id_is_the_first_twenty_bytes_of_the_hash_of_the_public_key()
    {
        using var key = EcdsaPeerKey.Create();
        byte[] info = System.Buffers.Text.Base64Url.DecodeFromChars(key.PublicKey);
        Assert.Equal(PeerId.FromBytes(SHA256.HashData(info).AsSpan(0, 20)), key.Id);
        Assert.True(new EcdsaSignatureVerifier().TryGetId(key.PublicKey, out PeerId id));
        Assert.Equal(key.Id, id);
    }

    [Fact]
    public void Signature_is_valid_only_for_its_key_and_data()
    {
        using EcdsaPeerKey key = EcdsaPeerKey.Create(), other = EcdsaPeerKey.Create();
        var verifier = new EcdsaSignatureVerifier();
        byte[] signature = key.Sign(Data);
        Assert.Equal(64, signature.Length);
        Assert.True(verifier.Verify(key.PublicKey, Data, signature));
        Assert.False(verifier.Verify(other.PublicKey, Data, signature));
        Assert.False(verifier.Verify(key.PublicKey, "what was not said"u8, signature));
        Assert.False(verifier.Verify(key.PublicKey, Data, signature.AsSpan(0, 63)));
        signature[5] ^= 1;
        Assert.False(verifier.Verify(key.PublicKey, Data, signature));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("!!!!")]
    [InlineData("AAAA")]
    public void Invalid_key_verifies_nothing_and_has_no_id(string? text)
    {
        var verifier = new EcdsaSignatureVerifier();
        Assert.False(verifier.TryGetId(text, out _));
        Assert.False(verifier.Verify(text ?? "", Data, new byte[64]));
    }

    [Fact]
    public void Out_of_range_signatures_are_rejected_without_affecting_later_ones()
    {
        using var key = EcdsaPeerKey.Create();
        EcdsaSignatureVerifier verifier = new();
        byte[] data = [1, 2, 3];
        byte[] good = key.Sign(data);
        byte[] order = Convert.FromHexString("FFFFFFFF00000000FFFFFFFFFFFFFFFFBCE6FAADA7179E84F3B9CAC2FC632551");
        byte[][] numbers = [new byte[32], order, [.. Enumerable.Repeat((byte)0xFF, 32)]];

        foreach (byte[] number in numbers)
        {
            Assert.False(verifier.Verify(key.PublicKey, data, [.. number, .. good[32..]]));
            Assert.False(verifier.Verify(key.PublicKey, data, [.. good[..32], .. number]));
            Assert.True(verifier.Verify(key.PublicKey, data, good));
        }
    }

    [Fact]
    public void A_key_on_another_curve_is_refused()
    {
        using var other = ECDsa.Create(ECCurve.NamedCurves.nistP384);
        string text = System.Buffers.Text.Base64Url.EncodeToString(other.ExportSubjectPublicKeyInfo());
        Assert.False(new EcdsaSignatureVerifier().TryGetId(text, out _));
        Assert.Throws<CryptographicException>(() => EcdsaPeerKey.Import(other.ExportPkcs8PrivateKey()));
        Assert.Throws<CryptographicException>(() => EcdsaPeerKey.Import("not a key"u8));
    }

    [Fact]
    public void Key_with_any_damaged_byte_is_refused_or_keeps_its_id()
    {
        using var key = EcdsaPeerKey.Create();
        for (var i = 0; i < key.Export().Length; i++)
        {
            byte[] damaged = key.Export();
            damaged[i] ^= 0x10;
            Exception? error = Record.Exception(() =>
            {
                using var read = EcdsaPeerKey.Import(damaged);
                Assert.Equal(key.Id, read.Id);
            });
            Assert.True(error is null or CryptographicException, $"byte {i}: {error}");
        }
    }

    [Fact]
    public void Failure_of_the_system_is_not_reported_as_an_invalid_key()
    {
        using var key = EcdsaPeerKey.Create();
        var failures = 1;
        using ECDsa read = PrivateKeyImport.FromPkcs8(key.Export(), Create);
        Assert.Equal(key.Id, PeerId.FromPublicKey(read.ExportSubjectPublicKeyInfo()));

        failures = int.MaxValue;
        IOException error = Assert.Throws<IOException>(() => PrivateKeyImport.FromPkcs8(key.Export(), Create));
        Assert.Contains("(File not found.); keep the key files", error.Message, StringComparison.Ordinal);

        ECDsa Create() => failures-- > 0 ? throw new CryptographicException("File not found.") : ECDsa.Create();
    }

    [Fact]
    public void Verifier_still_works_after_its_key_cache_overflows()
    {
        var verifier = new EcdsaSignatureVerifier(maxKeys: 2);
        for (var i = 0; i < 10; i++)
        {
            using var key = EcdsaPeerKey.Create();
            Assert.True(verifier.Verify(key.PublicKey, Data, key.Sign(Data)));
        }
    }
}
