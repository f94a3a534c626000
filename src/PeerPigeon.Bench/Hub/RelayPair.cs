using System.Diagnostics;

namespace PeerPigeon.Bench.Hub;

/// <summary>Two clients of which one sends candidates to the other through the hub, always with the same number under way.</summary>
internal sealed class RelayPair
{
    /// <summary>Candidates under way.</summary>
    public const int UnderWay = 64;

    /// <summary>Bytes of a message, about what a candidate of a browser takes with all that it carries.</summary>
    public const int MessageBytes = 560;

    private readonly Lock _gate = new();      // answers to the first burst may come before it is all written
    private readonly List<double> _millis = [];
    private readonly LeanClient _from;
    private readonly byte[] _burst;
    private readonly int _frameBytes;
    private long _sent;
    private long _arrived;
    private long _timed;      // the number of the candidate that is timed; 0: none is
    private long _timedAt;
    private volatile bool _isEnough;

    public RelayPair(LeanClient from, LeanClient to)
    {
        _from = from;
        byte[] frame = WebSocketFrame.Of(Candidate(to.Id));
        _frameBytes = frame.Length;
        _burst = [.. Enumerable.Repeat(frame, UnderWay).SelectMany(bytes => bytes)];
        to.CandidatesCame = OnArrived;
    }

    /// <summary>Candidates that came through.</summary>
    public long Arrived => Volatile.Read(ref _arrived);

    /// <summary>How long candidates took since the last call: one of each few, as a sample.</summary>
    public double[] TakeMillis()
    {
        lock (_millis)
        {
            double[] taken = [.. _millis];
            _millis.Clear();
            return taken;
        }
    }

    /// <summary>Candidates that did not come yet.</summary>
    public long Missing => Volatile.Read(ref _sent) - Arrived;

    public void Start() => Send(UnderWay);

    /// <summary>Sends nothing more; what is under way still comes.</summary>
    public void Stop() => _isEnough = true;

    private void OnArrived(int count)
    {
        // They come in the order in which they were sent. Only one is timed at once.
        if (Volatile.Read(ref _timed) is var timed and > 0 && _arrived + count >= timed)
        {
            lock (_millis)
                _millis.Add(Stopwatch.GetElapsedTime(_timedAt).TotalMilliseconds);
            Volatile.Write(ref _timed, 0);
        }

        if (!_isEnough)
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
