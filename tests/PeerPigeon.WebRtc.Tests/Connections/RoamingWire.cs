namespace PeerPigeon.WebRtc.Tests;

/// <summary>
/// Two roaming sessions in virtual time, with a direct path, a packet relay and a signalling channel that can each be cut. Both ends sit
/// behind a filtering NAT: it lets a datagram in only from an address that its end has sent to lately.
/// </summary>
internal sealed class RoamingWire
{
    public const long Second = 1_000_000;
    public const long DirectDelay = 10_000;

    public const ushort SecondPort = 5001;
    private const long RelayDelay = 30_000;
    private const long PinholeLife = 30 * Second;

    private static readonly RtcOptions Options = new();

    private readonly PriorityQueue<Action, (long At, long Number)> _events = new();
    private readonly byte[] _datagram = new byte[2048];
    private readonly SplitMix _random;
    private long _number;

    /// <param name="seed">Decides every random choice.</param>
    /// <param name="answererRoams">Whether the second end knows the extensions.</param>
    /// <param name="hasKeepAlive">Whether it also knows the keepalive, which version 0.3.0 does not.</param>
    /// <param name="isReleasedOfferer">Whether the first end is version 0.3.0, which neither knows the keepalive nor tests its paths.</param>
    public RoamingWire(ulong seed, bool answererRoams = true, bool hasKeepAlive = true, bool isReleasedOfferer = false)
    {
        _random = new(seed);
        (A, B) = (new(this, 1, roams: true, hasKeepAlive: !isReleasedOfferer), new(this, 2, answererRoams, hasKeepAlive));
        Assert.True(A.Negotiation.TryOffer(out string? offer, out _));
        Assert.True(B.Negotiation.TryAnswer(offer, out string? answer, out RemoteParameters? seenByB, out string? fault), fault);
        Assert.True(A.Negotiation.TryAccept(answer, out RemoteParameters? seenByA, out fault), fault);
        A.Begin(isControlling: true, seenByA);
        B.Begin(isControlling: false, seenByB);
        A.Session.Ice.AddRemote(B.Candidate);
        B.Session.Ice.AddRemote(A.Candidate);
    }

    public End A { get; }

    public End B { get; }

    public long Now { get; private set; }

    public bool HasDirect { get; set; } = true;

    public bool HasRelay { get; set; } = true;

    public bool HasSignaling { get; set; } = true;

    public double Loss { get; set; }

    /// <summary>Whether a datagram from an end to an address is dropped on the direct path.</summary>
    public Func<End, UdpAddress, byte[], bool> Drops { get; set; } = (_, _, _) => false;

    /// <summary>The speed of each end's direct path, which has an unlimited queue; 0 for no limit.</summary>
    public int BitsPerSecond { get; set; }

    /// <summary>What both ends have sent on all paths, with IPv4 and UDP headers.</summary>
    public long IpBytes { get; private set; }

    public bool AreBoth(bool relayed) => new[] { A, B }.All(end => end.Session.Ice is { State: IceState.Connected } ice && ice.IsRelayed == relayed);

    /// <summary>Runs until the first end has opened a channel and both have it.</summary>
    public void Open()
    {
        Until(() => A.Session.IsReady, 30 * Second);
        A.Session.Open(Now, new(null!, "messages", ""));
        Until(() => A.Channel is not null && B.Channel is not null, 30 * Second);
    }

    public void Until(Func<bool> isTrue, long withinMicros)
    {
        long end = Now + withinMicros;
        while (!isTrue())
        {
            Assert.True(Now <= end, $"not within {withinMicros / 1000} ms of virtual time; closed: {A.Closed}, {B.Closed}");
            Step(end + 1);
        }
    }

    public void Pass(long micros)
    {
        for (long end = Now + micros; Now < end;)
            Step(end);
    }

    private void Step(long until)
    {
        A.Drain();
        B.Drain();
        long next = Math.Min(until, Math.Min(A.Deadline, B.Deadline));
        if (_events.TryPeek(out _, out (long At, long) due))
            next = Math.Min(next, due.At);
        Now = Math.Max(Now, next);
        while (_events.TryPeek(out _, out due) && due.At <= Now)
            _events.Dequeue()();
        foreach (End end in new[] { A, B })
        {
            end.Session.EndReceive(Now);
            if (end.Deadline <= Now)
                end.Session.OnDeadline(Now);
        }
    }

    private void After(long delay, Action happens) => _events.Enqueue(happens, (Now + delay, _number++));

    internal sealed class End(RoamingWire wire, uint number, bool roams, bool hasKeepAlive) : IPeerSessionObserver
    {
        private readonly Dictionary<UdpAddress, long> _pinholes = [];
        private long _lineFreeAt;

        public UdpAddress Address { get; private set; } = UdpAddress.FromIPv4(0xC633_6400 + number, 5000);

        public Negotiation Negotiation { get; } = new(
            wire._random.Fill, DtlsFingerprint.Sha256Of([(byte)number]), 262_144,
            roams ? new(InitChunk.Create(SessionChannels.SctpOptionsOf(Options), wire._random.Fill)) { HasKeepAlive = hasKeepAlive } : null);

        public PeerSession Session { get; private set; } = null!;

        public DataChannel? Channel { get; private set; }

        public List<int> Received { get; } = [];

        /// <summary>Whether the application consumes messages, which opens the receive window.</summary>
        public bool Reads { get; set; } = true;

        public int Sent { get; private set; }

        public int Announcements { get; private set; }

        public string? Closed { get; private set; }

        public long Deadline => Closed is null ? Session.Deadline : WebRtc.Deadline.None;

        public IceCandidate Candidate => new("1", 1, IceCandidate.PriorityOf(IceCandidateType.Host, 65_535), Address, IceCandidateType.Host);

        private End Other => this == wire.A ? wire.B : wire.A;

        public void Begin(bool isControlling, RemoteParameters remote)
        {
            Session = new(
                Options with { MonitorsPaths = roams && hasKeepAlive },
                new(new(), Negotiation.Local, isControlling, wire._random.Fill), _ => new PlaintextRecordLayer(), wire._random.Fill, this);
            Session.Ice.AddLocal(Candidate);
            Session.SetRemoteDescription(0, remote, hasPacketRelay: true);
        }

        /// <summary>Sends the next numbered message.</summary>
        public void Send(int bytes = 4)
        {
            byte[] message = new byte[bytes];
            BitConverter.TryWriteBytes(message, Sent++);
            Session.Send(wire.Now, Channel!, message, isBinary: true);
        }

        /// <summary>Adds a second, worse pair, as over another address family: both ends also send and receive on the next port.</summary>
        public void AddSecondPath()
        {
            IceCandidate second = Candidate with
            {
                Foundation = "2", Priority = IceCandidate.PriorityOf(IceCandidateType.Host, 1), Address = Address with { Port = SecondPort },
            };
            Session.Ice.AddLocal(second);
            Other.Session.Ice.AddRemote(second);
        }

        /// <summary>Queues the traffic of other links on this end's line.</summary>
        public void Occupy(long micros) => _lineFreeAt = Math.Max(_lineFreeAt, wire.Now) + micros;

        /// <summary>Moves to another address, and notifies the session.</summary>
        public void Move()
        {
            Address = Address with { Ip = Address.Ip + 0x100 };
            _pinholes.Clear();
            Session.Ice.ReplaceLocals(wire.Now, [Candidate]);
        }

        public void Drain()
        {
            for (int length; (length = Session.Poll(wire.Now, wire._datagram, out IcePath to)) > 0;)
                Transmit(to, wire._datagram[..length]);
            if (!Session.Ice.TakeAnnouncement())
                return;
            Announcements++;
            IceCandidate[] candidates = [.. Session.Ice.LocalCandidates];
            if (wire.HasSignaling)
                wire.After(RelayDelay, () => Other.Session.Ice.ReplaceRemotes(wire.Now, candidates));
        }

        void IPeerSessionObserver.OnReady(long now)
        {
        }

        DataChannel IPeerSessionObserver.OnChannelOffered(string label, string protocol) => new(null!, label, protocol);

        void IPeerSessionObserver.OnChannelOpen(DataChannel channel)
        {
            Assert.Null(Channel);
            Channel = channel;
        }

        void IPeerSessionObserver.OnMessage(DataChannel channel, ReadOnlyMemory<byte> message, bool isBinary)
        {
            if (Reads)
                Session.Release(message.Length);
            Received.Add(BitConverter.ToInt32(message.Span));
        }

        void IPeerSessionObserver.OnChannelClosed(DataChannel channel)
        {
        }

        void IPeerSessionObserver.OnClosed(string reason) => Closed = reason;

        private void Transmit(IcePath to, byte[] datagram)
        {
            UdpAddress from = to.Remote.Port == SecondPort ? Address with { Port = SecondPort } : Address;
            _pinholes[to.Remote] = wire.Now;
            wire.IpBytes += 28 + datagram.Length;
            if (wire._random.NextDouble() < wire.Loss)
                return;
            if (to.IsPacketRelay && wire.HasRelay)
                wire.After(RelayDelay, () => Other.Session.Receive(wire.Now, IcePath.PacketRelay, datagram));
            else if (!to.IsPacketRelay && wire.HasDirect && !wire.Drops(this, to.Remote, datagram))
                wire.After(DirectDelay + Queue(datagram), () => Other.Arrive(from, to.Remote, datagram));
        }

        private long Queue(byte[] datagram)
        {
            _lineFreeAt = Math.Max(_lineFreeAt, wire.Now) + (wire.BitsPerSecond == 0 ? 0 : 8 * Second * datagram.Length / wire.BitsPerSecond);
            return _lineFreeAt - wire.Now;
        }

        private void Arrive(UdpAddress from, UdpAddress to, byte[] datagram)
        {
            if (to.Ip == Address.Ip && _pinholes.TryGetValue(from, out long sentAt) && wire.Now - sentAt < PinholeLife)
                Session.Receive(wire.Now, new(from, 0), datagram);
        }
    }
}
