using System.Diagnostics;
using System.Net;
using PeerPigeon.Bench.Hub;

namespace PeerPigeon.Benchmarks;

/// <summary>Pairs of clients that send ICE candidates through the server, with a bounded number in flight.</summary>
internal sealed class RelayLoad : IDisposable
{
    private const int Burst = 16;
    private const int BurstsInFlight = 4;
    private const string Network = "bench";
    private readonly List<Pair> _pairs = [];

    private RelayLoad()
    {
    }

    public static async Task<RelayLoad> ConnectAsync(IPEndPoint server, int pairs, bool announce)
    {
        var load = new RelayLoad();
        for (var i = 0; i < pairs; i++)
        {
            string from = i.ToString("x39") + "0", to = i.ToString("x39") + "1";
            load._pairs.Add(new(await ClientAsync(from), await ClientAsync(to), Candidate(to)));
        }

        await Quiescence.WaitAsync([.. load._pairs.SelectMany(pair => new[] { pair.Sender, pair.Receiver })]);
        return load;

        Task<LoadClient> ClientAsync(string id) => LoadClient.ConnectAsync(server, id, announce ? Network : null, CancellationToken.None);
    }

    /// <summary>Sends for the given time, then waits for the candidates in flight.</summary>
    /// <returns>The total number of candidates relayed.</returns>
    public async Task<long> RunAsync(TimeSpan length)
    {
        long[] counts = await Task.WhenAll(_pairs.Select(pair => Task.Run(() => pair.RunAsync(length))));
        return counts.Sum();
    }

    public void Dispose()
    {
        foreach (Pair pair in _pairs)
            pair.Dispose();
    }

    private static byte[] Candidate(string to) => WebSocketFrame.Of(
        """{"type":"ice-candidate","data":{"candidate":"candidate:1 1 udp 2113937151 192.0.2.7 50012 typ host generation 0 ufrag Ab3d network-cost 999","""
        + $$""" "sdpMid":"0","sdpMLineIndex":0,"usernameFragment":"Ab3d"},"maxPeers":3,"networkName":"{{Network}}","targetPeerId":"{{to}}"}""");

    private sealed class Pair : IDisposable
    {
        private readonly SemaphoreSlim _arrived = new(0);
        private readonly byte[] _burst;

        public Pair(LoadClient sender, LoadClient receiver, byte[] frame)
        {
            Sender = sender;
            Receiver = receiver;
            _burst = [.. Enumerable.Repeat(frame, Burst).SelectMany(bytes => bytes)];
        }

        public LoadClient Sender { get; }

        public LoadClient Receiver { get; }

        public async Task<long> RunAsync(TimeSpan length)
        {
            Receiver.CandidatesReceived = count => _arrived.Release(count);
            long start = Stopwatch.GetTimestamp(), sent = 0, received = 0;
            while (Stopwatch.GetElapsedTime(start) < length)
            {
                Sender.Send(_burst);
                sent += Burst;
                for (; sent - received >= Burst * BurstsInFlight; received++)
                    await OneAsync(sent, received);
            }

            for (; received < sent; received++)
                await OneAsync(sent, received);
            return received;
        }

        public void Dispose()
        {
            Sender.Dispose();
            Receiver.Dispose();
            _arrived.Dispose();
        }

        private async Task OneAsync(long sent, long received)
        {
            if (!await _arrived.WaitAsync(TimeSpan.FromSeconds(20)))
                throw new BenchmarkFailedException($"of {sent} relays {received} arrived; none more within 20 s");
        }
    }
}
