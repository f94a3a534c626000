using System.Net;
using PeerPigeon.Interop.Tests.Browser;
using PeerPigeon.WebRtc;

namespace PeerPigeon.Interop.Tests.Dtls;

/// <summary>A data channel between an endpoint with the managed DTLS on a lossy socket and a plain <c>RTCPeerConnection</c> that echoes.</summary>
internal sealed class BrowserConnection : IPeerConnectionObserver, IAsyncDisposable
{
    // Returns the description with its candidates. Chromium now and then gathers none on a busy machine, hence the loop.
    private const string Describe = """
        async offer => {
            for (;;) {
                window.echoing?.close();
                const connection = window.echoing = new RTCPeerConnection();
                const echo = channel => {
                    channel.binaryType = 'arraybuffer';
                    channel.onmessage = event => channel.send(event.data);
                };
                const gathered = new Promise(resolve => {
                    connection.onicecandidate = event => event.candidate || resolve();
                    setTimeout(resolve, 5000);
                });
                connection.ondatachannel = event => echo(event.channel);
                if (offer) await connection.setRemoteDescription({ type: 'offer', sdp: offer });
                else echo(connection.createDataChannel('echo'));
                await connection.setLocalDescription();
                await gathered;
                if (connection.localDescription.sdp.includes('a=candidate')) return connection.localDescription.sdp;
            }
        }
        """;

    private const string Accept = "async answer => { await window.echoing.setRemoteDescription({ type: 'answer', sdp: answer }); return ''; }";

    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(2);

    private readonly TaskCompletionSource<string> _description = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<DataChannel> _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<byte[]> _echoed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<string> _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IBrowserPage _page;
    private readonly RtcEndpoint _endpoint;
    private readonly PeerConnection _connection;
    private string _sdp = "";

    public BrowserConnection(IBrowserPage page)
    {
        _page = page;
        _endpoint = new(new()
        {
            Bind = IPAddress.Loopback,
            Dtls = DtlsProvider.Managed,
            WrapSocket = LossyDatagramSocket.FivePercent,
            ConnectTimeout = HangGuard,
            SilenceTimeout = HangGuard,
        });
        _connection = _endpoint.CreateConnection(this);
    }

    public string BrowserDescription { get; private set; } = "";

    /// <param name="browserOffers">Which side makes the offer.</param>
    /// <param name="tamper">Changes the browser's description on its way to the endpoint.</param>
    public async Task NegotiateAsync(bool browserOffers, Func<string, string> tamper)
    {
        string? fault;
        if (browserOffers)
        {
            BrowserDescription = await _page.EvaluateAsync(Describe, "").WaitAsync(HangGuard);
            Assert.True(_connection.TryAnswer(tamper(BrowserDescription), out fault), fault);
            await _page.EvaluateAsync(Accept, await _description.Task.WaitAsync(HangGuard));
        }
        else
        {
            _connection.CreateChannel("echo");
            Assert.True(_connection.TryOffer(out fault), fault);
            BrowserDescription = await _page.EvaluateAsync(Describe, await _description.Task.WaitAsync(HangGuard)).WaitAsync(HangGuard);
            Assert.True(_connection.TryAccept(tamper(BrowserDescription), out fault), fault);
        }
    }

    public async Task<byte[]> EchoAsync(byte[] message)
    {
        DataChannel channel = await _opened.Task.WaitAsync(HangGuard);
        await channel.SendAsync(message, isBinary: true);
        return await _echoed.Task.WaitAsync(HangGuard);
    }

    public Task<string> ClosedAsync() => _closed.Task.WaitAsync(HangGuard);

    public ValueTask DisposeAsync() => _endpoint.DisposeAsync();

    void IPeerConnectionObserver.OnDescription(bool isOffer, string sdp) => _sdp = sdp;

    // An endpoint on loopback has one candidate.
    void IPeerConnectionObserver.OnCandidate(LocalCandidate candidate) => _description.TrySetResult($"{_sdp}a={candidate.Candidate}\r\n");

    void IPeerConnectionObserver.OnChannelOpen(DataChannel channel) => _opened.TrySetResult(channel);

    void IPeerConnectionObserver.OnMessage(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary) =>
        _echoed.TrySetResult(message.ToArray());

    void IPeerConnectionObserver.OnBufferedLow(PeerConnection connection)
    {
    }

    void IPeerConnectionObserver.OnChannelClosed(DataChannel channel)
    {
    }

    void IPeerConnectionObserver.OnClosed(string reason)
    {
        _closed.TrySetResult(reason);
        _opened.TrySetException(new IOException(reason));
        _echoed.TrySetException(new IOException(reason));
    }
}
