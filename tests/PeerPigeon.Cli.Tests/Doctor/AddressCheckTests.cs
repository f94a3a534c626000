using System.Net;
using System.Net.Sockets;
using PeerPigeon.Cli.Doctor;

namespace PeerPigeon.Cli.Tests.Doctor;

public sealed class AddressCheckTests
{
    [Theory, InlineData(false, true, true), InlineData(true, true, false), InlineData(false, false, false)]
    public async Task Dead_address_is_named_only_while_another_answers(bool firstListens, bool secondListens, bool isReported)
    {
        using Socket first = Bind(firstListens), second = Bind(secondListens);

        IReadOnlyList<Finding> found = await AddressCheck.RunAsync(
            "hub.example", [(IPEndPoint)first.LocalEndPoint!, (IPEndPoint)second.LocalEndPoint!], TimeProvider.System, default);

        Assert.Equal(isReported ? 1 : 0, found.Count);
        Assert.All(found, finding => Assert.StartsWith(
            $"hub.example answers at {second.LocalEndPoint}, but not at {first.LocalEndPoint} (", finding.Message, StringComparison.Ordinal));
    }

    private static Socket Bind(bool listens)
    {
        Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        if (listens)
            socket.Listen();
        return socket;
    }
}
