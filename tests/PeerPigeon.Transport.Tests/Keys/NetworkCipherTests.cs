using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

public sealed class NetworkCipherTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2026, 12, 21, 12, 0, 0, TimeSpan.Zero);
    private static readonly NetworkName Family = NetworkName.Parse("family");
    private readonly NetworkKey _key = NetworkKey.Create(new Random(1));
    private readonly List<NetworkCipher> _ciphers = [];
    private readonly Clock _time = new();

    public void Dispose() => _ciphers.ForEach(cipher => cipher.Dispose());

    [Fact]
    public void Members_decrypt_each_others_messages_in_any_order()
    {
        NetworkCipher one = Cipher(_key), other = Cipher(_key);
        byte[][] messages = [.. Enumerable.Range(0, 5).Select(i => one.Seal([(byte)i], "said"))];

        for (int i = messages.Length - 1; i >= 0; i--)
            Assert.Equal(new[] { (byte)i }, Open(other, messages[i]));
        Assert.Equal(new byte[] { 0 }, Open(one, messages[0]));
        Assert.Equal(1 + NetworkCipher.Overhead, messages[0].Length);
    }

    [Fact]
    public void Key_and_nonce_are_not_reused_across_members_or_restarts()
    {
        byte[][] firsts = [.. Enumerable.Range(0, 20).Select(_ => Cipher(_key).Seal("the same"u8, "said"))];

        Assert.Equal(firsts.Length, firsts.Select(Convert.ToHexString).Distinct().Count());
        // The salt from which the key is derived.
        Assert.Equal(firsts.Length, firsts.Select(message => Convert.ToHexString(message, 0, 16)).Distinct().Count());
    }

    [Fact]
    public void Tampered_message_or_other_associated_data_does_not_decrypt()
    {
        byte[] message = Cipher(_key).Seal("hello"u8, "said");
        NetworkCipher other = Cipher(_key);

        for (var i = 0; i < message.Length; i++)
        {
            byte[] changed = [.. message];
            changed[i] ^= 1;
            Assert.Null(Open(other, changed));
            Assert.Null(Open(other, message[..i]));
        }

        Assert.False(other.TryOpen(message, "elsewhere", out _));
        Assert.False(Cipher(_key, "work").TryOpen(message, "said", out _));
        Assert.False(Cipher(NetworkKey.Create(new Random(2))).TryOpen(message, "said", out _));
        Assert.Equal("hello"u8.ToArray(), Open(other, message));
    }

    [Fact]
    public void First_active_message_key_encrypts_and_all_keys_decrypt()
    {
        NetworkKey rotated = _key.Rotate(Now + TimeSpan.FromHours(1));
        NetworkCipher before = Cipher(_key), both = Cipher(rotated), after = Cipher(rotated.WithoutOld(Now + TimeSpan.FromHours(2)));
        byte[] early = both.Seal("early"u8, "said");
        _time.Now = Now + TimeSpan.FromHours(1);
        byte[] late = both.Seal("late"u8, "said");

        Assert.NotNull(Open(before, early));
        Assert.Null(Open(before, late));
        Assert.Null(Open(after, early));
        Assert.NotNull(Open(after, late));
        Assert.NotNull(Open(both, before.Seal("old"u8, "said")));
    }

    [Fact]
    public void One_shared_message_key_proves_membership()
    {
        NetworkKey rotated = _key.Rotate(Now);
        NetworkCipher old = Cipher(_key), both = Cipher(rotated), fresh = Cipher(rotated.WithoutOld(Now));
        byte[] link = [1, 2, 3];

        Assert.True(both.IsProven(link, old.Prove(link)));
        Assert.True(old.IsProven(link, both.Prove(link)));
        Assert.False(fresh.IsProven(link, old.Prove(link)));
        Assert.False(both.IsProven([1, 2], old.Prove(link)));
        Assert.False(both.IsProven(link, []));
        Assert.False(both.IsProven(link, new byte[1_000]));
    }

    [Fact]
    public void Only_members_can_find_out_the_name_of_a_record()
    {
        Assert.Equal(Cipher(_key).NameOf("diary"), Cipher(_key.Rotate(Now)).NameOf("diary"));
        Assert.NotEqual(Cipher(_key).NameOf("diary"), Cipher(_key).NameOf("diaries"));
        Assert.NotEqual(Cipher(_key).NameOf("diary"), Cipher(NetworkKey.Create(new Random(2))).NameOf("diary"));
    }

    private static byte[]? Open(NetworkCipher cipher, byte[] message) => cipher.TryOpen(message, "said", out byte[]? opened) ? opened : null;

    private NetworkCipher Cipher(NetworkKey key, string? network = null)
    {
        NetworkCipher cipher = new(key, key.NameOf(network is null ? Family : NetworkName.Parse(network)), new SecureRandom(), _time);
        _ciphers.Add(cipher);
        return cipher;
    }

    private sealed class Clock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = NetworkCipherTests.Now;

        public override DateTimeOffset GetUtcNow() => Now;
    }
}
