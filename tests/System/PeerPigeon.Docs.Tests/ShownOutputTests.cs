namespace PeerPigeon.Docs.Tests;

public sealed class ShownOutputTests
{
    [Theory]
    [InlineData("sold 12|booked 12", true)]
    [InlineData("sold …|…|… 12", true)]
    [InlineData("booked 12|sold 12", false)]
    [InlineData("sold 12|sold 12", false)]
    [InlineData("sold 1", false)]
    [InlineData("sold ..", false)]
    public void Whole_lines_must_appear_in_order(string shown, bool matches) =>
        Assert.Equal(matches, ShownOutput.Matches(shown.Split('|'), ["sold 12", "info: started", "  booked 12"]));
}
