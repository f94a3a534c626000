namespace PeerPigeon.WebRtc.Tests.Sctp;

/// <summary>
/// A model of a bulk TCP sender. It learns of a loss when the packet's acknowledgement would have come, so it needs no timeouts.
/// </summary>
internal abstract class TcpFlow(Bottleneck line) : IFlow
{
    private const int PacketBytes = 1_500;
    private const int PayloadBytes = 1_448;

    private long _nextSendAt;
    private bool _isWaiting;
    private bool _isSending;

    public long Delivered => Acked * PayloadBytes;

    protected long Now => line.Now;

    /// <summary>The congestion window in packets.</summary>
    protected double Window { get; set; } = 10;

    /// <summary>Packets per microsecond.</summary>
    protected double PacingRate { get; set; } = double.PositiveInfinity;

    protected int InFlight { get; private set; }

    protected long Acked { get; private set; }

    public void Start()
    {
        _isSending = true;
        Send();
    }

    public void Stop() => _isSending = false;

    protected abstract void OnAck(long sentAt, long ackedBefore);

    protected abstract void OnLoss(long sentAt);

    private void Send()
    {
        while (_isSending && !_isWaiting && InFlight + 1 <= Window)
        {
            if (_nextSendAt > Now)
            {
                _isWaiting = true;
                line.At(_nextSendAt, () =>
                {
                    _isWaiting = false;
                    Send();
                });
                return;
            }

            _nextSendAt = Now + (long)(1 / PacingRate);
            InFlight++;
            (long sentAt, long ackedBefore) = (Now, Acked);
            bool arrives = line.TryForward(PacketBytes, out long arrival);
            line.At(arrival, () => line.At(line.ReturnTime(), () => OnFeedback(arrives, sentAt, ackedBefore)));
        }
    }

    private void OnFeedback(bool arrived, long sentAt, long ackedBefore)
    {
        InFlight--;
        if (arrived)
        {
            Acked++;
            OnAck(sentAt, ackedBefore);
        }
        else
        {
            OnLoss(sentAt);
        }

        Send();
    }
}

/// <summary>CUBIC (RFC 9438) with the delay test of HyStart and proportional rate reduction.</summary>
internal sealed class CubicFlow(Bottleneck line) : TcpFlow(line)
{
    private bool _isSlowStart = true;
    private long _leastRtt = long.MaxValue;
    private int _lateAcks;
    private long _reducedAt;
    private long _epoch;
    private double _max;
    private double _reduced;
    private double _reno;

    protected override void OnAck(long sentAt, long ackedBefore)
    {
        long rtt = Now - sentAt;
        _leastRtt = Math.Min(_leastRtt, rtt);
        if (_isSlowStart)
        {
            Window++;
            _lateAcks = rtt > _leastRtt + Math.Clamp(_leastRtt / 8, 4_000, 16_000) ? _lateAcks + 1 : 0;
            if (_lateAcks > Window / 2)
                BeginEpoch(Window, Window);
        }
        else if (sentAt <= _reducedAt)
        {
            Window = Math.Max(_reduced, Window - 0.3);
        }
        else
        {
            double t = ((Now - _epoch + _leastRtt) / 1e6) - Math.Cbrt((_max - _reduced) / 0.4);
            _reno += 0.53 / Window;
            Window += Math.Clamp((Math.Max(_reno, _max + (0.4 * t * t * t)) - Window) / Window, 0, 0.5);
        }
    }

    protected override void OnLoss(long sentAt)
    {
        if (sentAt <= _reducedAt)
            return;
        _reducedAt = Now;
        BeginEpoch(Window < _max ? 0.85 * Window : Window, Math.Max(2, 0.7 * Window));
    }

    private void BeginEpoch(double max, double window) => (_isSlowStart, _epoch, _max, _reduced, _reno) = (false, Now, max, window, window);
}

/// <summary>BBR version 1: paces at the highest recent delivery rate, keeps up to two bandwidth-delay products in flight, ignores loss.</summary>
internal sealed class BbrFlow(Bottleneck line) : TcpFlow(line)
{
    private readonly double[] _rates = new double[10];
    private long _round;
    private long _roundEnd;
    private double _fullRate;
    private int _flatRounds;
    private long _leastRtt = long.MaxValue;
    private long _leastRttAt;
    private long _probeRttUntil;
    private int _phase = 1;
    private long _phaseAt;
    private bool _hasLost;

    protected override void OnAck(long sentAt, long ackedBefore)
    {
        long rtt = Now - sentAt;
        if (ackedBefore >= _roundEnd)
            EndRound();
        _rates[_round % 10] = Math.Max(_rates[_round % 10], (Acked - ackedBefore) / (double)rtt);
        bool isExpired = _leastRttAt != 0 && Now - _leastRttAt > 10 * Bottleneck.Second;
        if (rtt < _leastRtt || isExpired)
            (_leastRtt, _leastRttAt) = (rtt, Now);
        if (isExpired)
            _probeRttUntil = Now + rtt + 200_000;

        double rate = _rates.Max();
        double product = rate * _leastRtt;
        bool isStartup = _flatRounds < 3;
        PacingRate = isStartup ? 2.89 * Math.Max(rate, 10.0 / _leastRtt) : rate * NextGain(product);

        // Linux adds room for segmentation offload and for aggregated acknowledgements.
        Window = Now < _probeRttUntil ? 4 : isStartup ? Window + 1 : (2 * product) + 10;
    }

    protected override void OnLoss(long sentAt) => _hasLost = true;

    private void EndRound()
    {
        double rate = _rates.Max();
        if (_flatRounds < 3)
            (_fullRate, _flatRounds) = rate >= 1.25 * _fullRate ? (rate, 0) : (_fullRate, _flatRounds + 1);
        _roundEnd = Acked;
        if (Now >= _probeRttUntil)
            _rates[++_round % 10] = 0;
    }

    private double NextGain(double product)
    {
        bool isOver = Now - _phaseAt > _leastRtt;
        if (_phase switch { 0 => isOver && (_hasLost || InFlight >= 1.25 * product), 1 => isOver || InFlight <= product, _ => isOver })
            (_phase, _phaseAt, _hasLost) = ((_phase + 1) % 8, Now, false);
        return _phase switch { 0 => 1.25, 1 => 0.75, _ => 1 };
    }
}
