namespace PeerPigeon.WebRtc.Tests;

/// <summary>Two DTLS ends on an in-memory wire with seeded loss, duplication and reordering, in virtual time.</summary>
/// <remarks>
/// DTLS draws its own randomness and has its own clock, so a seed fixes the faults and not the bytes: what is
/// tested is the outcome. The first timeout is short because a lost flight has to be waited for.
/// </remarks>
internal sealed class DtlsPair : IDisposable
{
    private const int FirstTimeoutMicros = 16_000;
    private static readonly TimeSpan HangGuard = TimeSpan.FromMinutes(1);

    private readonly List<(DtlsRecordLayer To, byte[] Datagram)> _wire = [];
    private readonly byte[] _buffer = new byte[2_048];
    private long _now = 1_000_000;

    public DtlsPair(DtlsProvider client, DtlsProvider server)
    {
        ClientContext = DtlsContext.Create(client, DateTimeOffset.UnixEpoch);
        ServerContext = DtlsContext.Create(server, DateTimeOffset.UnixEpoch);
        Client = ClientContext.NewRecordLayer(ServerContext.Fingerprint, FirstTimeoutMicros);
        Server = ServerContext.NewRecordLayer(ClientContext.Fingerprint, FirstTimeoutMicros);
    }

    public DtlsContext ClientContext { get; }

    public DtlsContext ServerContext { get; }

    public DtlsRecordLayer Client { get; private set; }

    public DtlsRecordLayer Server { get; private set; }

    public Packets AtClient { get; } = new();

    public Packets AtServer { get; } = new();

    /// <summary>The rate of loss, duplication and reordering, each in percent of the datagrams.</summary>
    public (int Loss, int Double, int Swap) Faults { get; set; }

    /// <summary>The random source for faults.</summary>
    public Random Chance { get; set; } = new(1);

    /// <summary>Whether each record travels in a datagram of its own, as some implementations send them.</summary>
    public bool SplitsDatagrams { get; init; }

    /// <summary>Selects datagrams that are lost, beside those of <see cref="Faults"/>.</summary>
    public Func<DtlsRecordLayer, byte[], bool> Drops { get; set; } = static (_, _) => false;

    /// <summary>Makes one side expect another certificate. Call it before the start.</summary>
    public DtlsRecordLayer Expect(DtlsFingerprint fingerprint, bool atClient)
    {
        (atClient ? Client : Server).Dispose();
        return atClient
            ? Client = ClientContext.NewRecordLayer(fingerprint, FirstTimeoutMicros)
            : Server = ServerContext.NewRecordLayer(fingerprint, FirstTimeoutMicros);
    }

    public DtlsPair Start()
    {
        Client.Start(_now, isClient: true);
        Server.Start(_now, isClient: false);
        return this;
    }

    public DtlsPair Connect() => Start().Finish();

    /// <summary>Runs until both sides are established, or one has closed and no datagram is in flight.</summary>
    public DtlsPair Finish()
    {
        using var guard = new CancellationTokenSource(HangGuard);
        while (Client.State == RecordState.Handshaking || Server.State == RecordState.Handshaking)
        {
            guard.Token.ThrowIfCancellationRequested();
            if (Step())
                continue;
            long due = Math.Min(Client.Deadline, Server.Deadline);
            if (due == Deadline.None)
                break;
            // The timers run on the machine's clock.
            Thread.Sleep(1);
            _now = Math.Max(_now, due);
            Client.OnDeadline(_now);
            Server.OnDeadline(_now);
        }

        return this;
    }

    /// <summary>Delivers datagrams until none is in flight.</summary>
    public void Settle()
    {
        while (Step())
        {
        }
    }

    /// <summary>A sealed packet, not delivered.</summary>
    public static byte[] Seal(DtlsRecordLayer from, ReadOnlySpan<byte> packet)
    {
        byte[] datagram = new byte[packet.Length + from.Overhead];
        return datagram[..from.Seal(packet, datagram)];
    }

    public void Deliver(DtlsRecordLayer to, ReadOnlySpan<byte> datagram) => to.Receive(++_now, datagram, to == Client ? AtClient : AtServer);

    public void Dispose()
    {
        Client.Dispose();
        Server.Dispose();
        ClientContext.Dispose();
        ServerContext.Dispose();
    }

    private bool Step()
    {
        Collect(Client, Server);
        Collect(Server, Client);
        if (_wire.Count == 0)
            return false;
        int at = _wire.Count > 1 && Chance.Next(100) < Faults.Swap ? 1 : 0;
        (DtlsRecordLayer to, byte[] datagram) = _wire[at];
        _wire.RemoveAt(at);
        Deliver(to, datagram);
        return true;
    }

    private void Collect(DtlsRecordLayer from, DtlsRecordLayer to)
    {
        while (from.Poll(_buffer) is > 0 and var length)
        {
            for (ReadOnlySpan<byte> rest = _buffer.AsSpan(0, length); !rest.IsEmpty; rest = SplitsDatagrams ? rest : [])
            {
                byte[] datagram = (SplitsDatagrams ? DtlsRecords.TakeFirst(ref rest) : rest).ToArray();
                if (Chance.Next(100) < Faults.Loss || Drops(from, datagram))
                    continue;
                _wire.Add((to, datagram));
                if (Chance.Next(100) < Faults.Double)
                    _wire.Add((to, datagram));
            }
        }
    }

    internal sealed class Packets : List<byte[]>, IRecordSink
    {
        public void OnPacket(ReadOnlySpan<byte> packet) => Add(packet.ToArray());
    }
}
