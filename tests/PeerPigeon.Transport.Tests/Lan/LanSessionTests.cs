using PeerPigeon.Protocol;

namespace PeerPigeon.Transport.Tests;

public sealed class LanSessionTests : IDisposable
{
    private readonly List<IDisposable> _owned = [];

    public void Dispose() => _owned.ForEach(one => one.Dispose());

    [Fact]
    public void Both_ends_learn_the_proven_hello_and_exchange_signals()
    {
        (End dialer, End listener) = Connect();

        Assert.Equal((listener.Hello.Peer, listener.Hello.Instance), (dialer.Session.Remote!.Peer, dialer.Session.Remote.Instance));
        Assert.Equal(["topology/1"], listener.Session.Remote!.Capabilities.AsEnumerable());
        dialer.Session.TrySend(SignalKind.Offer, RawJson.FromString("sdp"));
        Assert.True(listener.Session.TryReceive(dialer.Sent.Dequeue(), out SignalMessage? signal));
        Assert.Equal((SignalKind.Offer, "\"sdp\""), (signal!.Kind, signal.Data.ToString()));
    }

    [Fact]
    public void Listener_sends_nothing_to_a_dialer_with_another_secret()
    {
        End dialer = Create(isDialer: true, secret: "guess"), listener = Create(isDialer: false);

        Assert.False(listener.Take(dialer));
        Assert.Empty(listener.Sent);
    }

    [Fact]
    public void Replayed_handshake_fails()
    {
        End dialer = Create(isDialer: true), listener = Create(isDialer: false), second = Create(isDialer: false);
        byte[] share = dialer.Sent.Peek();
        Assert.True(listener.Take(dialer) && dialer.Take(listener));

        Assert.True(second.Session.TryReceive(share, out _));
        Assert.False(second.Take(dialer));
        Assert.False(Create(isDialer: true).Session.TryReceive(share, out _));
    }

    [Fact]
    public void Member_cannot_claim_the_id_of_another()
    {
        End listener = Create(isDialer: false), liar = Create(isDialer: true, claimed: PeerId.Parse(new string('a', 40)));
        Assert.True(listener.Take(liar) && liar.Take(listener));

        Assert.False(listener.Take(liar));
        Assert.Null(listener.Session.Remote);
    }

    [Fact]
    public void Altered_signal_is_refused_and_an_oversized_one_is_not_sent()
    {
        (End dialer, End listener) = Connect();
        dialer.Session.TrySend(SignalKind.Ping);
        dialer.Sent.Peek()[3] ^= 1;

        Assert.False(listener.Take(dialer));
        Assert.Equal(0, dialer.Session.TrySend(SignalKind.Offer, RawJson.FromString(new('x', LanSession.MaxMessageBytes))));
        Assert.Empty(dialer.Sent);
    }

    private (End Dialer, End Listener) Connect()
    {
        End dialer = Create(isDialer: true), listener = Create(isDialer: false);
        Assert.True(listener.Take(dialer) && dialer.Take(listener) && listener.Take(dialer));
        return (dialer, listener);
    }

    private End Create(bool isDialer, string secret = "secret", PeerId? claimed = null)
    {
        var key = EcdsaPeerKey.Create();
        End end = new(
            isDialer, new(LanKey.Of(NetworkName.Parse("chain"), ciphers: null, secret), key, new EcdsaSignatureVerifier()),
            new(claimed ?? key.Id, ["topology/1"], new(ulong.MaxValue - 1, 2, 65_000)));
        _owned.AddRange(key, end.Session);
        return end;
    }

    private sealed class End : ISignalingConnection
    {
        public End(bool isDialer, LanCredentials credentials, LanHello hello)
        {
            (Hello, Session) = (hello, new(this, isDialer, credentials, hello));
            Session.Start(null!);
        }

        public LanHello Hello { get; }

        public LanSession Session { get; }

        public Queue<byte[]> Sent { get; } = [];

        public long PendingBytes => 0;

        /// <summary>Receives all that the other end has sent.</summary>
        public bool Take(End other)
        {
            var isGood = true;
            while (other.Sent.TryDequeue(out byte[]? message))
                isGood &= Session.TryReceive(message, out _);
            return isGood;
        }

        public SendOutcome TrySend(ReadOnlyMemory<byte> utf8)
        {
            Sent.Enqueue(utf8.ToArray());
            return SendOutcome.Sent;
        }

        public void Start(ISignalingReceiver receiver) => Sent.Clear();

        public void Close(string reason) => Sent.Clear();
    }
}
