using System.Formats.Asn1;
using System.Numerics;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Transport.Tests;

/// <summary>A key with cached OpenSSL contexts signs and verifies exactly as .NET does.</summary>
public sealed class PreparedEcdsaTests
{
    private const string Order = "ffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551";

    private static readonly byte[] Data = "what was said"u8.ToArray();

    // One signature of 128 has a number that begins with a zero.
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Signatures_interoperate_with_dotnet_and_fail_for_other_data(bool withContexts)
    {
        using var dotnet = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using PreparedEcdsa ours = Import(dotnet, withContexts);
        for (var length = 0; length < 1000; length++)
        {
            var data = new byte[length];
            byte[] theirs = dotnet.SignData(data, HashAlgorithmName.SHA256);

            Assert.True(dotnet.VerifyData(data, ours.Sign(data), HashAlgorithmName.SHA256));
            Assert.True(ours.Verify(data, theirs));
            Assert.False(ours.Verify(Data, theirs));
        }
    }

    [Fact]
    public void Out_of_range_signatures_are_rejected_without_affecting_later_ones()
    {
        using var dotnet = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using PreparedEcdsa ours = Import(dotnet);
        byte[] good = ours.Sign(Data);
        byte[][] numbers = [new byte[32], [.. new byte[31], 1], Convert.FromHexString(Order), [.. Enumerable.Repeat((byte)0xFF, 32)]];

        foreach (byte[] number in numbers)
        {
            Assert.False(ours.Verify(Data, [.. number, .. good[32..]]));
            Assert.False(ours.Verify(Data, [.. good[..32], .. number]));
            Assert.All(numbers, other => Assert.False(ours.Verify(Data, [.. number, .. other])));
            Assert.True(ours.Verify(Data, good));
        }

        Assert.False(ours.Verify(Data, []));
        Assert.False(ours.Verify(Data, [.. good, 0]));
    }

    [Fact]
    public void The_DER_form_is_that_of_RFC_3279_and_reads_back()
    {
        Random random = new(1);
        var der = new byte[DerSignature.MaxDerBytes];
        for (var round = 0; round < 20_000; round++)
        {
            var signature = new byte[64];
            random.NextBytes(signature);
            signature.AsSpan(0, random.Next(33)).Clear();
            signature.AsSpan(32, random.Next(33)).Clear();
            AsnWriter expected = new(AsnEncodingRules.DER);
            using (expected.PushSequence())
            {
                expected.WriteInteger(new BigInteger(signature.AsSpan(..32), isUnsigned: true, isBigEndian: true));
                expected.WriteInteger(new BigInteger(signature.AsSpan(32..), isUnsigned: true, isBigEndian: true));
            }

            Assert.Equal(expected.Encode(), der[..DerSignature.FromFixed(signature, der)]);
            Assert.Equal(signature, DerSignature.ToFixed(expected.Encode()));
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Disposed_key_cannot_sign(int signedBefore)
    {
        var key = EcdsaPeerKey.Create();
        for (var i = 0; i < signedBefore; i++)
            key.Sign(Data);

        key.Dispose();

        Assert.Throws<ObjectDisposedException>(() => key.Sign(Data));
    }

    [OpenSsl3Fact]
    public void Contexts_are_kept_where_dotnet_uses_OpenSSL_3()
    {
        using ECDsa key = PreparedEcdsa.CreateKey();
        key.GenerateKey(ECCurve.NamedCurves.nistP256);

        using OpenSslKeyContext? signing = OpenSslKeyContext.ForSigning(key), verifying = OpenSslKeyContext.ForVerifying(key);

        Assert.NotNull(signing);
        Assert.NotNull(verifying);
    }

    [OpenSsl3Fact]
    public void A_failure_leaves_no_error_for_the_next_caller_of_OpenSSL()
    {
        using var dotnet = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        ECDsa publicKey = PreparedEcdsa.CreateKey();
        publicKey.ImportSubjectPublicKeyInfo(dotnet.ExportSubjectPublicKeyInfo(), out _);
        using PreparedEcdsa ours = new(publicKey);

        Assert.False(ours.Verify(Data, new byte[64]));
        Assert.Equal(0u, ERR_peek_error());
        Assert.Throws<CryptographicException>(() => ours.Sign(Data));
        Assert.Equal(0u, ERR_peek_error());
    }

    private static PreparedEcdsa Import(ECDsa from, bool withContexts = true)
    {
        ECDsa key = withContexts ? PreparedEcdsa.CreateKey() : ECDsa.Create();
        key.ImportParameters(from.ExportParameters(includePrivateParameters: true));
        return new(key);
    }

    [DllImport("libcrypto.so.3"), DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nuint ERR_peek_error();

    private sealed class OpenSsl3FactAttribute : FactAttribute
    {
        public OpenSsl3FactAttribute()
        {
            if (!Platform.UsesLinuxFeatures || SafeEvpPKeyHandle.OpenSslVersion >> 28 != 3)
                Skip = $"contexts are kept only on Linux with OpenSSL 3, and without {Platform.PortableVariable}";
        }
    }
}
