using System.Diagnostics;

namespace PeerPigeon.Bench.Hub;

/// <summary>Two clients, one of which sends ICE candidates to the other through the hub, keeping a fixed number in flight.</summary>
internal sealed class RelayPair
{
    /// <summary>The number of candidates in flight.</summary>
    public const int InFlight = 64;

    /// <summary>The message size: about that of a browser's candidate with all its fields.</summary>
    public const int MessageBytes = 560;

    private readonly Lock _gate = new();      // the first burst may start to arrive before it is completely written
    private readonly List<double> _millis = [];
    private readonly LoadClient _from;
    private readonly byte[] _burst;
    private readonly int _frameBytes;
    private long _sent;
    private long _arrived;
    private long _timed;      // the number of the candidate that is timed; 0: none is
    private long _timedAt;
    private volatile bool _isStopped;

    public RelayPair(LoadClient from, LoadClient to)
    {
        _from = from;
        byte[] frame = WebSocketFrame.Of(Candidate(to.Id));
        _frameBytes = frame.Length;
        _burst = [.. Enumerable.Repeat(frame, InFlight).SelectMany(bytes => bytes)];
        to.CandidatesReceived = OnArrived;
    }

    /// <summary>The number of candidates received.</summary>
    public long Arrived => Volatile.Read(ref _arrived);

    /// <summary>Returns and clears the sampled latencies, in milliseconds.</summary>
    public double[] TakeMillis()
    {
        lock (_millis)
        {
            double[] taken = [.. _millis];
            _millis.Clear();
            return taken;
        }
    }

    /// <summary>The number of candidates sent but not yet received.</summary>
    public long Missing => Volatile.Read(ref _sent) - Arrived;

    public void Start() => Send(InFlight);

    /// <summary>Stops sending. Candidates in flight still arrive.</summary>
    public void Stop() => _isStopped = true;

    private void OnArrived(int count)
    {
        // Candidates arrive in order, and only one is timed at a time.
        if (Volatile.Read(ref _timed) is var timed and > 0 && _arrived + count >= timed)
        {
            lock (_millis)
                _millis.Add(Stopwatch.GetElapsedTime(_timedAt).TotalMilliseconds);
            Volatile.Write(ref _timed, 0);
        }

        if (!_isStopped)
            Send(count);
        Volatile.Write(ref _arrived, _arrived + count);
    }

    private void Send(int count)
    {
        lock (_gate)
        {
            Volatile.Write(ref _sent, _sent + count);
            if (Volatile.Read(ref _timed) == 0)
            {
                _timedAt = Stopwatch.GetTimestamp();
                Volatile.Write(ref _timed, _sent);
            }

            _from.Send(_burst.AsSpan(0, count * _frameBytes));
        }
    }

    private static string Candidate(string to)
    {
        string text = With("");
        return With(new string('x', MessageBytes - text.Length));

        string With(string padding) =>
            """{"type":"ice-candidate","data":{"candidate":"candidate:1 1 udp 2113937151 192.0.2.7 50012 typ host generation 0 ufrag Ab3d """
            + $$"""{{padding}}","sdpMid":"0","sdpMLineIndex":0,"usernameFragment":"Ab3d"},"maxPeers":3,"targetPeerId":"{{to}}"}""";
    }
}
