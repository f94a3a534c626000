namespace PeerPigeon.Core;

/// <summary>The smoothed round-trip time and its variation, as in RFC 6298.</summary>
internal sealed class RoundTripEstimator
{
    private TimeSpan? _smoothed;
    private TimeSpan _variation;

    public bool HasSamples => _smoothed is not null;

    /// <summary>A time within which nearly every acknowledgement arrives; zero before the first sample.</summary>
    public TimeSpan UpperBound => (_smoothed ?? TimeSpan.Zero) + (4 * _variation);

    public void Add(TimeSpan sample) => (_smoothed, _variation) = _smoothed is { } smoothed
        ? (smoothed + ((sample - smoothed) / 8), _variation + (((smoothed - sample).Duration() - _variation) / 4))
        : (sample, sample / 2);
}
