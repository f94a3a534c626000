namespace PeerPigeon.Transport.Tests;

public sealed class KeyAgreementCacheTests
{
    [Fact]
    public void Callers_that_wipe_their_secrets_do_not_affect_each_other()
    {
        using EcdsaPeerKey own = EcdsaPeerKey.Create(), one = EcdsaPeerKey.Create(), two = EcdsaPeerKey.Create();
        EcdsaPeerKey[] others = [one, two];
        byte[][] expected = [Agree(one, own), Agree(two, own)];

        Parallel.For(0, 200, i =>
        {
            byte[] secret = Agree(own, others[i % 2]);
            Assert.Equal(expected[i % 2], secret);
            Array.Clear(secret);
        });
    }

    [Fact]
    public void Repeated_agreement_allocates_only_the_secret()
    {
        using var key = EcdsaPeerKey.Create();
        Agree(key, key);
        Agree(key, key);

        long before = GC.GetAllocatedBytesForCurrentThread();
        Agree(key, key);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 128);
    }

    [Fact]
    public void Disposed_key_returns_no_cached_secret()
    {
        var key = EcdsaPeerKey.Create();
        Agree(key, key);

        key.Dispose();

        Assert.Throws<ObjectDisposedException>(() => Agree(key, key));
    }

    private static byte[] Agree(EcdsaPeerKey own, EcdsaPeerKey other)
    {
        Assert.True(own.TryAgree(other.PublicKey, out byte[]? secret));
        return secret;
    }
}
