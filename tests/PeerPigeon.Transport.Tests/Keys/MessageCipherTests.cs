using System.Text;
using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

public sealed class MessageCipherTests
{
    private const string Info = "from, to, network";

    private static readonly DateTimeOffset Now = new(2026, 12, 21, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void Messages_decrypt_independently_in_any_order_and_only_with_their_own_context()
    {
        using MessageCipher sender = new([]), recipient = new([]);
        string key = recipient.KeyAt(Now).PublicKey;
        SealedContent[] sent = [.. Enumerable.Range(0, 5).Select(i => sender.Seal(key, Info, Text($"message {i}"), Text($"id {i}"), Now)!)];

        foreach (int i in (int[])[3, 0, 4, 4, 1, 2])
            Assert.Equal($"message {i}", Open(recipient, sent[i], $"id {i}"));

        Assert.Null(Open(recipient, sent[0], "id 1"));
        Assert.Null(Open(recipient, sent[0] with { Number = 1 }, "id 0"));
        Assert.Null(Open(recipient, sent[0], "id 0", "to, from, network"));
        Assert.Null(Open(sender, sent[0], "id 0"));
        Assert.Single(sent.Select(message => Convert.ToHexString(message.Share.Span)).Distinct());
    }

    [Fact]
    public void Messages_open_after_a_restart_of_either_side()
    {
        using MessageCipher recipient = new([]);
        EncryptionKey key = recipient.KeyAt(Now);
        SealedContent sent;
        using (MessageCipher sender = new([]))
            sent = sender.Seal(key.PublicKey, Info, "hello"u8, "id"u8, Now)!;

        using MessageCipher again = new([EncryptionKey.Import(key.Export(), key.Created)]);

        Assert.Equal("hello", Open(again, sent, "id"));
        Assert.Equal(key.PublicKey, again.KeyAt(Now).PublicKey);
    }

    [Fact]
    public void Keys_are_replaced_after_a_week_and_erased_after_three()
    {
        List<int> saved = [];
        using MessageCipher sender = new([]), recipient = new([], keys => saved.Add(keys.Count));
        string first = recipient.KeyAt(Now).PublicKey;
        SealedContent sent = sender.Seal(first, Info, "hello"u8, "id"u8, Now)!;

        Assert.Equal(first, recipient.KeyAt(Now.AddDays(6.9)).PublicKey);
        Assert.NotEqual(first, recipient.KeyAt(Now.AddDays(7)).PublicKey);
        Assert.Equal("hello", Open(recipient, sent, "id"));
        recipient.KeyAt(Now.AddDays(14));
        Assert.Equal("hello", Open(recipient, sent, "id"));
        recipient.KeyAt(Now.AddDays(21));

        Assert.Null(Open(recipient, sent, "id"));
        Assert.Equal([1, 2, 3, 2, 3], saved);
        recipient.Dispose();
        recipient.KeyAt(Now.AddDays(22));
        Assert.Equal(5, saved.Count);
    }

    [Fact]
    public void Ephemeral_key_is_rotated_every_hour()
    {
        using MessageCipher sender = new([]), recipient = new([]);
        string key = recipient.KeyAt(Now).PublicKey;

        SealedContent early = sender.Seal(key, Info, "one"u8, "id"u8, Now)!, late = sender.Seal(key, Info, "two"u8, "id"u8, Now.AddHours(1))!;

        Assert.NotEqual(Convert.ToHexString(early.Share.Span), Convert.ToHexString(late.Share.Span));
        Assert.Equal(("one", "two"), (Open(recipient, early, "id"), Open(recipient, late, "id")));
    }

    [Fact]
    public void Large_text_is_compressed_so_that_encryption_does_not_enlarge_it()
    {
        using MessageCipher sender = new([]), recipient = new([]);
        byte[] random = new byte[180_000];
        new Random(1).NextBytes(random);
        string text = Convert.ToBase64String(random);

        SealedContent sent = sender.Seal(recipient.KeyAt(Now).PublicKey, Info, Text(text), "id"u8, Now)!;

        Assert.True(sent.IsPacked);
        Assert.InRange(sent.Encode().Utf8.Length, text.Length * 0.9, text.Length * 1.03);
        Assert.Equal(text, Open(recipient, sent, "id"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("no key")]
    [InlineData("BAAA")]
    [InlineData("BAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAE")]
    public void Seal_returns_null_for_an_invalid_key(string text)
    {
        using MessageCipher cipher = new([]);

        Assert.Null(cipher.Seal(text, Info, "hello"u8, "id"u8, Now));
    }

    private static byte[] Text(string text) => Encoding.UTF8.GetBytes(text);

    private static string? Open(MessageCipher cipher, SealedContent message, string id, string info = Info) =>
        cipher.TryOpen(message, info, Text(id), out byte[]? opened) ? Encoding.UTF8.GetString(opened) : null;
}
