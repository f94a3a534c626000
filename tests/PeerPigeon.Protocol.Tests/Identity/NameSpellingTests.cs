namespace PeerPigeon.Protocol.Tests;

public sealed class NameSpellingTests
{
    [Theory]
    [InlineData("team")]
    [InlineData("two words")]
    [InlineData("caf\u00e9")]
    [InlineData("\u0939\u093f\u0928\u094d\u0926\u0940")]      // Hindi: vowel signs are marks of their own
    [InlineData("\ud83d\udc68\u200d\ud83d\udc69\u200d\ud83d\udc67")]      // a family, joined by invisible joiners
    [InlineData("\u2764\ufe0f")]
    [InlineData("\ud55c\uad6d")]
    public void Ordinary_name_is_shown_unchanged(string text)
    {
        NetworkName name = NetworkName.Parse(text);

        Assert.Null(NameSpelling.Pitfall(name));
        Assert.Equal(text, NameSpelling.Visible(name));
    }

    [Theory]
    [InlineData("team ", "white space", "team\\u{20}")]
    [InlineData("  team", "white space", "\\u{20}\\u{20}team")]
    [InlineData(" ", "white space", "\\u{20}")]
    [InlineData("\ufeffteam", "invisible", "\\u{feff}team")]
    [InlineData("te\u00a0am", "invisible", "te\\u{a0}am")]
    [InlineData("te\u200bam", "invisible", "te\\u{200b}am")]
    [InlineData("cafe\u0301", "normalization form", "cafe\\u{301}")]
    [InlineData("\u212bngstrom", "normalization form", "\\u{212b}ngstrom")]
    [InlineData("\u1112\u1161\u11ab", "normalization form", "\u1112\\u{1161}\u11ab")]
    public void Lookalike_name_is_reported_and_escaped(string text, string pitfall, string visible)
    {
        NetworkName name = NetworkName.Parse(text);

        Assert.Contains(pitfall, NameSpelling.Pitfall(name), StringComparison.Ordinal);
        Assert.Equal(visible, NameSpelling.Visible(name));
    }

    // Expected values are from the Unicode data, which .NET lacks in invariant mode, as used here and in the command line tool.
    [Theory]
    [InlineData("A\u030a", true)]          // decomposed Å
    [InlineData("\u212b", true)]          // the ångström sign
    [InlineData("\u00c5", false)]
    [InlineData("o\u0308", true)]
    [InlineData("x\u0304", false)]        // no precomposed form exists
    [InlineData("\u1ea5", false)]
    [InlineData("\u00e2\u0301", true)]    // ấ with the last accent decomposed
    [InlineData("\u304b\u3099", true)]    // Japanese "ga", as file names of macOS have it
    [InlineData("\u304c", false)]
    [InlineData("\u0915\u093c", false)]   // Hindi "qa" stays decomposed
    [InlineData("\u0958", true)]
    [InlineData("\u1112\u1161", true)]    // Korean as separate jamo
    [InlineData("\ud558\u11ab", true)]
    [InlineData("\ud55c", false)]
    [InlineData("\u0438\u0306", true)]    // decomposed Russian "short i"
    [InlineData("\u2126", true)]
    [InlineData("\uf900", true)]
    [InlineData("\u8c48", false)]
    public void Non_NFC_text_is_detected_without_culture_data(string letter, bool isRewritten)
    {
        Assert.True("e\u0301".IsNormalized(), "this runs without data of cultures");
        Assert.Equal(
            isRewritten,
            letter.Select((character, place) => ComposedForm.Rewrites(place == 0 ? '\0' : letter[place - 1], character)).Any(rewritten => rewritten));
    }
}
