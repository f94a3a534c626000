using PeerPigeon.Cli.Networks;
using PeerPigeon.Protocol;

namespace PeerPigeon.Cli.Tests.Output;

public sealed class NetworksTableTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Table_says_that_unlisted_networks_are_not_shown(bool isEmpty)
    {
        using StringWriter output = new();

        NetworksCommand.WriteTable(isEmpty ? [] : [new(NetworkName.Global, 1, 1, 0)], new() { In = Stream.Null, Out = output, Error = output });

        Assert.Contains("Unlisted networks are not shown", output.ToString(), StringComparison.Ordinal);
    }
}
