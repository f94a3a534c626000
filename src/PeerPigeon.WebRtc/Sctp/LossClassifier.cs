using System.Runtime.InteropServices;

namespace PeerPigeon.WebRtc;

/// <summary>
/// Separates congestion from random loss. A buffer overflows only while it is full, so the loss rate at low delay estimates the random
/// loss of the path. Loss at high delay is congestion when that rate cannot explain it.
/// </summary>
internal sealed class LossClassifier(SctpOptions options)
{
    private const double LossyPathRate = 0.003;

    // The estimate of random loss starts from this many packets without loss, and returns to them while the delay is never low.
    private const int PriorPackets = 50;
    private const double HistoryWeight = 1 - (1.0 / 128);

    // Recent rounds, each with half the weight of the next.
    private Tally _all;
    private Tally _highDelay;

    private Tally _lowDelay;

    /// <summary>The share of bytes that was lost in the last rounds.</summary>
    public double Rate => _all.Lost / Math.Max(1, _all.Sent);

    /// <summary>The number of packets that were lost in the last rounds.</summary>
    public double RecentPackets => _all.Lost / options.MaxPacketBytes;

    /// <summary>Whether more is lost than <see cref="SctpOptions.LossTolerance"/> allows, whatever the delay.</summary>
    public bool IsExcessive => _all.Lost > 3 * options.MaxPacketBytes && Rate > options.LossTolerance;

    /// <summary>Whether the path has so much random loss that loss-based TCP cannot fill it.</summary>
    public bool IsLossyPath => RandomRate > LossyPathRate;

    /// <summary>Whether the loss at high delay exceeds the random loss by three standard deviations. On a clean path, one packet does.</summary>
    public bool IsCongested
    {
        get
        {
            double expected = RandomRate * _highDelay.Sent;

            // Where random loss was seen at all, a single lost packet proves nothing, however few were expected.
            double least = _lowDelay.Lost > options.MaxPacketBytes / 4 ? 1.25 * options.MaxPacketBytes : 0;
            return _highDelay.Lost > Math.Max(least, expected + (3 * Math.Sqrt(expected * options.MaxPacketBytes)));
        }
    }

    private double RandomRate => Math.Min(options.LossTolerance, _lowDelay.Lost / (_lowDelay.Sent + (PriorPackets * options.MaxPacketBytes)));

    public void OnDelivered(int bytes, bool isDelayHigh) => Add(bytes, 0, isDelayHigh);

    public void OnLost(int bytes, bool isDelayHigh) => Add(bytes, bytes, isDelayHigh);

    public void EndRound()
    {
        _all = _all.Times(0.5);
        _highDelay = _highDelay.Times(0.5);
        _lowDelay = _lowDelay.Times(HistoryWeight);
    }

    /// <summary>The window was reduced: the losses so far must not reduce it again.</summary>
    public void OnReduced()
    {
        _all = default;
        _highDelay = default;
    }

    private void Add(int sent, int lost, bool isDelayHigh)
    {
        _all = _all.Plus(sent, lost);
        if (isDelayHigh)
            _highDelay = _highDelay.Plus(sent, lost);
        else
            _lowDelay = _lowDelay.Plus(sent, lost);
    }

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Tally(double Sent, double Lost)
    {
        public Tally Plus(int sent, int lost) => new(Sent + sent, Lost + lost);

        // Less than a byte is nothing; otherwise an old loss would fade for ever and never reach zero.
        public Tally Times(double weight) => new(Sent * weight, Lost < 1 ? 0 : Lost * weight);
    }
}
