using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

public sealed class NetworkKeyTests
{
    private static readonly DateTimeOffset Now = new(2026, 12, 21, 12, 0, 0, TimeSpan.Zero);
    private static readonly NetworkName Family = NetworkName.Parse("family");
    private readonly NetworkKey _key = NetworkKey.Create(new Random(1)).Rotate(Now, new Random(2));

    [Fact]
    public void Key_text_round_trips_also_after_editors_reformat_it()
    {
        string text = _key.ToText();

        foreach (string saved in (string[])[text, "\uFEFF" + text.Replace("\n", "\r\n", StringComparison.Ordinal), "# mine\n\n  " + text.Trim()])
        {
            Assert.Equal(text, NetworkKey.Parse(saved).ToText());
            Assert.Equal(_key.NameOf(Family), NetworkKey.Parse(saved).NameOf(Family));
        }
    }

    [Theory]
    [InlineData(null, "make one with `pigeon key new`")]
    [InlineData("", "make one with `pigeon key new`")]
    [InlineData("correct horse battery staple", "Passphrases are not accepted, because they can be guessed")]
    [InlineData("meeting abc", "copy the whole file again")]
    public void Invalid_key_text_is_refused_and_not_quoted(string? text, string why)
    {
        Assert.False(NetworkKey.TryParse(text, out _, out string? error));
        Assert.Contains(why, error, StringComparison.Ordinal);
        Assert.DoesNotContain("horse", error, StringComparison.Ordinal);
    }

    [Fact]
    public void Truncated_key_is_refused()
    {
        string[] lines = _key.ToText().Split('\n', StringSplitOptions.RemoveEmptyEntries);

        for (var i = 0; i < lines.Length; i++)
            Assert.False(NetworkKey.TryParse(string.Join('\n', lines.Where((_, line) => line != i)), out _, out _));
        string changed = lines[1][..^1] + (lines[1][^1] == 'A' ? 'E' : 'A');
        Assert.False(NetworkKey.TryParse(_key.ToText().Replace(lines[1], changed, StringComparison.Ordinal), out _, out _));
    }

    [Fact]
    public void ToString_contains_no_key_material()
    {
        string[] secrets = [.. _key.ToText().Split([' ', '\n']).Where(word => word.Length > 20)];

        Assert.Equal(3, secrets.Length);
        Assert.All(secrets, secret => Assert.DoesNotContain(secret, $"{_key} {_key.Messages[0]}", StringComparison.Ordinal));
    }

    [Fact]
    public void Hub_visible_network_name_can_be_derived_only_with_the_key()
    {
        NetworkName name = _key.NameOf(Family), other = NetworkKey.Create(new Random(3)).NameOf(Family);

        Assert.Equal(("family", true, false), (name.Value, name.IsPrivate, name.IsGlobal));
        Assert.DoesNotContain("family", name.WireName, StringComparison.Ordinal);
        Assert.NotEqual(Family, name);
        Assert.NotEqual(other, name);
        Assert.NotEqual(_key.NameOf(NetworkName.Parse("work")), name);
        // As it comes back from a hub or a peer.
        Assert.Equal(name, NetworkName.Parse(name.WireName));
    }

    [Fact]
    public void Message_keys_that_are_not_used_any_more_can_be_dropped()
    {
        NetworkKey next = _key.Rotate(Now + TimeSpan.FromHours(1));

        Assert.Equal((2, 3), (_key.MessageKeyCount, next.MessageKeyCount));
        Assert.Equal(2, next.WithoutOld(Now).MessageKeyCount);
        Assert.Equal(1, next.WithoutOld(Now + TimeSpan.FromHours(1)).MessageKeyCount);
    }

    [Fact]
    public void Rotation_of_a_full_key_is_refused()
    {
        NetworkKey full = _key;
        while (full.MessageKeyCount < NetworkKey.MaxMessageKeys)
            full = full.Rotate(Now);

        Assert.True(NetworkKey.TryParse(full.ToText(), out _, out _));
        Assert.Throws<InvalidOperationException>(() => full.Rotate(Now));
    }
}
