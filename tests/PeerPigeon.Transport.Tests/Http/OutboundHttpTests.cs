using System.Net;
using System.Net.Sockets;

namespace PeerPigeon.Transport.Tests;

public sealed class OutboundHttpTests
{
    [Fact]
    public async Task Connection_that_is_reset_as_it_opens_fails_with_HttpRequestException()
    {
        using TcpListener server = new(IPAddress.Loopback, 0);
        server.Start();
        using HttpClient http = new(OutboundHttp.CreateHandler(proxy: null, configure: ResetAtServer));
        Uri url = new($"http://{server.LocalEndpoint}");

        HttpRequestException error = await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync(url).InTime());

        Assert.IsType<SocketException>(error.GetBaseException());

        void ResetAtServer(Socket client)
        {
            using (Socket accepted = server.AcceptSocket())
                accepted.Close(timeout: 0);
            Assert.True(client.Poll(TimeSpan.FromMinutes(1), SelectMode.SelectRead));
        }
    }
}
