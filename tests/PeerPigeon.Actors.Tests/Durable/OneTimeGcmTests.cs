using System.Runtime.InteropServices;
using System.Security.Cryptography;
using PeerPigeon.Actors.Internal.Features.Durable;
using PeerPigeon.Transport;

namespace PeerPigeon.Actors.Tests;

/// <summary>Each theory runs with a context of OpenSSL, if the platform has one, and with the fallback.</summary>
[Trait("Tier", "Commit")]
public sealed class OneTimeGcmTests
{
    private static readonly int[] Lengths = [0, 1, 15, 16, 17, 0, 100, 4096, 1 << 20, 0];

    [Fact]
    public void Context_exists_only_where_dotnet_uses_the_same_library()
    {
        using var context = OpenSslGcmContext.TryCreate();

        Assert.Equal(OpenSslKeyContext.IsSupported, context is not null);
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Bytes_are_those_of_AesGcm(bool keepsContext)
    {
        using OpenSslGcmContext? context = keepsContext ? OpenSslGcmContext.TryCreate() : null;
        Random random = new(1);
        foreach (int length in Lengths)
        {
            var expected = Sample.Create(random, length);
            var output = new byte[length];
            var tag = new byte[OneTimeGcm.TagBytes];

            OneTimeGcm.Encrypt(context, expected.Key, expected.Content, output, tag);
            Assert.Equal(expected.Encrypted, output);
            Assert.Equal(expected.Tag, tag);

            var other = Sample.Create(random, length);
            Assert.True(OneTimeGcm.TryDecrypt(context, other.Key, other.Encrypted, other.Tag, output));
            Assert.Equal(other.Content, output);
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Any_changed_bit_is_refused_and_leaves_no_plaintext(bool keepsContext)
    {
        using OpenSslGcmContext? context = keepsContext ? OpenSslGcmContext.TryCreate() : null;
        foreach (int length in (int[])[0, 40])
        {
            var sample = Sample.Create(new(2), length);
            var output = new byte[length];
            foreach (byte[] part in (byte[][])[sample.Key, sample.Encrypted, sample.Tag])
            {
                for (var bit = 0; bit < part.Length * 8; bit++)
                {
                    var mask = (byte)(1 << (bit % 8));
                    part[bit / 8] ^= mask;
                    Assert.False(OneTimeGcm.TryDecrypt(context, sample.Key, sample.Encrypted, sample.Tag, output));
                    Assert.Equal(new byte[length], output);
                    Assert.Equal(0u, context is null ? 0 : ERR_peek_error());

                    part[bit / 8] ^= mask;
                    Assert.True(OneTimeGcm.TryDecrypt(context, sample.Key, sample.Encrypted, sample.Tag, output));
                    Assert.Equal(sample.Content, output);
                }
            }
        }
    }

    [Theory, InlineData(true), InlineData(false)]
    public void Short_tag_key_or_output_is_refused(bool keepsContext)
    {
        using OpenSslGcmContext? context = keepsContext ? OpenSslGcmContext.TryCreate() : null;
        (byte[] key, byte[] content, byte[] encrypted, byte[] tag) = Sample.Create(new(3), 40);

        Assert.ThrowsAny<ArgumentException>(() => OneTimeGcm.TryDecrypt(context, key, encrypted, tag.AsSpan(0, 12), new byte[40]));
        Assert.ThrowsAny<ArgumentException>(() => OneTimeGcm.TryDecrypt(context, key, encrypted, tag, new byte[39]));
        Assert.ThrowsAny<ArgumentException>(() => OneTimeGcm.Encrypt(context, key, content, new byte[39], new byte[16]));
        Assert.ThrowsAny<ArgumentException>(() => OneTimeGcm.Encrypt(context, key, content, new byte[40], new byte[12]));
        Assert.ThrowsAny<Exception>(() => OneTimeGcm.Encrypt(context, key.AsSpan(1), content, new byte[40], new byte[16]));
    }

    [Fact]
    public Task Threads_do_not_disturb_each_other() => Task.WhenAll(Enumerable.Range(0, 16).Select(seed =>
        Task.Factory.StartNew(() => EncryptAndDecryptMany(new(seed)), default, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

    private static void EncryptAndDecryptMany(Random random)
    {
        for (var i = 0; i < 1000; i++)
        {
            var expected = Sample.Create(random, random.Next(2000));
            var encrypted = new byte[expected.Content.Length];
            var content = new byte[expected.Content.Length];
            var tag = new byte[OneTimeGcm.TagBytes];

            OneTimeGcm.Encrypt(expected.Key, expected.Content, encrypted, tag);

            Assert.Equal(expected.Tag, tag);
            Assert.True(OneTimeGcm.TryDecrypt(expected.Key, encrypted, tag, content));
            Assert.Equal(expected.Content, content);
        }
    }

    [DllImport("libcrypto.so.3"), DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern nuint ERR_peek_error();

    private sealed record Sample(byte[] Key, byte[] Content, byte[] Encrypted, byte[] Tag)
    {
        public static Sample Create(Random random, int length)
        {
            Sample sample = new(new byte[32], new byte[length], new byte[length], new byte[16]);
            random.NextBytes(sample.Key);
            random.NextBytes(sample.Content);
            using AesGcm aes = new(sample.Key, sample.Tag.Length);
            aes.Encrypt(new byte[12], sample.Content, sample.Encrypted, sample.Tag);
            return sample;
        }
    }
}
