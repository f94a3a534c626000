namespace PeerPigeon.WebRtc;

/// <summary>The kinds of datagram that pass on the UDP path to a STUN server; null where that could not be tested.</summary>
internal sealed record PathResult(bool? PassesFullSize, bool? PassesDtls)
{
    public static readonly PathResult Untested = new(null, null);
}

/// <summary>
/// Tests the path to a <see cref="StunResponder"/> in rounds of three Binding requests: one as large as a link's packets, one inside a DTLS record
/// header, and a plain one. A kind counts as dropped if it is never answered although the plain requests behind it are.
/// </summary>
internal sealed class StunPathTest : IDatagramSink
{
    /// <summary>The UDP payload of a link's full packet, rounded down to STUN's multiple of 4.</summary>
    public const int FullBytes = (PathProbe.MaxEchoBytes + PathFault.DtlsOverhead) & ~3;

    private const int SmallBytes = 64;
    private const int RequiredAnswers = 6;
    private const int MaxRounds = 15;

    // The first byte of a transaction id names the kind of request.
    private const byte Full = 0, Framed = 1, Plain = 2;

    private readonly byte[] _id = new byte[Stun.TransactionBytes];
    private readonly int[] _answers = new int[3];
    private bool _understandsFraming;
    private int _rounds;

    public StunPathTest(RandomFill random) => random(_id);

    public PathResult Result => new(Passes(Full), _understandsFraming ? Passes(Framed) : null);

    /// <summary>The requests to send now; none when the test is over.</summary>
    public List<byte[]> NextRound()
    {
        bool isDecided = Passes(Full) is not null && (!_understandsFraming || Passes(Framed) is not null);
        return isDecided || ++_rounds > MaxRounds ? [] : [Request(Full, FullBytes), Request(Framed, SmallBytes), Request(Plain, SmallBytes)];
    }

    public void OnDatagram(UdpAddress from, Span<byte> datagram)
    {
        if (!StunReader.TryParse(datagram[StunResponder.FramingBytes(datagram)..], out StunReader response) || response.Class != StunClass.Success
            || response.Transaction[0] > Plain || !response.Transaction[1..].SequenceEqual(_id.AsSpan(1)))
            return;
        _answers[response.Transaction[0]]++;
        _understandsFraming |= response.Has(StunAttribute.PathPadding);
    }

    private bool? Passes(byte kind) => _answers[kind] > 0 ? true : _answers[Plain] >= RequiredAnswers ? false : null;

    private byte[] Request(byte kind, int bytes)
    {
        int framing = kind == Framed ? DtlsRecords.HeaderBytes : 0;
        byte[] datagram = new byte[framing + bytes];
        _id[0] = kind;
        var writer = new StunWriter(datagram.AsSpan(framing), StunMethod.Binding, StunClass.Request, _id);
        writer.Zeros(StunAttribute.PathPadding, bytes - Stun.HeaderBytes - 4);
        if (kind == Framed)
            StunResponder.Frame(datagram);
        return datagram;
    }
}
