namespace PeerPigeon.Docs.Tests;

public class SettingsPageTests
{
    [Fact]
    public void Every_setting_has_a_comment()
    {
        foreach (string source in (string[])["src/PeerPigeon.Actors/reference.conf", "src/PeerPigeon.Hub/reference.conf"])
            Assert.All(
                SettingsPage.Read(Repository.LinesOf(source)),
                setting => Assert.True(setting.Meaning.Length > 10, $"{setting.Block} {setting.Names} has no comment"));
    }

    [Fact]
    public void Keys_under_one_comment_are_one_row_and_blocks_have_their_path()
    {
        SettingsPage.Setting[] settings = [
            .. SettingsPage.Read(
                "a {\n  # Both of them,\n  # each.\n  x = 1 s\n  y = [\"b\"]\n\n  c {\n    # Deep.\n    z = on # or off\n  }\n}".Split('\n'))];

        Assert.Equal([new("a", "`x`<br>`y`", "`1 s`<br>`[\"b\"]`", "Both of them, each."), new("a.c", "`z`", "`on`", "Deep. or off")], settings);
    }
}
